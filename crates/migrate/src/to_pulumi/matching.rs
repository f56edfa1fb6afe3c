//! Relates the parts of an evaluated argument to the parts of a Pulumi value.

use std::cmp::Reverse;

use denobridge_pulumi::conversion::is_zero;
use denobridge_pulumi::property_value::PropertyValue;
use denobridge_sdk_gen::{Field, Shape};
use serde_json::Value as Json;

use super::variables::field_shape;
use crate::terraform::evaluation::{Form, Term};

/// Returns the argument for a field, in the form of its Pulumi value.
pub(super) fn field_term(object: &Term, field: &Field) -> Term {
    let term = object.attribute(&field.terraform);
    let is_single = field.flattened || matches!(field.shape, Shape::Object(_));

    // Pulumi represents a single block as an object rather than as a list of one element.
    if is_single && let Some(mut items) = term.items() {
        let element = items.pop().unwrap_or_else(|| Term::constant(Json::Null));
        return element.inside(&term).depending_on(&term.own_inputs());
    }

    // JSON syntax can write a list of one block as an object.
    if !is_single && matches!((&field.shape, &term.form), (Shape::List(_) | Shape::Set(_), Form::Map(_))) {
        return Form::List([term].into()).into();
    }
    term
}

pub(super) fn element_shape(shape: &Shape) -> &Shape {
    shape.element().unwrap_or(&Shape::Dynamic)
}

/// Returns the value of a scalar, converted as Terraform converts an argument.
pub(super) fn scalar_value(term: &Term, shape: &Shape) -> Option<PropertyValue> {
    match (shape, term.value()?) {
        (Shape::String, _) | (Shape::Dynamic, Json::String(_)) => term.text().map(PropertyValue::String),
        (Shape::Number, _) | (Shape::Dynamic, Json::Number(_)) => term.parse().map(PropertyValue::Number),
        (Shape::Bool, _) | (Shape::Dynamic, Json::Bool(_)) => term.parse().map(PropertyValue::Bool),
        _ => None,
    }
}

/// Returns `true` if the known parts of `term` match `value`. A null term matches anything, since a provider may fill
/// in a null argument.
pub(super) fn agrees(term: &Term, value: Option<&PropertyValue>, shape: &Shape) -> bool {
    if term.is_unknown() || term.is_null() {
        return true;
    }

    match (value.map(PropertyValue::plain), shape) {
        (Some(PropertyValue::Unknown), _) => true,
        (Some(PropertyValue::Object(entries)), Shape::Object(names)) => names
            .fields()
            .all(|field| agrees(&field_term(term, field), entries.get(&*field.pulumi), field_shape(field))),
        // A map must not have keys that the term lacks.
        (Some(PropertyValue::Object(entries)), _) => term.entries().is_some_and(|terms| {
            entries.keys().all(|key| terms.contains_key(key))
                && terms.iter().all(|(key, entry)| agrees(entry, entries.get(key), element_shape(shape)))
        }),
        (Some(PropertyValue::Array(values)), _) => term.items().is_some_and(|items| {
            let partners = find_partners(&items, values, element_shape(shape));
            items.len() == values.len() && partners.iter().all(Option::is_some)
        }),
        // A term without a known value cannot contradict a scalar.
        _ if term.value().is_none() => true,
        (Some(PropertyValue::String(text)), _) => term.text().as_ref() == Some(text),
        // An absent value matches a zero value, since many providers do not distinguish them.
        (None | Some(PropertyValue::Null), _) => scalar_value(term, shape).is_none_or(|scalar| is_zero(&scalar, shape)),
        (scalar, _) => scalar_value(term, shape).as_ref() == scalar,
    }
}

/// Returns the position of each term's value. A provider stores a set, and sometimes a list, in its own order.
fn find_partners(terms: &[Term], values: &[PropertyValue], element: &Shape) -> Vec<Option<usize>> {
    // Match the most specific terms first, so that a mostly unknown term does not take another term's value.
    let mut order: Vec<_> = (0..terms.len()).collect();
    order.sort_by_cached_key(|index| Reverse(count_known(&terms[*index])));

    let mut partners = vec![None; terms.len()];
    let mut is_free = vec![true; values.len()];
    for index in order {
        // Start at the term's own index and wrap around, so that an unchanged order is preferred.
        let mut positions = (index..values.len()).chain(0..index.min(values.len()));
        partners[index] =
            positions.find(|position| is_free[*position] && agrees(&terms[index], values.get(*position), element));

        if let Some(position) = partners[index] {
            is_free[position] = false;
        }
    }
    partners
}

/// Like [`find_partners`], but also pairs elements that differ, if there is only one way to do so.
pub(super) fn pair_elements(terms: &[Term], values: &[PropertyValue], shape: &Shape) -> Vec<Option<usize>> {
    let mut partners = find_partners(terms, values, element_shape(shape));
    if terms.len() != values.len() {
        return partners;
    }

    let unpaired: Vec<_> = (0..terms.len()).filter(|index| partners[*index].is_none()).collect();
    let free: Vec<_> = (0..values.len()).filter(|position| !partners.contains(&Some(*position))).collect();

    // The pairing is unambiguous if only one value is left, or if the leftovers of a list are at the same positions.
    if free.len() == 1 || (unpaired == free && !matches!(shape, Shape::Set(_))) {
        for (index, position) in unpaired.into_iter().zip(free) {
            partners[index] = Some(position);
        }
    }
    partners
}

fn count_known(term: &Term) -> usize {
    match term.form {
        Form::List(_) | Form::Set(_) | Form::Map(_) => term.children().into_iter().map(count_known).sum(),
        _ => term.value().is_some_and(|value| !value.is_null()).into(),
    }
}
