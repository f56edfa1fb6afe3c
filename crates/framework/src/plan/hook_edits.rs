//! Finds the values that `modify_plan` changed in an update, although they cannot be updated in place.

use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::{same_value, unknowns_as_null};

use super::replacement::{Scope, collect_replace_paths};
use super::traversal::map_children;
use super::{PlanModifier, PlanRules};
use crate::model::{FieldKind, FieldRules};

impl PlanRules {
    /// Returns the paths that force replacement in `planned`, given that none did before the hook, in `unedited`.
    ///
    /// A new field or block, or a field that a failed create left null, has no value that could change. Without
    /// an `update` method, however, every edit needs a replacement.
    pub(crate) fn find_skipped_replacements(&self, prior: &Value, unedited: &Value, planned: &Value) -> Vec<Path> {
        // Scripts, which have no model, decide on replacement themselves.
        if self.fields.kind != FieldKind::Model {
            return Vec::new();
        }

        if self.fields.is_immutable {
            return self.find_edited_fields(prior, unedited, planned);
        }

        let edited = apply_known_edits(prior, unedited, planned);
        let mut paths = Vec::new();

        for (name, rules) in &self.fields.fields {
            if edited.attribute(name) == prior.attribute(name) {
                continue;
            }

            // A null from the hook clears the value, unlike a computed attribute that a configuration omits.
            let mut rules = rules.clone();
            rules.schema.is_computed = false;

            let value = edited.attribute(name).map(|value| without_outputs(&rules, value));
            let mut path = Path::root().attribute(name.clone());
            collect_replace_paths(
                &rules,
                Scope::StoredValues,
                prior.attribute(name),
                value.as_ref(),
                &mut path,
                &mut paths,
            );
        }

        for modifier in &*self.modifiers {
            if let PlanModifier::RequiresReplace(path) = modifier
                && let Some(before) = path.find(prior).filter(|before| !before.is_null())
                && path.find(&edited).is_none_or(|after| !same_value(before, after))
            {
                paths.push(path.clone());
            }
        }

        paths
    }

    /// Returns the fields that the hook changed, except the timeouts, which only exist in the state.
    fn find_edited_fields(&self, prior: &Value, unedited: &Value, planned: &Value) -> Vec<Path> {
        let differs = |other: &Value, name: &str| {
            let versions = other.attribute(name).zip(planned.attribute(name));
            versions.is_some_and(|(other, planned)| !same_value(other, planned))
        };

        let fields = self.fields.fields.iter().filter(|(_, rules)| rules.kind != FieldKind::Timeouts);
        let edited = fields.filter(|(name, _)| differs(prior, name) && differs(unedited, name));
        edited.map(|(name, _)| Path::root().attribute(name.clone())).collect()
    }
}

/// Clears the read-only attributes inside an argument, because its `requires_replace` does not cover them.
fn without_outputs(rules: &FieldRules, value: &Value) -> Value {
    if rules.schema.is_read_only {
        return value.clone();
    }

    map_children(value, |step, child| {
        let rules = rules.child(step);
        let is_output = rules.schema.is_read_only && !rules.contains.replacement;
        if is_output { Value::null(child.ty()) } else { without_outputs(rules, child) }
    })
}

/// Returns `prior` with the known values that the hook set.
fn apply_known_edits(prior: &Value, unedited: &Value, planned: &Value) -> Value {
    if !planned.is_known() || planned == unedited {
        return prior.clone();
    }

    map_children(planned, |step, child| match prior.step(step) {
        Some(prior) => apply_known_edits(prior, unedited.step(step).unwrap_or(prior), child),
        // In a set element, null matches any computed value.
        None => unknowns_as_null(child),
    })
}
