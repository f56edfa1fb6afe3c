//! Finds the resource that a name such as `site` or `user_id` refers to.
//!
//! Servers number each collection separately, so the ID of a new object in one collection can belong to an existing
//! object in another. A name must therefore match only one collection of the whole document, unless the value is a UUID
//! or an invented name.

use std::collections::{BTreeSet, HashMap};

use super::is_in_example;
use crate::names::{fold, last_word, singular, words};
use crate::operation::{Operation, parent_key, path_key};
use crate::resource::{Attribute, Resource};
use crate::schema::{Kind, Schema};

/// The last words of names that select an attribute of another object.
const KEY_WORDS: [&str; 9] = ["guid", "id", "key", "name", "pk", "slug", "uid", "username", "uuid"];

/// The first words of names that give the role of an object, rather than its kind. Participles do so too.
const ROLE_WORDS: [&str; 8] = ["default", "destination", "from", "next", "parent", "source", "target", "to"];

/// The collections of a document, including those for which the package has no resource.
pub(super) struct Collections<'r, 'd> {
    /// The keys of the collections' paths, by each ending of their names: `group` and `vlangroup` for `/vlan-groups`.
    paths: HashMap<String, BTreeSet<String>>,
    /// The resources whose objects the check can create and delete, by the key of their collection.
    resources: HashMap<String, &'r Resource<'d>>,
}

