//! Translates attribute names in provider messages to Pulumi names.
//!
//! Providers use Terraform names (`call_timeout`), but a Pulumi user must write `callTimeout` to fix the error.
//!
//! The rest of the message is unchanged, so users can still search the web for it.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_sdk_gen::{ObjectNames, Shape};

/// Maps Terraform attribute names to Pulumi names.
#[derive(Clone, Debug, Default)]
pub(crate) struct NameTranslator {
    names: BTreeMap<Arc<str>, Option<Arc<str>>>,
    /// Also translate names in double quotes, which Go providers use.
    in_quotes: bool,
}

impl NameTranslator {
    /// Collects names from these tables and their nested objects. Ambiguous names are not translated.
    pub(crate) fn from_tables(tables: &[&ObjectNames], in_quotes: bool) -> Self {
        let mut translator = Self { in_quotes, ..Self::default() };
        for names in tables {
            translator.add_names(names);
        }
        translator
    }

    fn add_names(&mut self, names: &ObjectNames) {
        for field in names.fields() {
            // A Terraform name with two different Pulumi names is ambiguous, and maps to `None`.
            let translation =
                self.names.entry(Arc::clone(&field.terraform)).or_insert_with(|| Some(Arc::clone(&field.pulumi)));
            if translation.as_ref().is_some_and(|name| *name != field.pulumi) {
                *translation = None;
            }

            let mut shape = &field.shape;
            while let Some(element) = shape.element() {
                shape = element;
            }
            if let Shape::Object(inner) = shape {
                self.add_names(inner);
            }
        }
    }

    /// Translates the quoted names and paths in `text`.
    pub(crate) fn translate<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let translated = self.translate_quoted(Cow::Borrowed(text), "`");
        if self.in_quotes { self.translate_quoted(translated, "\"") } else { translated }
    }

    fn translate_quoted<'t>(&self, text: Cow<'t, str>, quote: &str) -> Cow<'t, str> {
        if !text.contains(quote) {
            return text;
        }

        let mut parts = Vec::new();
        for (position, part) in text.split(quote).enumerate() {
            // Every second part lies between two quotes.
            let is_quoted = position % 2 == 1;
            if is_quoted && !part.is_empty() && part.bytes().all(is_path_byte) {
                // A message that has both spellings is about their difference.
                let translated = self.translate_path(part);
                let has_both = text.contains(&format!("{quote}{translated}{quote}"));
                parts.push(if has_both { Cow::Borrowed(part) } else { Cow::Owned(translated) });
            } else {
                parts.push(Cow::Borrowed(part));
            }
        }

        Cow::Owned(parts.join(quote))
    }

    fn translate_path(&self, path: &str) -> String {
        let mut steps = Vec::new();
        for step in path.split('.') {
            let name_end = step.find('[').unwrap_or(step.len());
            let (name, indexes) = step.split_at(name_end);
            let translated = self.names.get(name).and_then(Option::as_deref).unwrap_or(name);
            steps.push(format!("{translated}{indexes}"));
        }

        steps.join(".")
    }
}

fn is_path_byte(byte: u8) -> bool {
    byte.is_ascii_lowercase() || byte.is_ascii_digit() || matches!(byte, b'_' | b'.' | b'[' | b']')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn translates_names_in_backticks() {
        let names = [("call_timeout".into(), Some("callTimeout".into())), ("two_things".into(), None)];
        let mut translator = NameTranslator { names: names.into(), in_quotes: false };
        let message = "raise `limits[0].call_timeout`, call_timeout or `two_things` (`call_timeout = 3`)";
        assert_eq!(
            translator.translate(message),
            "raise `limits[0].callTimeout`, call_timeout or `two_things` (`call_timeout = 3`)"
        );
        assert_eq!(translator.translate("a lone ` and `call_timeout"), "a lone ` and `call_timeout");
        let both = "`call_timeout` is not an output; return it as `callTimeout`";
        assert_eq!(translator.translate(both), both);
        let in_go = "\"call_timeout\": conflicts with \"limits.call_timeout\", not with \"call timeout\"";
        assert_eq!(translator.translate(in_go), in_go);
        translator.in_quotes = true;
        assert_eq!(
            translator.translate(in_go),
            "\"callTimeout\": conflicts with \"limits.callTimeout\", not with \"call timeout\""
        );
    }
}
