//! Infers Terraform names without a name table.

use std::collections::BTreeSet;

use denobridge_sdk_gen::native::{PropertyScope, is_reserved};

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

/// Returns `true` if `key` has the format of a generated Pulumi name.
pub(super) fn is_camel_case(key: &str) -> bool {
    key.starts_with(|first: char| first.is_ascii_lowercase()) && key.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

/// Returns the Terraform names from which a Rust provider generates this Pulumi name.
pub(super) fn possible_terraform_names(pulumi: &str, is_top_level: bool) -> BTreeSet<String> {
    if !is_camel_case(pulumi) {
        return BTreeSet::new();
    }

    // Both `line1` and `line_1` become `line1`.
    let inferred = infer_terraform_name(pulumi);
    let mut separated = String::new();
    for character in inferred.chars() {
        if character.is_ascii_digit() && separated.ends_with(char::is_alphabetic) {
            separated.push('_');
        }
        separated.push(character);
    }

    let scope = if is_top_level { PropertyScope::Resource } else { PropertyScope::Nested };
    let reserved = pulumi.strip_suffix("Value").filter(|name| is_reserved(scope, name));

    [inferred, separated].into_iter().chain(reserved.map(infer_terraform_name)).collect()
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
