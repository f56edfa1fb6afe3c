//! Warns about binary data in a provider's strings, which decoding replaces with U+FFFD.

use denobridge_core::DynamicValue;
use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_sdk_gen::ComponentKind;

use super::EngineRequest;

const REPLACEMENT: &str = "\u{fffd}";

/// Warns if `decoded` has replacement characters that the provider did not send.
pub(super) fn warn_about_invalid_utf8(request: &EngineRequest, encoded: &DynamicValue, decoded: &Value) {
    // Go providers send MessagePack, the only format in which they can keep invalid bytes.
    let DynamicValue::MessagePack(bytes) = encoded else { return };
    let found = count_replacements(decoded);
    if found == 0 {
        return;
    }

    let sent = bytes.windows(REPLACEMENT.len()).filter(|window| *window == REPLACEMENT.as_bytes()).count();
    if found <= sent {
        return;
    }

    let source = match request.kind() {
        Some(kind) if kind.is_resource() => format!("{:?}", request.subject.name),
        _ => request.function_name().to_owned(),
    };
    let properties = properties_with_replacements(request, decoded);
    let location = if properties.is_empty() { "the result".to_owned() } else { properties.join(", ") };

    let message =
        format!("the provider returned invalid UTF-8 in {location} of {source}, so each invalid byte became U+FFFD");
    request.warn_once(&Hinted::new(message).or_hint("to get the original bytes, use a base64 property"));
}

/// Returns the quoted names of the properties that contain a replacement character.
fn properties_with_replacements(request: &EngineRequest, object: &Value) -> Vec<String> {
    // The fields of these components are only their arguments.
    if matches!(request.kind(), Some(ComponentKind::Function | ComponentKind::ListResource)) {
        return Vec::new();
    }

    request
        .fields()
        .fields()
        .filter(|field| object.attribute(&field.terraform).is_some_and(|value| count_replacements(value) > 0))
        .map(|field| format!("`{}`", field.pulumi))
        .collect()
}

/// Counts the replacement characters in strings and map keys, at any depth.
fn count_replacements(value: &Value) -> usize {
    let keys = value.as_entries().into_iter().flatten().map(|(key, _)| &**key);
    let texts = keys.chain(value.as_str());

    let own: usize = texts.map(|text| text.matches(char::REPLACEMENT_CHARACTER).count()).sum();
    let nested: usize = value.children().map(count_replacements).sum();
    own + nested
}
