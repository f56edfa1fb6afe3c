//! Writes the first example values for `denobridge check`.

mod collections;
mod questions;
mod sampler;

use std::collections::{HashMap, HashSet};

use serde_json::{Map, Value as Json, json};

use self::collections::{Collections, split_name};
use self::questions::{Cause, Questions, ask_for_object, asks};
use self::sampler::Sampler;
use crate::Document;
use crate::names::{fold, last_word, singular};
use crate::operation::{Operation, path_key};
use crate::resource::{Attribute, Reading, Resource, Writes};
use crate::schema::{Kind, Schema, Variants};

/// Optional fields that hold free text, so that any value is harmless.
const FREE_TEXT: [&str; 10] =
    ["body", "comment", "description", "displayname", "fullname", "name", "note", "notes", "summary", "title"];

/// The resources that examples can use as parents.
pub(crate) struct Examples<'r, 'd> {
    document: &'d Document,
    by_path: HashMap<String, &'r Resource<'d>>,
    by_name: HashMap<String, &'r Resource<'d>>,
    collections: Collections<'r, 'd>,
    /// The resources that each resource's first example would refer to if cycles were allowed.
    dependencies: HashMap<&'r str, Vec<String>>,
}

impl<'r, 'd> Examples<'r, 'd> {
    pub(crate) fn new(document: &'d Document, operations: &[Operation<'d>], resources: &'r [Resource<'d>]) -> Self {
        let mut examples = Self {
            document,
            by_path: resources.iter().map(|resource| (path_key(resource.operations.path), resource)).collect(),
            by_name: resources.iter().map(|resource| (fold(&resource.name), resource)).collect(),
            collections: Collections::new(operations, resources),
            dependencies: HashMap::new(),
        };

        examples.dependencies =
            resources.iter().map(|resource| (resource.name.as_str(), examples.parent_names(resource))).collect();
        examples
    }

    /// A minimal example, and one that also sets the free text.
    pub(super) fn of(&self, resource: &Resource<'d>) -> [Json; 2] {
        [1, 2].map(|variant| {
            let mut example = Map::new();
            for prop in &resource.props {
                if !is_in_example(prop, variant) {
                    continue;
                }

                let value = self.value(resource, prop, variant);
                if prop.field.is_in_example() || !asks(&value) {
                    example.insert(prop.name.clone(), value);
                }
            }
            Json::Object(example)
        })
    }

    /// The values that exercise an optional prop. There are none if the prop may need an object outside the check.
    pub(super) fn of_prop(&self, resource: &Resource<'d>, prop: &Attribute<'d>) -> Vec<Json> {
        // The check derives booleans and enum members itself, and only creates the first variant of a union.
        let is_derived = matches!(prop.field.schema.kind, Kind::Boolean | Kind::Enum(_));
        if is_in_example(prop, 2) || prop.field.variants != Variants::All || is_derived {
            return Vec::new();
        }

        let noun = last_word(&resource.name);
        let sampler = Sampler { is_complete: true, is_optional: true, ..Sampler::new(self, resource, &noun, 2) };
        Vec::from_iter(sampler.optional(prop.field.name, &prop.field.schema, prop.suggests_secret()))
    }

    /// Returns a warning for each cause of the values that the author must supply.
    pub(crate) fn warnings(&self, resources: &'r [Resource<'d>]) -> Vec<String> {
        let mut questions = Questions::default();
        for resource in resources {
            for prop in &resource.props {
                if let Some(cause) = self.question_cause(resource, prop) {
                    questions.add(cause, &resource.name, &prop.name);
                }
            }
        }
        questions.into_warnings()
    }

    fn question_cause(&self, resource: &Resource<'d>, prop: &Attribute<'d>) -> Option<Cause> {
        let index = parent_index(resource, prop);
        let value = prop.field.is_in_example().then(|| self.value(resource, prop, 1)).filter(asks)?;
        let needs_object = [&prop.name, prop.field.name].into_iter().any(|name| value == ask_for_object(name));
        Some(match index {
            Some(_) => Cause::Parent,
            None if needs_object => Cause::Reference,
            None => Cause::Value,
        })
    }

    fn value(&self, resource: &Resource<'d>, prop: &Attribute<'d>, variant: u8) -> Json {
        let noun = last_word(&resource.name);
        let is_constant = prop.writes == Writes::CreateOnly && prop.name != "name";
        let text_variant = if is_constant { 1 } else { variant };
        let sampler = Sampler::new(self, resource, &noun, text_variant);

        if let Some(index) = parent_index(resource, prop) {
            return self
                .parent(resource, index)
                .unwrap_or_else(|| sampler.path_parameter(&prop.name, &self.parameter_schema(resource, prop)));
        }
        if let Some(reference) = self.referenced_id(resource, prop) {
            return reference;
        }
        if !prop.is_id_part {
            return sampler.required(prop.field.name, &prop.field.schema, prop.suggests_secret());
        }

        // The last part of a membership's ID names the member, which has to exist.
        let schema = self.parameter_schema(resource, prop);
        let is_standalone = resource.identity.parents.is_empty() && resource.reading == Reading::Object;
        if resource.operations.is_membership() && !is_standalone {
            return self.member(resource, prop).unwrap_or_else(|| sampler.member(&prop.name, &schema));
        }

        // So does the ID in `/teams/{id}/members/{user_id}` if the membership has props, such as a role.
        let (subject, key) = split_name(&prop.name);
        let names_other = key.is_some() && subject.last() != Some(&noun) && !resource.identity.parents.is_empty();
        let member = self.find_reference(resource, &prop.name, &schema).filter(|_| names_other);
        member.unwrap_or_else(|| sampler.own_id(&prop.name, &prop.field.schema))
    }

    /// The schema of a part of the ID, with the keywords of its parameter in the create's path.
    fn parameter_schema(&self, resource: &Resource<'d>, prop: &Attribute<'d>) -> Schema<'d> {
        let part = resource.identity.parts.iter().find(|part| part.name == prop.name);
        let parameter = part.and_then(|part| resource.operations.create.parameter("path", part.parameter));

        let declared = parameter.map(|parameter| Schema::read(self.document, parameter.schema));
        declared.filter(Schema::is_scalar).unwrap_or_else(|| prop.field.schema.clone())
    }

    /// A reference to a new object of the resource that a field or parameter is named after.
    fn find_reference(&self, resource: &Resource<'d>, name: &str, schema: &Schema<'_>) -> Option<Json> {
        let (parent, attribute) = self.collections.find(resource, name, schema)?;
        (!self.depends_on(parent, resource)).then(|| reference(parent, &attribute.name))
    }

    /// A reference to the required prop of the parent that names the same object, so that the author sets it only once.
    fn inherited(&self, resource: &Resource<'d>, name: &str) -> Option<Json> {
        // A name such as `id` or `parent_id` has another meaning in each resource.
        let (subject, _) = split_name(name);
        if !self.collections.contains(&subject) {
            return None;
        }

        let parent = self.ancestor(resource)?;
        let prop = parent.props.iter().find(|prop| prop.field.is_required && prop.field.name == name)?;
        prop.field.schema.is_scalar().then(|| reference(parent, &prop.name))
    }

    fn parent_names(&self, resource: &Resource<'d>) -> Vec<String> {
        let required = resource.props.iter().filter(|prop| prop.field.is_in_example());
        let first: Json = required.map(|prop| self.value(resource, prop, 1)).collect();

        let references = markers(&first, "$parent").into_iter().filter_map(|reference| reference.split_once('.'));
        references.map(|(name, _)| name.to_owned()).collect()
    }

    /// Whether `resource` is `other`, or needs one of its objects first.
    fn depends_on(&self, resource: &Resource<'d>, other: &Resource<'d>) -> bool {
        let mut visited = HashSet::new();
        let mut pending = vec![resource.name.as_str()];
        while let Some(name) = pending.pop() {
            if visited.insert(name) {
                pending.extend(self.dependencies.get(name).into_iter().flatten().map(String::as_str));
            }
        }

        visited.contains(other.name.as_str())
    }

    /// A reference to the member of a membership, if the package has a resource for it.
    fn member(&self, resource: &Resource<'d>, prop: &Attribute<'d>) -> Option<Json> {
        let name = fold(&prop.name);
        let other = self.by_name.get(name.strip_suffix("id").or(name.strip_suffix("name")).unwrap_or(&name))?;

        let own_id = other.identity.own_part().filter(|_| other.name != resource.name)?;
        let is_same_kind = own_id.is_chosen_by_server == name.ends_with("id");
        is_same_kind.then(|| reference(other, &own_id.name))
    }

    /// Whether a name, such as `project` or `projects`, is that of a resource.
    fn names_resource(&self, name: &str) -> bool {
        self.by_name.contains_key(&singular(&fold(name)))
    }

    /// Returns a `$parent` reference for the create path's parameter at `index`, using the nearest ancestor resource.
    fn parent(&self, resource: &Resource<'d>, index: usize) -> Option<Json> {
        let parent = self.ancestor(resource)?;
        let attribute = parent.identity.path_names.get(index)?;
        Some(reference(parent, attribute))
    }

    /// The nearest resource whose path is a prefix of the create's path.
    fn ancestor(&self, resource: &Resource<'d>) -> Option<&'r Resource<'d>> {
        let key = path_key(resource.operations.create.path);
        let mut ancestors = key.rmatch_indices('/').filter_map(|(end, _)| self.by_path.get(&key[..end]).copied());
        ancestors.find(|parent| parent.name != resource.name)
    }

    /// A reference for a field such as `project_id` or `project`.
    fn referenced_id(&self, resource: &Resource<'d>, prop: &Attribute<'d>) -> Option<Json> {
        let name = fold(prop.field.name);
        let other = self.by_name.get(name.strip_suffix("id").unwrap_or(&name))?;
        if other.name == resource.name || !prop.field.schema.is_scalar() {
            return None;
        }

        let id = other.outputs.iter().find(|output| output.field.name == "id")?;
        Some(reference(other, &id.name))
    }
}

