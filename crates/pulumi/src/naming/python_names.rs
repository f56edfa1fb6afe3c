//! Converts the Python names in provider settings and function arguments to Pulumi names.
//!
//! A generated Python SDK types nested inputs as `TypedDict`s with snake_case keys. It translates such keys for
//! resources, but sends those of provider settings and function arguments unchanged.

use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::changes::object_names;
use crate::property_value::{PropertyMap, PropertyValue};

/// Renames object fields at any depth. Map keys and the contents of untyped values are unchanged.
pub(crate) fn translate(value: &mut PropertyValue, shape: &Shape) {
    match (value, shape) {
        (PropertyValue::Secret(inner), _) => translate(inner, shape),
        (PropertyValue::Object(entries), Shape::Object(names)) => translate_object(entries, names),
        (PropertyValue::Object(entries), Shape::Map(element)) => {
            for entry in entries.values_mut() {
                translate(entry, element);
            }
        }
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            for item in items {
                translate(item, element);
            }
        }
        (PropertyValue::Array(items), Shape::Tuple(elements)) => {
            for (item, element) in items.iter_mut().zip(elements.iter()) {
                translate(item, element);
            }
        }
        // A list of at most one element is flattened to that element.
        (single, Shape::List(element) | Shape::Set(element)) => translate(single, element),
        _ => {}
    }
}

/// Renames the fields of one object, and those inside it.
pub(crate) fn translate_object(entries: &mut PropertyMap, names: &ObjectNames) {
    for key in entries.keys().cloned().collect::<Vec<_>>() {
        let Some(field) = names.by_pulumi(&key).or_else(|| find_by_python_name(names, &key)) else { continue };
        let Some(mut value) = entries.remove(&key) else { continue };
        translate(&mut value, names.sdk_shape(field));

        // If both spellings are set, both stay, and validation rejects the Python one.
        let key = if entries.contains_key(&*field.pulumi) { key } else { field.pulumi.to_string() };
        entries.insert(key, value);
    }
}

/// Returns `path` in Pulumi's spelling, or `None` if it has no Python or Terraform spelling to replace.
pub(crate) fn translate_path(path: &PropertyPath, root: &ObjectNames) -> Option<PropertyPath> {
    let mut translated = Vec::new();
    let mut steps = path.steps().iter().peekable();
    let mut shape: Option<&Shape> = None;

    while let Some(step) = steps.next() {
        shape = match (step, shape.map_or(Some(root), object_names)) {
            (PropertyStep::Name(name), Some(names)) if &**name != "*" => {
                let other_spelling = || find_by_python_name(names, name).or_else(|| names.by_terraform(name));
                let field = names.by_pulumi(name).or_else(other_spelling)?;
                translated.push(PropertyStep::Name((*field.pulumi).into()));

                // Terraform has an index for a block that Pulumi flattens to its single element.
                steps.next_if(|step| field.flattened && **step == PropertyStep::Index(0));
                Some(&field.shape)
            }
            _ => {
                translated.push(step.clone());
                shape.and_then(Shape::element)
            }
        };

        // The keys of an untyped value are not property names.
        if shape.is_none() {
            break;
        }
    }

    translated.extend(steps.cloned());
    (translated != path.steps()).then(|| translated.into_iter().collect())
}

/// Finds the field for a Python name. Ignores separators, because Python has its own rules for acronyms, digits and
/// keywords (`from_`).
fn find_by_python_name<'n>(names: &'n ObjectNames, key: &str) -> Option<&'n Field> {
    let letters = |name: &str| name.replace(|character: char| !character.is_alphanumeric(), "");
    let matches: Vec<_> =
        names.fields().filter(|field| letters(&field.pulumi).to_lowercase() == letters(key)).collect();

    // If several fields differ only in their separators or case, require the exact Terraform name.
    match matches[..] {
        [field] => Some(field),
        _ => matches.into_iter().find(|field| *field.terraform == *key),
    }
}
