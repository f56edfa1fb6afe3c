//! Warns a provider's author about the rules that apply before edition 3, ineffective plan modifiers and imports
//! that cannot work.

use std::collections::BTreeSet;
use std::io::Write as _;

use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use parking_lot::Mutex;

use crate::model::{FieldKind, FieldRules};

const SELECT_EDITION: &str = "select `Edition::V3` and build the provider with `Plugin::build` in tests";

/// A call extension in which a provider records the warnings, which the protocol would show to users instead.
#[derive(Default)]
pub(crate) struct EditionWarnings {
    rules: Mutex<Diagnostics>,
    imports: Mutex<Diagnostics>,
}

impl EditionWarnings {
    /// Records the warnings for a resource of a provider that has not selected edition 3.
    pub(crate) fn check_resource(&self, type_name: &str, rules: &FieldRules, has_identity: bool) {
        // Scripts have no model, and their editions have other rules.
        if rules.kind != FieldKind::Model {
            return;
        }

        let mut warnings = self.rules.lock();
        if !rules.fields.contains_key("id") {
            warnings.push(missing_id_warning(type_name, has_identity));
        }
        for path in find_pinned_fields(rules, type_name, false) {
            warnings.push(pinned_field_warning(&path));
        }
    }

    /// Records the `RequiresReplace` modifiers that name a write-only value. The equivalent field option fails the
    /// build, but released providers may have such a modifier.
    pub(crate) fn check_modifiers(&self, type_name: &str, rules: &FieldRules) {
        if rules.kind != FieldKind::Model {
            return;
        }

        for path in find_write_only_modifiers(rules, type_name, false) {
            self.rules.lock().push(write_only_modifier_warning(&path));
        }
    }

    pub(crate) fn add_import_problem(&self, type_name: &str, problem: String) {
        let summary = format!("the default import of {type_name} always fails");
        self.imports.lock().push(Diagnostic::warning(summary, problem));
    }

    /// Returns the warnings about rules and modifiers, and prints those that this process has not printed yet.
    pub(super) fn report(&self) -> Diagnostics {
        print_once(self.rules.lock().clone())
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

/// Returns the paths of the computed fields that keep their prior value only because they are inside a set.
fn find_pinned_fields(rules: &FieldRules, path: &str, is_in_set: bool) -> Vec<String> {
    let is_stable = rules.schema.uses_state || rules.default.is_some();
    if is_in_set && rules.schema.is_computed && !is_stable {
        return vec![path.to_owned()];
    }

    // A read-only attribute is planned as a whole.
    if rules.schema.is_read_only {
        return Vec::new();
    }

    let is_in_set = is_in_set || rules.schema.is_set;
    let object = rules.element.as_deref().unwrap_or(rules);

    let mut paths = Vec::new();
    for (name, field) in &object.fields {
        paths.extend(find_pinned_fields(field, &format!("{path}.{name}"), is_in_set));
    }
    paths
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

fn pinned_field_warning(path: &str) -> Diagnostic {
    let detail = format!(
        "An update fails if this computed value changes in an otherwise unchanged set element. If the value never \
         changes, add `use_state_for_unknown`. Otherwise, {SELECT_EDITION}."
    );
    Diagnostic::warning(format!("{path} keeps its prior value in plans"), detail)
}

fn missing_id_warning(type_name: &str, has_identity: bool) -> Diagnostic {
    let alternative =
        if has_identity { SELECT_EDITION.to_owned() } else { format!("declare an identity, {SELECT_EDITION}") };
    let detail = format!(
        "Its Pulumi ID is the resource's name in the program, which does not identify the object. Add an `id` \
         attribute. To use the identity as the ID instead, {alternative}."
    );
    Diagnostic::warning(format!("{type_name} has no `id` attribute"), detail)
}