/// Whether an example sets a prop. Besides the required props, both set the name, and the second one all free text.
fn is_in_example(prop: &Attribute<'_>, variant: u8) -> bool {
    let name = fold(prop.field.name);
    let is_text = FREE_TEXT.contains(&name.as_str()) && matches!(prop.field.schema.kind, Kind::String);

    prop.field.is_in_example() || (is_text && (variant == 2 || name == "name"))
}

fn parent_index(resource: &Resource<'_>, prop: &Attribute<'_>) -> Option<usize> {
    resource.identity.parents.iter().position(|name| *name == prop.name)
}

/// A string that no object has as its name. Servers disagree on which punctuation a name may have.
fn invented_text(noun: &str, variant: u8) -> String {
    format!("check{noun}{variant}")
}

/// Returns the string of each `$ask` or `$parent` in a value.
fn markers<'v>(value: &'v Json, key: &str) -> Vec<&'v str> {
    if let Some(text) = value[key].as_str() {
        return vec![text];
    }

    match value {
        Json::Object(fields) => fields.values().flat_map(|field| markers(field, key)).collect(),
        Json::Array(items) => items.iter().flat_map(|item| markers(item, key)).collect(),
        _ => Vec::new(),
    }
}

fn reference(parent: &Resource<'_>, attribute: &str) -> Json {
    json!({ "$parent": format!("{}.{attribute}", parent.name) })
}

fn placeholder_email(text: &str) -> Json {
    json!(format!("{text}@example.invalid"))
}

fn placeholder_url(text: &str) -> Json {
    json!(format!("https://example.invalid/{text}"))
}
