//! Edits the values of an earlier version to match a resource's schemas, as a user edits a configuration.

use serde_json::Value as Json;
use serde_json::value::Index;

use crate::schema::{self, alternatives, fold_name};
use crate::{Props, Target};

/// The edits of a configuration.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Edits {
    /// Follow `x-renamed-from`.
    Renames,
    /// Also drop the removed fields, and take the newly required ones from the new examples.
    All,
}

/// Returns `props` for the schema of `target`. `examples` supply new values, in order of preference.
pub(crate) fn edit_props(target: &Target, props: &Props, examples: &[Json], edits: Edits) -> Props {
    let description = &target.script.description;
    let roots = [&description.props, &description.write_only_props].into_iter().flatten();

    roots.flat_map(|root| Editor { root, edits }.edit_root(props, &Vec::from_iter(examples))).collect()
}

/// Returns the stored `attributes` that are outputs of `target` and have a value, by their names in its script.
pub(crate) fn current_outputs(target: &Target, attributes: &Props) -> Props {
    let description = &target.script.description;
    let roots = [&description.state, &description.sensitive_state].into_iter().flatten();

    roots.flat_map(|root| Editor { root, edits: Edits::All }.edit_root(attributes, &[])).collect()
}

struct Editor<'s> {
    root: &'s Json,
    edits: Edits,
}

impl<'s> Editor<'s> {
    /// Returns only the declared fields, because the other fields can belong to another of the resource's schemas.
    fn edit_root(&self, fields: &Props, examples: &[&Json]) -> Props {
        let schemas = alternatives(self.root, self.root);
        let declared = schema::properties(&schemas);

        let mut edited = self.edit_object(&schemas, fields, examples);
        edited.retain(|name, _| declared.iter().any(|(declared, _)| *declared == name));
        edited
    }

