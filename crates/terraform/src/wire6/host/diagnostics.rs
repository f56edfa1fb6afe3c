//! Decodes a provider's diagnostics and attribute paths.

use denobridge_core::cty::{Path, PathStep};
use denobridge_core::{Diagnostic, Diagnostics, Severity};

use crate::proto::tfplugin6 as pb;

/// Decodes diagnostics in order. An unknown severity is treated as an error so that no failure is missed.
pub(crate) fn from_wire(diagnostics: Vec<pb::Diagnostic>) -> Diagnostics {
    let mut messages = Diagnostics::new();
    for diagnostic in diagnostics {
        let severity = match diagnostic.severity() {
            pb::diagnostic::Severity::Warning => Severity::Warning,
            pb::diagnostic::Severity::Error | pb::diagnostic::Severity::Invalid => Severity::Error,
        };
        let attribute = diagnostic.attribute.map(decode_path).unwrap_or_default();
        messages.push(Diagnostic { severity, summary: diagnostic.summary, detail: diagnostic.detail, attribute });
    }
    messages
}

/// Decodes an attribute path, truncating it at the first unknown step.
pub(super) fn decode_path(path: pb::AttributePath) -> Path {
    use pb::attribute_path::step::Selector;

    path.steps
        .into_iter()
        .map_while(|step| step.selector)
        .map(|selector| match selector {
            Selector::AttributeName(name) => PathStep::Attribute(name.into()),
            Selector::ElementKeyString(key) => PathStep::Key(key.into()),
            Selector::ElementKeyInt(index) => PathStep::Index(index),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trips_diagnostics() {
        let mut diagnostics = Diagnostics::from(Diagnostic::warning("old", "use the new one"));
        diagnostics.push(Diagnostic::error("bad", "").at(Path::root().attribute("rules").index(2).key("k")));
        assert_eq!(from_wire(crate::wire6::diagnostics(diagnostics.clone())), diagnostics);
    }

    #[test]
    fn unknown_severity_is_error() {
        let unknown = pb::Diagnostic { severity: 9, summary: "what".to_owned(), ..pb::Diagnostic::default() };
        assert!(from_wire(vec![unknown]).has_errors());
    }
}
