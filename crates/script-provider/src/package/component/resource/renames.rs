//! Moves stored values from the former names of props and outputs to their current names.

use std::sync::LazyLock;

use denobridge_core::cty::{Type, json};
use denobridge_framework::schema::{SchemaKind, is_reserved};
use denobridge_sdk_gen::{ComponentKind, native};
use serde_json::{Map, Value as Json};

use super::super::contents_layout::HASH_SUFFIX;
use super::{ComponentName, TypedResource};
use crate::package::names::snake_case;
use crate::package::schema::{Property, Shape};

/// Declares renames without an edit of the script, as `TYPE.OLD=NEW,…`. An empty `NEW` discards the value.
pub(super) const RENAMES_VARIABLE: &str = "DENOBRIDGE_RENAMED_PROPS";

impl TypedResource {
    /// Applies `x-renamed-from` and [`RENAMES_VARIABLE`] to stored attributes.
    pub(super) fn with_current_names(&self, stored: &Json) -> Json {
        let mut renamed = stored.clone();
        Renamer::new(&self.name).visit(self.component.layout.rules.shape(), &mut renamed, "", false);
        renamed
    }

    /// Returns `true` if [`RENAMES_VARIABLE`] has an entry for this type.
    pub(super) fn has_requested_renames(&self) -> bool {
        !Renamer::new(&self.name).requested.is_empty()
    }

    /// Returns `true` if [`RENAMES_VARIABLE`] allows discarding the value at `path`.
    pub(super) fn may_discard(&self, path: &str) -> bool {
        Renamer::new(&self.name).requested.iter().any(|(old, new)| normalize(old) == normalize(path) && new.is_empty())
    }
}

/// Returns the old path and the new name of each entry for `type_name`.
fn parse_renames<'v>(variable: &'v str, type_name: &str) -> Vec<(&'v str, &'v str)> {
    let parse = |entry: &'v str| entry.trim().strip_prefix(type_name)?.strip_prefix('.')?.split_once('=');
    variable.split(',').filter_map(parse).collect()
}

pub(in crate::package) struct Renamer {
    /// The entries of [`RENAMES_VARIABLE`].
    requested: Vec<(&'static str, &'static str)>,
    /// The prefix of a top-level attribute whose name is reserved.
    reserved_prefix: String,
}

impl Renamer {
    pub(crate) fn new(name: &ComponentName) -> Self {
        static VARIABLE: LazyLock<String> = LazyLock::new(|| std::env::var(RENAMES_VARIABLE).unwrap_or_default());

        let (reserved_prefix, _) = name.prefixes();
        Self { requested: parse_renames(&VARIABLE, &name.terraform), reserved_prefix }
    }

    /// Renames the fields in `stored`. `parent` is its attribute path with a trailing dot, or empty for the root.
    fn visit(&self, shape: &Shape, stored: &mut Json, parent: &str, is_dynamic: bool) {
        match (shape, stored) {
            (Shape::Dynamic { declared, .. }, stored) if !declared.is_empty() => {
                self.visit_dynamic(shape, stored, parent);
            }
            (Shape::Object(properties), Json::Object(fields)) => {
                self.visit_object(&Vec::from_iter(properties.iter()), fields, parent, is_dynamic);
            }
            (Shape::List(element), Json::Array(items)) => {
                items.iter_mut().for_each(|item| self.visit(element, item, parent, is_dynamic));
            }
            (Shape::Map(element), Json::Object(entries)) => {
                entries.values_mut().for_each(|entry| self.visit(element, entry, parent, is_dynamic));
            }
            _ => {}
        }
    }

    fn visit_dynamic(&self, shape: &Shape, stored: &mut Json, parent: &str) {
        let mut value = dynamic_content(stored).clone();
        let alternatives = matching_alternatives(shape, &value);

        if let [only] = alternatives.as_slice() {
            self.visit(only, &mut value, parent, true);
        } else if let Some(variants) = object_variants(&alternatives)
            && let Json::Object(fields) = &mut value
        {
            self.visit_object(&Vec::from_iter(variants.into_iter().flatten()), fields, parent, true);
        }

        // The stored type has the former names too, so a renamed value loses its wrapper.
        if value != *dynamic_content(stored) {
            *stored = value;
        }
    }

    fn visit_object(&self, properties: &[&Property], fields: &mut Map<String, Json>, parent: &str, is_dynamic: bool) {
        for property in properties {
            for name in self.former_keys(property, parent) {
                // A name that the schema has given to another property no longer refers to this one.
                let former = undeclared_keys(properties, fields).find(|key| normalize(key) == name).cloned();
                let Some(former) = former else { continue };

                let current = if is_dynamic { &property.script } else { &property.terraform };
                let target = property.stored_key(fields).unwrap_or(current);
                move_field(fields, &former, target);
                if property.metadata.contents.is_some() {
                    move_field(fields, &format!("{former}{HASH_SUFFIX}"), &property.hash_attribute());
                }
            }

            if let Some(value) = property.stored_key(fields).and_then(|key| fields.get_mut(key)) {
                self.visit(&property.shape, value, &format!("{parent}{}.", property.terraform), is_dynamic);
            }
        }
    }

