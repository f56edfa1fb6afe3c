//! Applies defaults and `use_state_for_unknown`, and ignores changes of spelling.

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::planning::{same_value, with_elements};

use super::equality::{is_semantically_equal, is_unchanged, pair_elements};
use super::traversal::map_children;
use crate::model::FieldRules;

/// Sets the default of every attribute that a configuration omits.
pub(crate) fn with_defaults(rules: &FieldRules, config: &Value) -> Value {
    apply(rules, None, config, config)
}

/// Completes the host's proposed value.
pub(super) fn apply(rules: &FieldRules, prior: Option<&Value>, config: &Value, proposed: &Value) -> Value {
    if !rules.contains.fallback && !rules.contains.equality {
        return proposed.clone();
    }
    let prior = prior.filter(|prior| !prior.is_null());
    let planned = match proposed.kind() {
        // Terraform proposes null for a nested attribute whose prior value has a part that is not computed.
        _ if config.is_null() => {
            rules.default.as_ref().or(prior.filter(|_| rules.schema.uses_state)).unwrap_or(proposed).clone()
        }
        _ if !rules.schema.is_nested => proposed.clone(),
        ValueKind::Set(..) => apply_to_set(rules.element_rules(), prior, config, proposed),
        _ => map_children(proposed, |step, part| match config.step(step) {
            Some(config) => apply(rules.child(step), prior.and_then(|prior| prior.step(step)), config, part),
            None => part.clone(),
        }),
    };
    // Terraform accepts the prior value in place of a configured attribute, but not a mixture of both.
    let is_respelled = |prior: &&Value| {
        let is_same = if rules.schema.is_nested { is_semantically_equal } else { is_unchanged };
        rules.contains.equality && !planned.is_null() && !same_value(prior, &planned) && is_same(rules, prior, &planned)
    };
    match prior.filter(is_respelled) {
        Some(prior) => prior.clone().with_marks(planned.marks_deep()),
        None => planned,
    }
}

/// The host pairs set elements without knowing defaults or equality, so this starts again from the configuration.
fn apply_to_set(rules: &FieldRules, prior: Option<&Value>, config: &Value, proposed: &Value) -> Value {
    let Some(configured) = config.as_elements() else { return proposed.clone() };
    let desired: Vec<Value> = configured.iter().map(|element| with_defaults(rules, element)).collect();
    // An unknown element may later turn out to be the partner of any prior one.
    let prior = prior.filter(|_| config.is_wholly_known()).and_then(Value::as_elements).unwrap_or_default();
    let partners = pair_elements(rules, prior, &desired);
    let planned = partners.into_iter().zip(desired).map(|(partner, desired)| match partner {
        Some(index) => prior[index].clone().with_marks(desired.marks_deep()),
        None => desired,
    });
    with_elements(proposed, planned.collect())
}
