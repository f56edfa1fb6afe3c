//! Checks the outputs that a model declares as `always_present`.

use denobridge_core::cty::{Path, PathStep, Value};
use denobridge_core::planning::keyed_elements;
use denobridge_core::{Diagnostic, Diagnostics, Severity};

use crate::model::FieldRules;
use crate::panic_guard::HandlerLabel;

/// Reports each such output that is null although its parent is not.
pub(super) fn check(
    rules: &FieldRules,
    result: &Value,
    operation: HandlerLabel<'_>,
    severity: Severity,
) -> Diagnostics {
    let mut paths = Vec::new();
    collect_missing(rules, result, &Path::root(), &mut paths);

    let report = |path: Path| {
        let message = format!("The provider returned no value for {path}, which it declares as `always_present`.");
        let summary = format!("An output of {} is missing", operation.component);
        Diagnostic { severity, summary, ..operation.internal_error(message) }
    };

    paths.into_iter().map(report).collect()
}

fn collect_missing(rules: &FieldRules, value: &Value, path: &Path, paths: &mut Vec<Path>) {
    if !rules.contains.always_present {
        return;
    }
    if rules.is_always_present && value.is_null() && !paths.contains(path) {
        paths.push(path.clone());
    }

    for (step, child) in keyed_elements(value) {
        // The step to a set element is its whole value, which may be secret.
        let mut child_path = path.clone();
        if !matches!(step, PathStep::Element(_)) {
            child_path.push(step.clone());
        }

        collect_missing(rules.child(&step), child, &child_path, paths);
    }
}