    fn former_names<'p>(&self, property: &'p Property, parent: &str) -> Vec<&'p str> {
        let mut names = Vec::from_iter(property.metadata.former_names.iter().map(String::as_str));
        for (old, _) in self.requested.iter().filter(|(_, new)| property.is_named(new)) {
            names.extend(old.strip_prefix(parent).filter(|name| !name.contains('.')));
        }
        names
    }

    /// Returns the former names of a property in Terraform.
    pub(crate) fn former_attributes(&self, property: &Property, parent: &str) -> Vec<String> {
        let add_prefix = |name: String| {
            let needs_prefix = parent.is_empty() && (name == "id" || is_reserved(SchemaKind::Other, &name));
            if needs_prefix { format!("{}_{name}", self.reserved_prefix) } else { name }
        };
        self.former_names(property, parent).into_iter().filter_map(snake_case).map(add_prefix).collect()
    }

    /// Returns the normalized keys under which either host may have stored a property.
    fn former_keys(&self, property: &Property, parent: &str) -> Vec<String> {
        let mut keys = self.former_attributes(property, parent);
        for name in self.former_names(property, parent) {
            let is_reserved = name == "id" || !native::is_property_name(ComponentKind::Resource.level(), name);
            let prefix = if parent.is_empty() && is_reserved { self.reserved_prefix.as_str() } else { "" };
            keys.push(format!("{prefix}{name}"));
        }
        keys.iter().map(|key| normalize(key)).collect()
    }
}

impl Property {
    fn spellings(&self) -> [&str; 3] {
        [&self.terraform, &self.script, &self.pulumi]
    }

    pub(super) fn is_named(&self, key: &str) -> bool {
        self.spellings().contains(&key)
    }

    /// Returns the key under which a stored object has a non-null value for this property.
    pub(super) fn stored_key(&self, fields: &Map<String, Json>) -> Option<&str> {
        // A top-level prop called `id` has another attribute name, and must not be confused with the object's ID.
        let mut keys = self.spellings().into_iter().filter(|key| *key != "id" || &*self.terraform == "id");
        keys.find(|key| fields.get(*key).is_some_and(|value| !value.is_null()))
    }
}

/// Reduces a name to the part that all its spellings share, such as `baseURL`, `base_url` and `base_u_r_l`.
pub(super) fn normalize(name: &str) -> String {
    name.replace(['_', '-', '.', ' ', '/'], "").to_lowercase()
}

/// Returns the keys of the non-null fields that belong to none of `properties`.
pub(super) fn undeclared_keys<'f>(
    properties: &[&Property],
    fields: &'f Map<String, Json>,
) -> impl Iterator<Item = &'f String> {
    let keys = fields.iter().filter(|(_, value)| !value.is_null()).map(|(key, _)| key);
    keys.filter(|key| !properties.iter().any(|property| property.is_named(key)))
}

/// Removes `from`, and gives its value to `to` unless that field has one.
fn move_field(fields: &mut Map<String, Json>, from: &str, to: &str) {
    if let Some(value) = fields.shift_remove(from)
        && fields.get(to).is_none_or(Json::is_null)
    {
        fields.insert(to.to_owned(), value);
    }
}

/// Returns a stored dynamic value without its `{"type": …, "value": …}` wrapper, if it has one.
pub(super) fn dynamic_content(stored: &Json) -> &Json {
    let is_wrapped = stored.is_object() && json::from_json(stored, &Type::Dynamic).is_ok();
    if is_wrapped { &stored["value"] } else { stored }
}

/// Returns the shapes of a dynamic value that can describe a stored array or object.
pub(super) fn matching_alternatives<'s>(shape: &'s Shape, value: &Json) -> Vec<&'s Shape> {
    let mut alternatives = shape.alternatives();
    alternatives.retain(|alternative| match alternative {
        Shape::List(_) => value.is_array(),
        Shape::Map(_) | Shape::Object(_) => value.is_object(),
        other => matches!(other, Shape::Dynamic { .. }),
    });
    alternatives
}

/// Returns the properties of each alternative, or `None` if one of them accepts arbitrary keys.
pub(super) fn object_variants<'s>(alternatives: &[&'s Shape]) -> Option<Vec<&'s [Property]>> {
    let properties = |shape: &&'s Shape| match *shape {
        Shape::Object(properties) => Some(&**properties),
        _ => None,
    };
    alternatives.iter().map(properties).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variable_applies_to_one_type() {
        let variable = "infra_user.team=group, infra_user.owner.name=,infra_user_key.a=b,junk";
        assert_eq!(parse_renames(variable, "infra_user"), [("team", "group"), ("owner.name", "")]);
    }
}
