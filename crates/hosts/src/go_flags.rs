//! The flag syntax that Terraform, OpenTofu and Pulumi inherit from Go.

/// Returns `true` if `value` enables a boolean flag, as in Go's `strconv.ParseBool`.
pub(crate) fn is_true(value: &str) -> bool {
    matches!(value, "1" | "t" | "T" | "true" | "True" | "TRUE")
}
