//! Encodes diagnostics and their attribute paths.

use denobridge_core::cty::{Path, PathStep};
use denobridge_core::{Diagnostic, Diagnostics, Severity};

use crate::proto::tfplugin6 as pb;

/// Converts diagnostics, preserving their order.
pub(crate) fn to_wire(diagnostics: Diagnostics) -> Vec<pb::Diagnostic> {
    diagnostics.into_iter().map(encode_diagnostic).collect()
}

fn encode_diagnostic(diagnostic: Diagnostic) -> pb::Diagnostic {
    let severity = match diagnostic.severity {
        Severity::Error => pb::diagnostic::Severity::Error,
        Severity::Warning => pb::diagnostic::Severity::Warning,
    };

    let path = encode_path(&diagnostic.attribute);
    let attribute = if path.steps.is_empty() { None } else { Some(path) };

    pb::Diagnostic { severity: severity.into(), summary: diagnostic.summary, detail: diagnostic.detail, attribute }
}

/// Encodes an attribute path. The protocol cannot address set elements, so the path is truncated at the first set.
pub(super) fn encode_path(path: &Path) -> pb::AttributePath {
    use pb::attribute_path::Step;
    use pb::attribute_path::step::Selector;

    let steps = path.steps().iter().map_while(|step| match step {
        PathStep::Attribute(name) => Some(Selector::AttributeName(name.to_string())),
        PathStep::Key(key) => Some(Selector::ElementKeyString(key.to_string())),
        PathStep::Index(index) => Some(Selector::ElementKeyInt(*index)),
        PathStep::Element(_) => None,
    });

    pb::AttributePath { steps: steps.map(|selector| Step { selector: Some(selector) }).collect() }
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Value;

    use super::*;

    #[test]
    fn resource_diagnostic_has_no_path() {
        let wire = to_wire(Diagnostic::warning("summary", "detail").into());
        assert_eq!(wire[0].severity(), pb::diagnostic::Severity::Warning);
        assert_eq!(wire[0].attribute, None);
    }

    #[test]
    fn truncates_path_at_set_element() {
        let element = PathStep::Element(Box::new(Value::string("x")));
        let into_set = Path::root().attribute("rules").index(2).key("k").then(element).attribute("port");
        let steps: Vec<_> = encode_path(&into_set).steps.into_iter().filter_map(|step| step.selector).collect();
        use pb::attribute_path::step::Selector;
        let expected = [
            Selector::AttributeName("rules".to_owned()),
            Selector::ElementKeyInt(2),
            Selector::ElementKeyString("k".to_owned()),
        ];
        assert_eq!(steps, expected);
    }
}