impl<'r, 'd> Collections<'r, 'd> {
    pub(super) fn new(operations: &[Operation<'d>], resources: &'r [Resource<'d>]) -> Self {
        let mut paths: HashMap<_, BTreeSet<_>> = HashMap::new();
        for operation in operations {
            let key = path_key(operation.path);
            let with_items = key.match_indices("/{}").map(|(end, _)| &key[..end]);
            let listed = (operation.method == "GET" && key.ends_with('s')).then_some(key.as_str());

            for path in with_items.chain(listed).filter(|path| !path.ends_with('}')) {
                let name = collection_name(path);
                for start in 0..name.len() {
                    paths.entry(name[start..].concat()).or_default().insert(path.to_owned());
                }
            }
        }

        let mut by_collection = HashMap::new();
        for resource in resources {
            let operations = &resource.operations;
            if operations.has_own_id() && operations.delete.is_some() && !operations.is_membership() {
                let collection = parent_key(operations.path);
                by_collection.insert(collection.trim_end_matches("/{}").to_owned(), resource);
            }
        }

        Self { paths, resources: by_collection }
    }

    /// Whether the document has a collection with this name.
    pub(super) fn contains(&self, subject: &[String]) -> bool {
        self.ending_with(subject).any(|path| has_name(path, subject))
    }

    fn ending_with(&self, subject: &[String]) -> impl Iterator<Item = &str> {
        self.paths.get(&subject.concat()).into_iter().flatten().map(String::as_str)
    }

    /// Returns the resource and the attribute that the field or parameter `name` of `child` refers to.
    pub(super) fn find(
        &self,
        child: &Resource<'d>,
        name: &str,
        schema: &Schema<'_>,
    ) -> Option<(&'r Resource<'d>, &'r Attribute<'d>)> {
        let (subject, key) = split_name(name);
        let subject = self.resolve_subject(child, subject)?;
        let candidates = self.candidates(child, &subject, key.is_some());

        let exact = candidates.iter().filter(|path| has_name(path, &subject));
        let parents: Vec<_> = exact.filter_map(|path| self.resources.get(*path).copied()).collect();
        let [parent] = parents[..] else { return None };

        let attribute = key_attribute(parent, name, key.as_deref())?;
        let has_type = match (&schema.kind, &attribute.field.schema.kind) {
            (Kind::Integer | Kind::Number, Kind::Integer) | (Kind::Any, _) => true,
            (Kind::String, Kind::String) => matches!(schema.text("format"), "" | "uuid"),
            (Kind::String, Kind::Integer) => key.is_some() && schema.text("format").is_empty(),
            _ => false,
        };

        let is_uuid = schema.text("format") == "uuid" || matches!(key.as_deref(), Some("guid" | "uuid"));
        let is_certain = candidates.len() == 1 || is_uuid || is_invented(parent, attribute);
        (has_type && is_certain && schema.keyword("enum").is_null()).then_some((parent, attribute))
    }

    /// Returns the name of the collection for `subject`. The `type` of a cluster can be a `cluster_type`, and a
    /// `managing_account` an `account`.
    fn resolve_subject(&self, child: &Resource<'d>, subject: Vec<String>) -> Option<Vec<String>> {
        let (first, rest) = subject.split_first()?;
        let is_role = first.ends_with("ing") || first.ends_with("ed") || ROLE_WORDS.contains(&first.as_str());

        let without_role = is_role.then(|| rest.to_vec());
        let qualified = [vec![last_word(&child.name)], subject.clone()].concat();
        [subject, qualified].into_iter().chain(without_role).find(|name| self.contains(name))
    }

    /// Returns the collections that `subject` may mean, such as `/groups` and `/vlan-groups` for `group`.
    fn candidates(&self, child: &Resource<'d>, subject: &[String], has_key: bool) -> Vec<&str> {
        let own_collection = parent_key(child.operations.path);
        let create_path = path_key(child.operations.create.path);

        let others = self.ending_with(subject).filter(|path| !child.operations.has_own_id() || *path != own_collection);

        // A collection is in scope if each of its parents is also one of the child.
        let is_in_scope = |path: &&str| path.rfind('}').is_none_or(|end| create_path.starts_with(&path[..=end]));
        let (in_scope, elsewhere): (Vec<_>, Vec<_>) = others.partition(is_in_scope);

        if in_scope.is_empty() && has_key { elsewhere } else { in_scope }
    }
}

/// Splits a name such as `device_type_id` into the words for the object, and the word for its attribute.
pub(super) fn split_name(name: &str) -> (Vec<String>, Option<String>) {
    let mut subject = singular_words(name);
    if subject == ["username"] {
        subject.insert(0, "user".to_owned());
    }

    let key = subject.pop_if(|word| KEY_WORDS.contains(&word.as_str()));
    (subject, key)
}

fn singular_words(name: &str) -> Vec<String> {
    words(name).iter().map(|word| if word == "ids" { "id".to_owned() } else { singular(word) }).collect()
}

fn has_name(path: &str, name: &[String]) -> bool {
    collection_name(path).concat() == name.concat()
}

fn collection_name(path: &str) -> Vec<String> {
    singular_words(path.rsplit('/').next().unwrap_or_default())
}

/// Returns the attribute of `parent` that `name`, whose last word is `key`, selects.
fn key_attribute<'r, 'd>(parent: &'r Resource<'d>, name: &str, key: Option<&str>) -> Option<&'r Attribute<'d>> {
    let part = parent.identity.own_part()?;
    let own_id = parent.attributes().find(|attribute| attribute.name == part.name);

    let names_own_id = [part.parameter, &part.name].iter().any(|own| fold(own) == fold(name));
    let Some(key) = key.filter(|_| !names_own_id) else { return own_id };

    let mut with_values = parent.props.iter().filter(|prop| is_in_example(prop, 1)).chain(&parent.outputs);
    let named = with_values.find(|attribute| fold(attribute.field.name) == key);
    named.or(own_id.filter(|_| part.is_chosen_by_server && matches!(key, "id" | "pk")))
}

/// Whether the attribute is a name that the parent's example sets.
fn is_invented(parent: &Resource<'_>, attribute: &Attribute<'_>) -> bool {
    let is_name = matches!(attribute.field.schema.kind, Kind::String) && last_word(&attribute.name) != "id";
    is_name && parent.props.iter().any(|prop| prop.name == attribute.name)
}
