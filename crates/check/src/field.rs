//! The props of a resource and the fields nested in them, which the probes vary one at a time.

use serde_json::{Value as Json, json};

use crate::schema::{self, is_union};
use crate::{Props, parents};

/// A prop, or a declared field at any depth inside one.
#[derive(Clone, Debug)]
pub(crate) struct Field {
    /// The dotted path without list indexes and map keys, such as `rules.port`.
    pub path: String,
    pub is_required: bool,
    pub is_write_only: bool,
    /// The values of the field's own `examples` keyword.
    pub examples: Vec<Json>,
    /// Whether an example sets the field to a `$parent`.
    pub is_reference: bool,
    /// The steps from the props to the object that has the field.
    container: Vec<Step>,
    name: String,
}

#[derive(Clone, Debug)]
enum Step {
    Name(String),
    /// The elements of a list, or the values of a map.
    Element,
}

impl Field {
    /// Returns the fields that a props schema declares, each before those nested in it.
    ///
    /// A union counts as one value, because the fields of its branches cannot be combined.
    pub(crate) fn all(root: &Json) -> Vec<Self> {
        let mut fields = Vec::new();
        collect(root, root, &[], &[], &mut fields);

        let examples = root["examples"].as_array().into_iter().flatten().filter_map(Json::as_object);
        for field in &mut fields {
            let mut values = examples.clone().flat_map(|example| field.values(example)).chain(&field.examples);
            field.is_reference = values.any(parents::is_reference);
        }
        fields
    }

    pub(crate) fn into_write_only(self) -> Self {
        Self { is_write_only: true, ..self }
    }

    /// The last segment of the path.
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// The top-level prop that holds the field.
    pub(crate) fn prop(&self) -> &str {
        match self.container.first() {
            Some(Step::Name(prop)) => prop,
            _ => &self.name,
        }
    }

    pub(crate) fn is_nested(&self) -> bool {
        !self.container.is_empty()
    }

    /// The path of the field that holds this one.
    pub(crate) fn parent_path(&self) -> Option<&str> {
        self.path.strip_suffix(&self.name)?.strip_suffix('.')
    }

    /// Whether this is the field at `path`, or is nested in it.
    pub(crate) fn is_within(&self, path: &str) -> bool {
        is_within(&self.path, path)
    }

    /// Whether `path` is this field, or a field or key inside it.
    pub(crate) fn holds(&self, path: &str) -> bool {
        is_within(path, &self.path)
    }

    /// Returns the field's values in `props`. A field inside a collection has up to one for each element.
    pub(crate) fn values<'p>(&self, props: &'p Props) -> Vec<&'p Json> {
        let values = self.containers(props).into_iter().filter_map(|object| object.get(&self.name));
        values.filter(|value| !value.is_null()).collect()
    }

    /// Counts the objects in `props` that could set the field, but omit it.
    pub(crate) fn omissions(&self, props: &Props) -> usize {
        self.containers(props).len() - self.values(props).len()
    }

    /// Whether an update from `before` to `after` removes the field itself, rather than an object that holds it.
    pub(crate) fn is_removed(&self, before: &Props, after: &Props) -> bool {
        let keeps_containers = self.containers(before).len() == self.containers(after).len();
        keeps_containers && self.values(after).len() < self.values(before).len()
    }

    /// Returns the objects in `props` that the field belongs to.
    pub(crate) fn containers<'p>(&self, props: &'p Props) -> Vec<&'p Props> {
        let Some((_, steps)) = self.container.split_first() else { return vec![props] };

        let mut values = Vec::from_iter(props.get(self.prop()));
        for step in steps {
            values = values.into_iter().flat_map(|value| step.children(value)).collect();
        }
        values.into_iter().filter_map(Json::as_object).collect()
    }

    /// Returns a copy of `props` in which the field is set or omitted. In a collection, only the first element changes.
    ///
    /// Returns `None` if the field has no place in `props`, such as in an empty list.
    pub(crate) fn with_value(&self, props: &Props, value: Option<&Json>) -> Option<Props> {
        if value.is_none() && self.containers(props).is_empty() {
            return Some(props.clone());
        }

        let mut changed = Json::Object(props.clone());
        let mut container = &mut changed;
        for step in &self.container {
            container = step.first_child(container)?;
        }

        let object = container.as_object_mut()?;
        match value {
            Some(value) => object.insert(self.name.clone(), value.clone()),
            None => object.shift_remove(&self.name),
        };
        changed.as_object().cloned()
    }
}

