//! Shows how two values differ if they look the same.

use serde_json::Value as Json;

/// The number of characters to show on each side of the first difference.
const CONTEXT: usize = 15;

/// Returns the first pair of strings at the same place that differ only in invisible characters.
pub(crate) fn find_lookalikes<'j>(before: &'j Json, after: &'j Json) -> Option<[&'j str; 2]> {
    match (before, after) {
        (Json::String(old), Json::String(new)) => (old != new && visible(old).eq(visible(new))).then_some([old, new]),
        (Json::Array(old), Json::Array(new)) => old.iter().zip(new).find_map(|(old, new)| find_lookalikes(old, new)),
        (Json::Object(old), _) => old.iter().find_map(|(key, old)| find_lookalikes(old, &after[key])),
        _ => None,
    }
}

/// Returns escaped excerpts of both strings around their first difference.
pub(crate) fn describe([old, new]: [&str; 2]) -> String {
    let shared = old.chars().zip(new.chars()).take_while(|(old, new)| old == new).count();
    let excerpt = |text: &str| text.chars().skip(shared.saturating_sub(CONTEXT)).take(2 * CONTEXT).collect::<String>();

    format!("{:?} becomes {:?}", excerpt(old), excerpt(new))
}

fn visible(text: &str) -> impl Iterator<Item = char> {
    let is_format = |character| matches!(character, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}');
    text.chars()
        .filter(move |character| !character.is_whitespace() && !character.is_control() && !is_format(*character))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn escapes_invisible_differences_only() {
        let shown = |old, new| find_lookalikes(&json!({"a": [old]}), &json!({"a": [new]})).map(describe);

        assert_eq!(shown("a\r\nb", "a\nb").unwrap(), r#""a\r\nb" becomes "a\nb""#);
        assert_eq!(shown("\u{feff}a", "a\u{a0}").unwrap(), r#""\u{feff}a" becomes "a\u{a0}""#);
        assert_eq!(shown("a\n", "b"), None);
        assert_eq!(shown("a", "a"), None);
    }
}
