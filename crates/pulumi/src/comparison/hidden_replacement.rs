//! Warns about a replacement that the unknown values in a set can hide.
//!
//! Set elements have no identity. If two elements have unknown names, the provider plans an update, although swapped
//! names would move an immutable value from one element to the other. The schema does not show which values are
//! immutable, so the provider plans such outcomes too. The warning only appears if one of them is a replacement.

use std::collections::HashSet;

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;
use denobridge_sdk_gen::Shape;

use crate::changes::object_names;
use crate::deployment::digest::Digest;
use crate::property_value::PropertyValue;
use crate::request::EngineRequest;
use crate::resource::{PriorState, ResourceEdit};
use crate::translate::outputs::element_shape;

/// Warns about each property whose unknown values can turn a planned update into a replacement.
pub(super) async fn warn_of_hidden_replacements(request: &EngineRequest, prior: &PriorState, edit: &ResourceEdit<'_>) {
    for field in request.fields().fields() {
        let name = &*field.pulumi;
        let Some(input) = edit.inputs.get(name).filter(|input| input.contains_unknown()) else { continue };
        let Some(old_input) = edit.old_inputs.get(name) else { continue };

        // If the elements differ in an immutable value, at least one of two neighbouring rotations moves it.
        let outcomes = [0, 1].map(|rotation| fill_unknowns(input, old_input, &field.shape, rotation));
        if outcomes[0] == outcomes[1] {
            continue;
        }

        for outcome in outcomes {
            let mut inputs = edit.inputs.clone();
            inputs.insert(name.to_owned(), outcome);

            let plan = request.speculative_plan(prior, inputs, edit.ignored).await;
            if plan.is_ok_and(|plan| plan.action == Action::Replace) {
                warn_of_possible_replacement(request, &format!("`{name}` has unknown values"));
                break;
            }
        }
    }
}

/// Warns that `cause` can turn the planned update into a replacement.
pub(super) fn warn_of_possible_replacement(request: &EngineRequest, cause: &str) {
    let message = format!("{cause}, so the update of {:?} may require a replacement.", request.subject.name);
    request.warn_once(&Hinted::new(message).or_hint("set the `protect` option to prevent a replacement"));
}

/// Replaces the unknown values in `new` with those of `old`. The changed elements of a set take their values from the
/// changed old elements, in order, starting at `rotation`.
fn fill_unknowns(new: &PropertyValue, old: &PropertyValue, shape: &Shape, rotation: usize) -> PropertyValue {
    use PropertyValue::{Array, Object, Unknown};

    let filled = match (new.plain(), old.plain()) {
        (Unknown, old) => old.clone(),
        (Object(new), Object(old)) => {
            let mut entries = new.clone();
            for (key, value) in &mut entries {
                let Some(old) = old.get(key) else { continue };
                let field = object_names(shape).and_then(|names| names.by_pulumi(key));
                let shape = field.map_or(element_shape(shape, 0), |field| &field.shape);
                *value = fill_unknowns(value, old, shape, rotation);
            }
            Object(entries)
        }
        (Array(new), Array(old)) => {
            let mut items = new.clone();
            let pairs: Vec<_> = match shape {
                Shape::Set(_) => {
                    let sources = changed_elements(old, new).into_iter().cycle().skip(rotation);
                    changed_elements(new, old).into_iter().zip(sources).collect()
                }
                _ => (0..new.len()).zip(0..old.len()).collect(),
            };
            for (index, source) in pairs {
                items[index] = fill_unknowns(&new[index], &old[source], element_shape(shape, index), rotation);
            }
            Array(items)
        }
        _ => return new.clone(),
    };

    if new.is_secret() || old.is_secret() { filled.into_secret() } else { filled }
}

/// Returns the indexes of the `elements` that are not among the `others`.
fn changed_elements(elements: &[PropertyValue], others: &[PropertyValue]) -> Vec<usize> {
    let others: HashSet<_> = others.iter().map(Digest::from_value).collect();

    (0..elements.len()).filter(|index| !others.contains(&Digest::from_value(&elements[*index]))).collect()
}
