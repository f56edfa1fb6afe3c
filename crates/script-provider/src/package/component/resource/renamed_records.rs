//! Applies `x-renamed-from` to the paths in private data, which a state upgrade does not receive.

use denobridge_core::Diagnostic;
use denobridge_framework::PrivateData;
use serde_json::Value as Json;

use super::TypedResource;
use super::renames::normalize;
use crate::lifecycle::PRIVATE;
use crate::package::schema::{Property, Shape};

impl TypedResource {
    pub(super) fn rename_records(&self, private: &mut PrivateData) -> Result<(), Diagnostic> {
        let root = self.component.layout.rules.shape();
        if !has_former_names(root) {
            return Ok(());
        }

        let rename = |name: String| find_property(root, &name).map_or(name, |found| found.terraform.to_string());
        let omitted = PRIVATE.omitted_props.load_or_default(private).into_iter().map(rename).collect();
        PRIVATE.omitted_props.store_or_remove(private, &omitted)?;

        for entry in [PRIVATE.hidden_values, PRIVATE.applied_defaults] {
            entry.load_or_default(private).map_paths(|steps| rename_steps(root, steps)).store(private, &entry)?;
        }

        for entry in [PRIVATE.configured_resets.untyped(), PRIVATE.configured_computed.untyped()] {
            let record: Json = match entry.load(private) {
                Some(Json::Object(entries)) => {
                    entries.into_iter().map(|(position, value)| (rename_position(root, &position), value)).collect()
                }
                Some(Json::Array(positions)) => {
                    positions.iter().filter_map(Json::as_str).map(|position| rename_position(root, position)).collect()
                }
                _ => continue,
            };
            entry.store(private, &record)?;
        }
        Ok(())
    }
}

fn has_former_names(shape: &Shape) -> bool {
    let mut properties = shape.declared_objects().into_iter().flatten();
    properties.any(|property| !property.metadata.former_names.is_empty() || has_former_names(&property.shape))
}

/// Finds a property of the outermost objects in `shape`, by its current name or else by a former one.
pub(super) fn find_property<'s>(shape: &'s Shape, name: &str) -> Option<&'s Property> {
    let mut properties = shape.declared_objects().into_iter().flatten();
    let had_name =
        |property: &&Property| property.metadata.former_names.iter().any(|former| normalize(former) == normalize(name));

    properties.clone().find(|property| property.is_named(name)).or_else(|| properties.find(had_name))
}

/// Renames a path whose steps are field names, indexes and map keys.
fn rename_steps(mut shape: &Shape, mut steps: Vec<String>) -> Vec<String> {
    for step in &mut steps {
        if let Shape::List(element) | Shape::Map(element) = shape.declared_despite_names() {
            shape = element;
        } else if let Some(property) = find_property(shape, step) {
            *step = property.script.to_string();
            shape = &property.shape;
        }
    }
    steps
}

/// Renames a position such as `.rules[0/2].port`.
pub(super) fn rename_position(mut shape: &Shape, position: &str) -> String {
    let mut steps = Vec::new();
    for step in position.split('.') {
        let (mut name, indexes) = step.split_at(step.find('[').unwrap_or(step.len()));
        if let Some(property) = find_property(shape, name) {
            name = &property.script;
            shape = &property.shape;
        }
        steps.push(format!("{name}{indexes}"));
    }
    steps.join(".")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::package::schema::{SchemaLocation, read_object};

    #[test]
    fn renames_fields_but_not_map_keys() {
        let rule = json!({ "properties": { "toPort": { "type": "number", "x-renamed-from": "port" } } });
        let rules = json!({ "type": "object", "additionalProperties": rule, "x-renamed-from": "acl" });
        let properties = read_object(&json!({ "properties": { "rules": rules } }), &SchemaLocation::new("", ""));
        let root = Shape::Object(properties.unwrap().into());

        assert_eq!(rename_position(&root, ".acl[0/2].port"), ".rules[0/2].toPort");
        assert_eq!(rename_steps(&root, ["acl", "port", "port"].map(String::from).into()), ["rules", "port", "toPort"]);
    }
}
