//! Migrates requests that still use the property names from before the `identifiers` schema repair.
//!
//! Check must return inputs under the program's own names, because the engine applies `ignoreChanges` to them. Stored
//! outputs are never renamed in place, because the raw state delta refers to their names; an update rewrites both.

use denobridge_core::hinted::Hinted;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::property_value::{Output, PropertyMap, PropertyValue};

/// Returns the inputs with every old property name replaced by the current one.
pub(crate) fn migrate_input_names(fields: &ObjectNames, mut inputs: PropertyMap) -> PropertyMap {
    rename_properties(&mut inputs, fields);
    inputs
}

/// Returns the paths with every old property name replaced by the current one.
pub(crate) fn migrate_paths(fields: &ObjectNames, paths: &[PropertyPath]) -> Vec<PropertyPath> {
    paths.iter().map(|path| fields.current_path(path)).collect()
}

/// Returns `true` if the outputs use an old name. Programs cannot read such outputs until the state is rewritten.
pub(crate) fn has_legacy_names(fields: &ObjectNames, outputs: &PropertyMap) -> bool {
    rename_properties(&mut outputs.clone(), fields)
}

/// Replaces old property names at every depth. Returns `true` if any property was renamed.
fn rename_properties(properties: &mut PropertyMap, names: &ObjectNames) -> bool {
    let mut renamed = false;
    for field in names.fields() {
        if let Some(old_name) = names.old_name(field)
            && let Some(value) = properties.remove(old_name)
        {
            // If both names are set, the current name takes precedence. `find_conflicts` reports that.
            let current = properties.entry(field.pulumi.to_string()).or_default();
            if current.is_null() {
                *current = value;
            }
            renamed = true;
        }

        if let Some(value) = properties.get_mut(&*field.pulumi) {
            let shape = match field.shape.element() {
                Some(element) if field.flattened => element,
                _ => &field.shape,
            };
            renamed |= rename_nested(value, shape);
        }
    }

    renamed
}

fn rename_nested(value: &mut PropertyValue, shape: &Shape) -> bool {
    match (value, shape) {
        (PropertyValue::Secret(inner) | PropertyValue::Output(Output { value: Some(inner), .. }), shape) => {
            rename_nested(inner, shape)
        }
        (PropertyValue::Object(entries), Shape::Object(names)) => rename_properties(entries, names),
        (PropertyValue::Object(entries), Shape::Map(element)) => rename_elements(entries.values_mut(), element),
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            rename_elements(items.iter_mut(), element)
        }
        _ => false,
    }
}

fn rename_elements<'v>(elements: impl Iterator<Item = &'v mut PropertyValue>, shape: &Shape) -> bool {
    let mut renamed = false;
    for element in elements {
        renamed |= rename_nested(element, shape);
    }
    renamed
}

/// A property whose old name has another value than its current name, which takes precedence.
pub(crate) struct NameConflict {
    /// The path as the inputs spell it. It ends with the old name.
    pub(crate) path: PropertyPath,
    current_name: String,
}

impl NameConflict {
    pub(crate) fn warning(&self) -> Hinted {
        let Self { path, current_name } = self;
        let message = format!("ignoring `{path}`, because its new name `{current_name}` is set to another value");
        Hinted::new(message).or_hint(format!("set only `{current_name}`"))
    }
}

/// Returns the properties, at any depth, whose two names have different values.
pub(crate) fn find_conflicts(fields: &ObjectNames, inputs: &PropertyMap) -> Vec<NameConflict> {
    let mut conflicts = Vec::new();
    collect_object_conflicts(inputs, fields, &mut PropertyPath::root(), &mut conflicts);
    conflicts
}

fn collect_object_conflicts(
    properties: &PropertyMap,
    names: &ObjectNames,
    path: &mut PropertyPath,
    conflicts: &mut Vec<NameConflict>,
) {
    for (name, value) in properties.iter().filter(|(_, value)| !value.is_null()) {
        let Some(field) = names.by_pulumi(name) else { continue };
        let is_old_name = **name != *field.pulumi;

        path.push(PropertyStep::Name(name.as_str().into()));
        if is_old_name
            && let Some(current) = properties.get(&*field.pulumi)
            && !current.is_null()
            && current.without_secrets() != value.without_secrets()
        {
            conflicts.push(NameConflict { path: path.clone(), current_name: field.pulumi.to_string() });
        } else {
            collect_nested_conflicts(value, &field.shape, path, conflicts);
        }
        path.pop();
    }
}

fn collect_nested_conflicts(
    value: &PropertyValue,
    shape: &Shape,
    path: &mut PropertyPath,
    conflicts: &mut Vec<NameConflict>,
) {
    let mut visit = |step: PropertyStep, child: &PropertyValue, shape: &Shape| {
        path.push(step);
        collect_nested_conflicts(child, shape, path, conflicts);
        path.pop();
    };

    match (value.plain(), shape) {
        (PropertyValue::Object(entries), Shape::Object(names)) => {
            collect_object_conflicts(entries, names, path, conflicts);
        }
        (PropertyValue::Object(entries), Shape::Map(element)) => {
            for (key, entry) in entries {
                visit(PropertyStep::Name(key.as_str().into()), entry, element);
            }
        }
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            for (index, item) in items.iter().enumerate() {
                visit(PropertyStep::Index(index), item, element);
            }
        }
        (PropertyValue::Array(items), Shape::Tuple(elements)) => {
            for (index, (item, element)) in items.iter().zip(elements.iter()).enumerate() {
                visit(PropertyStep::Index(index), item, element);
            }
        }
        // A flattened list or set is represented by its single element.
        (PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            collect_nested_conflicts(value, element, path, conflicts);
        }
        _ => {}
    }
}
