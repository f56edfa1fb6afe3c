//! Applies defaults, `use_state_for_unknown` and semantic equality to a proposed state.

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::planning::{same_value, with_elements};

use super::equality::{is_semantically_equal, is_unchanged, pair_elements};
use super::traversal::map_children;
use crate::model::FieldRules;

/// Sets the default of every attribute that a configuration omits.
pub(crate) fn with_defaults(rules: &FieldRules, config: &Value) -> Value {
    apply(rules, None, config, config)
}

/// Fills in the defaults and prior values that the host's proposed value lacks.
pub(super) fn apply(rules: &FieldRules, prior: Option<&Value>, config: &Value, proposed: &Value) -> Value {
    if !rules.contains.fallback && !rules.contains.equality {
        return proposed.clone();
    }

    let prior = prior.filter(|prior| !prior.is_null());
    let planned = if config.is_null() {
        match (&rules.default, prior) {
            (Some(default), _) => default.clone(),
            // Restore the prior value explicitly: for an omitted nested attribute, Terraform proposes null if the
            // prior value contains any attribute that is not computed.
            (None, Some(prior)) if rules.schema.uses_state => prior.clone(),
            _ => proposed.clone(),
        }
    } else if !rules.schema.is_nested {
        proposed.clone()
    } else if matches!(proposed.kind(), ValueKind::Set(..)) {
        apply_to_set(rules.element_rules(), prior, config, proposed)
    } else {
        map_children(proposed, |step, child| match config.step(step) {
            Some(config) => apply(rules.child(step), prior.and_then(|prior| prior.step(step)), config, child),
            None => child.clone(),
        })
    };

    // Keep the prior value if the planned one is equivalent, so that the plan shows no change. Terraform accepts either
    // the prior or the configured value of an attribute, but not a mixture, so the value is substituted as a whole.
    let is_equivalent = if rules.schema.is_nested { is_semantically_equal } else { is_unchanged };
    if let Some(prior) = prior
        && rules.contains.equality
        && !planned.is_null()
        && !same_value(prior, &planned)
        && is_equivalent(rules, prior, &planned)
    {
        return prior.clone().with_marks(planned.marks_deep());
    }

    planned
}

/// Plans a set from its configuration. The proposed elements are unreliable, because the host matches them to prior
/// elements without knowing about defaults or semantic equality.
fn apply_to_set(rules: &FieldRules, prior: Option<&Value>, config: &Value, proposed: &Value) -> Value {
    let Some(configured) = config.as_elements() else { return proposed.clone() };
    let desired: Vec<Value> = configured.iter().map(|element| with_defaults(rules, element)).collect();

    // Skip matching while the set is not fully known: an unknown element could end up matching any prior element.
    let prior = match prior {
        Some(prior) if config.is_wholly_known() => prior.as_elements().unwrap_or_default(),
        _ => &[],
    };

    // Keep each prior element that the configuration leaves unchanged, including its computed attributes.
    let prior_indices = pair_elements(rules, prior, &desired);
    let planned = prior_indices.into_iter().zip(desired).map(|(prior_index, desired)| match prior_index {
        Some(index) => prior[index].clone().with_marks(desired.marks_deep()),
        None => desired,
    });
    with_elements(proposed, planned.collect())
}