impl Step {
    fn children<'v>(&self, value: &'v Json) -> Vec<&'v Json> {
        match (self, value) {
            (Self::Name(name), _) => Vec::from_iter(value.get(name)),
            (Self::Element, Json::Array(items)) => items.iter().collect(),
            (Self::Element, Json::Object(entries)) => entries.values().collect(),
            (Self::Element, _) => Vec::new(),
        }
    }

    /// Returns the first child to change. A missing field becomes an empty object.
    fn first_child<'v>(&self, value: &'v mut Json) -> Option<&'v mut Json> {
        match (self, value) {
            (Self::Name(name), Json::Object(fields)) => Some(fields.entry(name).or_insert_with(|| json!({}))),
            (Self::Element, Json::Array(items)) => items.first_mut(),
            (Self::Element, Json::Object(entries)) => entries.values_mut().next(),
            _ => None,
        }
    }
}

/// Adds the fields inside `schema`, which `container` leads to. `ancestors` are the schemas that enclose it.
fn collect(root: &Json, schema: &Json, container: &[Step], ancestors: &[&Json], fields: &mut Vec<Field>) {
    let schemas = schema::alternatives(root, schema);
    let is_recursive = schemas.iter().any(|schema| ancestors.iter().any(|ancestor| std::ptr::eq(*ancestor, *schema)));
    if is_recursive || (!container.is_empty() && schemas.iter().copied().any(is_union)) {
        return;
    }

    let ancestors = [ancestors, &schemas].concat();
    let properties = schema::properties(&schemas);
    for &(name, property) in &properties {
        let path = dotted_path(container, name);
        if fields.iter().any(|field| field.path == path) {
            continue;
        }

        let examples = schema::keyword_values(&schema::alternatives(root, property), "examples");
        fields.push(Field {
            path,
            is_required: schema::keyword_values(&schemas, "required").contains(&&json!(name)),
            is_write_only: false,
            examples: examples.into_iter().filter(|value| !value.is_null()).cloned().collect(),
            is_reference: false,
            container: container.to_vec(),
            name: name.clone(),
        });

        let steps = [container, &[Step::Name(name.clone())]].concat();
        collect(root, property, &steps, &ancestors, fields);
    }

    if properties.is_empty() && !container.is_empty() {
        let steps = [container, &[Step::Element]].concat();
        for element in schema::elements(&schemas) {
            collect(root, element, &steps, &ancestors, fields);
        }
    }
}

fn is_within(inner: &str, outer: &str) -> bool {
    inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

fn dotted_path(container: &[Step], name: &str) -> String {
    let names = container.iter().filter_map(|step| match step {
        Step::Name(name) => Some(name.as_str()),
        Step::Element => None,
    });
    names.chain([name]).collect::<Vec<_>>().join(".")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields() -> Vec<Field> {
        let rule = json!({ "properties": { "port": {}, "next": { "$ref": "#/$defs/rule" } }, "required": ["port"] });
        Field::all(&json!({
            "$defs": { "rule": rule },
            "properties": {
                "rules": { "items": { "$ref": "#/$defs/rule" } },
                "limits": { "anyOf": [{ "properties": { "cpu": {} } }, { "type": "null" }] },
                "source": { "oneOf": [{ "properties": { "url": {} } }, { "properties": { "file": {} } }] },
            },
        }))
    }

    fn with_value(path: &str, props: &Json, value: Option<&Json>) -> Option<Json> {
        let field = fields().into_iter().find(|field| field.path == path).unwrap();
        field.with_value(props.as_object().unwrap(), value).map(Json::Object)
    }

    #[test]
    fn stops_at_recursion_and_unions() {
        let paths: Vec<_> = fields().into_iter().map(|field| field.path).collect();
        assert_eq!(paths, ["rules", "rules.port", "rules.next", "limits", "limits.cpu", "source"]);
    }

    #[test]
    fn changes_only_the_first_element() {
        let props = json!({ "rules": [{ "port": 1 }, { "port": 2 }] });
        assert_eq!(with_value("rules.port", &props, None), Some(json!({ "rules": [{}, { "port": 2 }] })));
    }

    #[test]
    fn creates_objects_but_not_elements() {
        assert_eq!(with_value("limits.cpu", &json!({}), Some(&json!(2))), Some(json!({ "limits": { "cpu": 2 } })));
        assert_eq!(with_value("limits.cpu", &json!({}), None), Some(json!({})));
        assert_eq!(with_value("rules.port", &json!({}), Some(&json!(2))), None);
    }
}
