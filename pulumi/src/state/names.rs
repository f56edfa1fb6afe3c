//! Infers Terraform names without a name table.

/// Infers a Terraform name: `fooBar` → `foo_bar`. The rule must not change, because the Go bridge only stores the names
/// that deviate from it.
pub(super) fn infer_terraform_name(pulumi: &str) -> String {
    let mut name = String::with_capacity(pulumi.len() + 4);
    for (index, character) in pulumi.char_indices() {
        if character.is_ascii_uppercase() && index > 0 {
            name.push('_');
        }
        name.push(character.to_ascii_lowercase());
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_camel_case_to_snake_case() {
        let cases =
            [("fooBar", "foo_bar"), ("FooB", "foo_b"), ("sha256", "sha256"), ("_fooÜBar", "_fooÜ_bar"), ("", "")];
        for (pulumi, expected) in cases {
            assert_eq!(infer_terraform_name(pulumi), expected);
        }
    }
}