    fn edit_value(&self, schemas: &[&'s Json], value: &Json, examples: &[&Json]) -> Json {
        match value {
            Json::Object(fields) => Json::Object(self.edit_object(schemas, fields, examples)),
            Json::Array(items) => items
                .iter()
                .enumerate()
                .map(|(index, item)| self.edit_element(schemas, index, item, examples))
                .collect(),
            _ => value.clone(),
        }
    }

    /// Edits an element of a list or a map. Any element of the examples can supply its new fields, but those with the
    /// same `key` come first.
    fn edit_element(&self, schemas: &[&'s Json], key: impl Index, element: &Json, examples: &[&Json]) -> Json {
        let elements = schema::elements(schemas).into_iter();
        let schemas: Vec<_> = elements.flat_map(|schema| alternatives(self.root, schema)).collect();

        let peers = examples.iter().filter_map(|example| example.get(&key));
        let items = examples.iter().filter_map(|example| example.as_array()).flatten();
        let entries = examples.iter().filter_map(|example| example.as_object()).flat_map(Props::values);
        self.edit_value(&schemas, element, &Vec::from_iter(peers.chain(items).chain(entries)))
    }

    fn edit_object(&self, schemas: &[&'s Json], fields: &Props, examples: &[&Json]) -> Props {
        let declared = schema::properties(schemas);
        let is_open = declared.is_empty() || !schema::elements(schemas).is_empty();

        let mut edited = Props::new();
        for (key, value) in fields {
            if let Some((name, schema)) = self.find_field(&declared, key) {
                // A state has each omitted field, and each former name, as null.
                if value.is_null() && self.edits == Edits::All {
                    continue;
                }

                let examples = field_values(examples, name);
                edited.insert(name.clone(), self.edit_value(&alternatives(self.root, schema), value, &examples));
            } else if is_open || self.edits == Edits::Renames {
                edited.insert(key.clone(), self.edit_element(schemas, key, value, examples));
            }
        }

        for (name, schema) in declared {
            let is_missing = !edited.contains_key(name) && schema["default"].is_null() && is_required(schemas, name);
            if is_missing && self.edits == Edits::All {
                edited.extend(field_values(examples, name).first().map(|&value| (name.clone(), value.clone())));
            }
        }
        edited
    }

    /// Returns the field that has the name `key`, or else the one that had it.
    fn find_field(&self, declared: &[(&'s String, &'s Json)], key: &str) -> Option<(&'s String, &'s Json)> {
        let is_key = |name: &str| fold_name(name) == fold_name(key);
        let had_name = |schema: &Json| {
            let former_names = schema::keyword_values(&alternatives(self.root, schema), "x-renamed-from");
            former_names.into_iter().filter_map(Json::as_str).any(is_key)
        };

        let exact = declared.iter().find(|(name, _)| *name == key);
        let current = exact.or_else(|| declared.iter().find(|(name, _)| is_key(name)));
        current.or_else(|| declared.iter().find(|(_, schema)| had_name(schema))).copied()
    }
}

/// Whether every branch of an object's schema requires the field.
fn is_required(schemas: &[&Json], name: &str) -> bool {
    let mut objects = schemas.iter().filter(|schema| schema["properties"].is_object());
    objects.all(|object| schema::keyword_values(&[object], "required").iter().any(|required| *required == name))
}

fn field_values<'e>(examples: &[&'e Json], name: &str) -> Vec<&'e Json> {
    examples.iter().map(|example| &example[name]).filter(|value| !value.is_null()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn edited(properties: &Json, props: &Json, example: Json, edits: Edits) -> Json {
        Json::Object(edit_props(&Target::with_props(properties), props.as_object().unwrap(), &[example], edits))
    }

    #[test]
    fn follows_nested_renames() {
        let rule = json!({ "properties": { "toPort": { "x-renamed-from": ["p", "portNumber"] } } });
        let properties = json!({ "rules": { "additionalProperties": rule, "x-renamed-from": "acl" } });
        let props = json!({ "acl": { "portNumber": { "port_number": 80, "extra": 1 } } });

        let result = edited(&properties, &props, json!({}), Edits::Renames);
        assert_eq!(result, json!({ "rules": { "portNumber": { "toPort": 80, "extra": 1 } } }));
    }

    #[test]
    fn current_name_wins_over_former_name() {
        let properties = json!({ "group": { "x-renamed-from": "team" }, "team": {} });
        assert_eq!(edited(&properties, &json!({ "team": "a" }), json!({}), Edits::All), json!({ "team": "a" }));
    }

    #[test]
    fn takes_only_required_fields_from_example() {
        let fields = json!({ "port": {}, "zone": {}, "note": {}, "ttl": { "default": 1 } });
        let properties = json!({ "rules": { "items": { "properties": fields, "required": ["port", "zone", "ttl"] } } });
        let props = json!({ "rules": [{ "port": 80, "legacy": true }], "removed": 1 });
        let example = json!({ "rules": [{ "port": 443, "zone": "eu", "note": "new", "ttl": 5 }] });

        let result = edited(&properties, &props, example, Edits::All);
        assert_eq!(result, json!({ "rules": [{ "port": 80, "zone": "eu" }] }));
    }

    #[test]
    fn element_takes_fields_from_its_peer() {
        let properties = json!({ "hosts": { "items": { "properties": { "url": {} }, "required": ["url"] } } });
        let example = json!({ "hosts": [{ "url": "a" }, { "url": "b" }] });

        let result = edited(&properties, &json!({ "hosts": [{}, {}, {}] }), example, Edits::All);
        assert_eq!(result, json!({ "hosts": [{ "url": "a" }, { "url": "b" }, { "url": "a" }] }));
    }

    #[test]
    fn union_takes_no_field_of_another_branch() {
        let branch = |name: &str| json!({ "properties": { name: {} }, "required": [name] });
        let properties = json!({ "source": { "anyOf": [branch("url"), branch("path")] } });
        let props = json!({ "source": { "url": "a" } });

        assert_eq!(edited(&properties, &props, json!({ "source": { "path": "b" } }), Edits::All), props);
    }
}
