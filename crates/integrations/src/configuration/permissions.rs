//! Validates the shape of a script's permissions. The launcher interprets them.

use serde_json::Value as Json;

/// The value that grants no permissions.
pub(super) const NONE: &str = "none";

/// Returns `true` if `permissions` is `"all"`, `"none"`, an allowlist, or a table with `all`, `allow` and `deny`.
pub(super) fn is_well_formed(permissions: &Json) -> bool {
    match permissions {
        Json::String(word) => word == "all" || word == NONE,
        Json::Array(_) => is_permission_list(permissions),
        Json::Object(fields) => fields.iter().all(|(name, value)| match name.as_str() {
            "all" => value.is_boolean(),
            "allow" | "deny" => is_permission_list(value),
            _ => false,
        }),
        _ => false,
    }
}

/// Returns `true` if `value` lists Deno permissions without leading dashes, such as `read` or `net=example.com:443`.
fn is_permission_list(value: &Json) -> bool {
    let Json::Array(entries) = value else { return false };

    entries.iter().all(|entry| match entry {
        Json::String(permission) => !permission.is_empty() && !permission.starts_with('-'),
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn accepts_all_four_formats() {
        for good in [
            json!("all"),
            json!("none"),
            json!(["read", "net=example.com:443"]),
            json!({ "all": true, "deny": ["net"] }),
            json!({ "allow": [] }),
        ] {
            assert!(is_well_formed(&good), "{good}");
        }
        for bad in [
            json!("some"),
            json!(true),
            json!([1]),
            json!(["--allow-net"]),
            json!([""]),
            json!({ "all": 1 }),
            json!({ "allowed": ["net"] }),
            json!({ "allow": "net" }),
        ] {
            assert!(!is_well_formed(&bad), "{bad}");
        }
    }
}
