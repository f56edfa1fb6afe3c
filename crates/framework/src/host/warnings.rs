//! Warns a provider's author about ineffective plan modifiers, and about imports that cannot work.

use std::collections::BTreeSet;
use std::io::Write as _;

use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use parking_lot::Mutex;

use crate::model::{FieldKind, FieldRules};

/// A call extension in which a provider records the warnings, which the protocol would show to users instead.
#[derive(Default)]
pub(crate) struct AuthorWarnings {
    modifiers: Mutex<Diagnostics>,
    imports: Mutex<Diagnostics>,
}

impl AuthorWarnings {
    /// Records the `RequiresReplace` modifiers that name a write-only value.
    pub(crate) fn check_modifiers(&self, type_name: &str, rules: &FieldRules) {
        if rules.kind != FieldKind::Model {
            return;
        }

        for path in find_write_only_modifiers(rules, type_name, false) {
            self.modifiers.lock().push(write_only_modifier_warning(&path));
        }
    }

    pub(crate) fn add_import_problem(&self, type_name: &str, problem: String) {
        let summary = format!("the default import of {type_name} always fails");
        self.imports.lock().push(Diagnostic::warning(summary, problem));
    }

    /// Returns the warnings about modifiers, and prints those that this process has not printed yet.
    pub(super) fn report(&self) -> Diagnostics {
        print_once(self.modifiers.lock().clone())
    }

    /// Like [`Self::report`], for the warnings about imports.
    pub(super) fn report_imports(&self) -> Diagnostics {
        print_once(self.imports.lock().clone())
    }
}

fn print_once(warnings: Diagnostics) -> Diagnostics {
    static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

    for warning in warnings.iter() {
        if PRINTED.lock().insert(warning.summary.clone()) {
            // The test harness hides the output of `eprintln!` unless the test fails.
            let _ = writeln!(std::io::stderr(), "warning: {}\n  {}", warning.summary, warning.detail);
        }
    }

    warnings
}

/// Returns the paths of the write-only values that a `RequiresReplace` modifier names.
fn find_write_only_modifiers(rules: &FieldRules, path: &str, is_in_write_only: bool) -> Vec<String> {
    let is_write_only = is_in_write_only || rules.schema.is_write_only;
    if is_write_only && rules.has_replace_modifier {
        return vec![path.to_owned()];
    }

    let object = rules.element.as_deref().unwrap_or(rules);

    let mut paths = Vec::new();
    for (name, field) in &object.fields {
        paths.extend(find_write_only_modifiers(field, &format!("{path}.{name}"), is_write_only));
    }
    paths
}

fn write_only_modifier_warning(path: &str) -> Diagnostic {
    let detail = "A write-only value is not stored, so `PlanModifier::RequiresReplace` cannot see its changes. Add a \
                  version attribute with `requires_replace`.";
    Diagnostic::warning(format!("a change to {path} does not force replacement"), detail)
}
