//! Adapts the enums that Java's generator or library cannot handle.

use serde_json::Value;

use crate::languages::SdkLanguage;

const MEMBERS_KEY: &str = "enum";

/// Returns `true` if the generator writes every value of the enum correctly.
///
/// The generator uses Go's string escapes in every language, and writes only six decimal places in Java.
pub(super) fn is_expressible(ty: &Value, language: SdkLanguage) -> bool {
    if language != SdkLanguage::Java {
        return true;
    }

    let Some(members) = ty[MEMBERS_KEY].as_array() else { return true };
    members.iter().all(|member| is_expressible_in_java(&member["value"]))
}

fn is_expressible_in_java(value: &Value) -> bool {
    if let Some(text) = value.as_str() {
        return !text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\r' | '\t'));
    }

    value.as_f64().is_none_or(|number| format!("{number:.6}").parse() == Ok(number))
}

/// Declares an integer enum as `number` for Java, whose library reads and writes enums only as strings and doubles.
pub(super) fn make_serializable(entry: &mut Value, language: SdkLanguage) {
    if language == SdkLanguage::Java && entry.get(MEMBERS_KEY).is_some() && entry["type"] == "integer" {
        entry["type"] = "number".into();
    }
}
