//! Writes the first example values for `denobridge check`.

mod edition2;
mod sampler;

use std::collections::HashMap;

use serde_json::{Map, Value as Json, json};

use self::sampler::Sampler;
use crate::Edition;
use crate::names::{fold, last_word, singular};
use crate::operation::path_key;
use crate::resource::{Attribute, Reading, Resource, Writes};
use crate::schema::{Kind, Variants};

/// Optional fields that hold free text, so that any value is harmless.
const FREE_TEXT: [&str; 10] =
    ["body", "comment", "description", "displayname", "fullname", "name", "note", "notes", "summary", "title"];

/// The resources that examples can use as parents.
pub(crate) struct Examples<'r, 'd> {
    edition: Edition,
    by_path: HashMap<String, &'r Resource<'d>>,
    by_name: HashMap<String, &'r Resource<'d>>,
}

impl<'r, 'd> Examples<'r, 'd> {
    pub(crate) fn new(resources: &'r [Resource<'d>], edition: Edition) -> Self {
        Self {
            edition,
            by_path: resources.iter().map(|resource| (path_key(resource.operations.path), resource)).collect(),
            by_name: resources.iter().map(|resource| (fold(&resource.name), resource)).collect(),
        }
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
        if self.edition == Edition::V2 || is_in_example(prop, 2) || prop.field.variants != Variants::All || is_derived {
            return Vec::new();
        }

        let noun = last_word(&resource.name);
        let sampler = Sampler { examples: self, noun: &noun, variant: 2, is_complete: true, is_optional: true };
        Vec::from_iter(sampler.optional(prop.field.name, &prop.field.schema, prop.is_sensitive()))
    }

    /// The props for which the author must supply a value.
    pub(crate) fn missing_values(&self, resource: &'r Resource<'d>) -> Vec<&'r str> {
        let is_missing = |prop: &Attribute<'d>| match self.edition {
            Edition::V2 => parent_index(resource, prop).is_some_and(|index| self.parent(resource, index).is_none()),
            Edition::V3 => prop.field.is_in_example() && asks(&self.value(resource, prop, 1)),
        };

        resource.props.iter().filter(|prop| is_missing(prop)).map(|prop| prop.name.as_str()).collect()
    }

    fn value(&self, resource: &Resource<'d>, prop: &Attribute<'d>, variant: u8) -> Json {
        if let Some(index) = parent_index(resource, prop) {
            return self.parent(resource, index).unwrap_or_else(|| match self.edition {
                Edition::V2 => edition2::unknown_parent(prop),
                Edition::V3 => ask_for_object(&prop.name),
            });
        }
        if let Some(reference) = self.referenced_id(resource, prop) {
            return reference;
        }

        let noun = last_word(&resource.name);
        let is_constant = prop.writes == Writes::CreateOnly && prop.name != "name";
        let text_variant = if is_constant { 1 } else { variant };
        if self.edition == Edition::V2 {
            return edition2::value(prop, &invented_text(&noun, text_variant), variant);
        }

        // The last part of a membership's ID names the member, which has to exist.
        let is_standalone = resource.identity.parents.is_empty() && resource.reading == Reading::Object;
        if prop.is_id_part && resource.operations.is_membership() && !is_standalone {
            return self.member(resource, prop).unwrap_or_else(|| ask_for_object(&prop.name));
        }

        let sampler =
            Sampler { examples: self, noun: &noun, variant: text_variant, is_complete: false, is_optional: false };
        if prop.is_id_part {
            return sampler.own_id(&prop.name, &prop.field.schema);
        }
        sampler.required(prop.field.name, &prop.field.schema, prop.is_sensitive())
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
        let key = path_key(resource.operations.create.path);
        let parent = key
            .rmatch_indices('/')
            .filter_map(|(end, _)| self.by_path.get(&key[..end]))
            .find(|parent| parent.name != resource.name)?;

        let attribute = parent.identity.path_names.get(index)?;
        Some(reference(parent, attribute))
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

/// A request for the author to supply a value. `denobridge check` writes nothing until then.
fn ask(what: &str) -> Json {
    json!({ "$ask": what })
}

fn ask_for_object(name: &str) -> Json {
    ask(&format!("the `{name}` of an object that the check may use"))
}

/// Whether a value contains a request for the author.
fn asks(value: &Json) -> bool {
    match value {
        Json::Object(fields) => fields.contains_key("$ask") || fields.values().any(asks),
        Json::Array(items) => items.iter().any(asks),
        _ => false,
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
