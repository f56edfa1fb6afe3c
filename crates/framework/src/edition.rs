//! Refuses a provider whose plans could change in silence because it was written before edition 3.

use crate::model::FieldRules;

/// The rules that a provider was written for. See [`ProviderBuilder::edition`](crate::ProviderBuilder::edition).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Edition {
    /// A computed value in an unchanged set element is unknown in an update, unless it has `use_state_for_unknown`.
    V3,
}

/// Returns the paths of the computed fields that earlier editions kept in a plan only because they are inside a set.
pub(crate) fn find_pinned_fields(rules: &FieldRules, path: &str, is_in_set: bool) -> Vec<String> {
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
