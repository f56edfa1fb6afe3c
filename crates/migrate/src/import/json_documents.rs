//! Rewrites JSON arguments in the format of `jsonencode`, where the provider's plan ignores the difference.

use std::collections::BTreeSet;

use super::provider::Provider;
use super::{VerifiedObject, nested_strings};
use crate::Result;
use crate::console::Console;
use crate::portability::{MAX_INLINE_JSON_LENGTH, encode_json, parse_json_document};

pub(super) async fn normalize(
    resources: &mut [VerifiedObject],
    provider: &mut Provider<'_>,
    console: &mut Console,
) -> Result<()> {
    let secrets = console.secrets.long();
    let rewrite = async |provider: &Provider<'_>, resource: &VerifiedObject| {
        let converter = provider.converter().resource_type(resource.type_name())?;
        let mut verification = resource.verification.clone();

        for text in BTreeSet::from_iter(nested_strings(&resource.verification.config)) {
            // The generator might not recognize a secret in another format.
            if let Some(encoded) = reencode(text)
                && !secrets.contains(text)
                && let Some(config) = converter.substitute(&resource.state, &verification, text, &encoded).await
            {
                verification.config = config;
            }
        }
        Ok(verification.config)
    };
    let configs = provider.run_all(resources, ("Formatted", "objects"), console, rewrite).await?;

    // After a failure, the verified configuration is still correct.
    for (resource, config) in resources.iter_mut().zip(configs) {
        if let Ok(config) = config {
            resource.verification.config = config;
        }
    }
    Ok(())
}

/// Returns another format of a JSON document, if generated code would write that format as a structure.
fn reencode(text: &str) -> Option<String> {
    let encoded = encode_json(serde_json::from_str(text).ok()?);
    parse_json_document(&encoded)?;

    // Parsing drops the entries with a repeated key.
    let has_all_entries = encoded.matches(':').count() == text.matches(':').count();
    (has_all_entries && encoded != text && encoded.len() > MAX_INLINE_JSON_LENGTH).then_some(encoded)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reencodes_only_without_loss() {
        let padding = "x".repeat(MAX_INLINE_JSON_LENGTH);
        let reencode_with = |entry: &str| reencode(&format!(r#"{{ {entry}, "a": "{padding}" }}"#));

        assert_eq!(reencode_with(r#""b": "<""#), Some(format!(r#"{{"a":"{padding}","b":"\u003c"}}"#)));
        for entry in [r#""a": 1"#, r#""b": 9007199254740993"#, r#""b": 1.0"#, r#""b": null"#] {
            assert_eq!(reencode_with(entry), None, "{entry}");
        }
    }
}
