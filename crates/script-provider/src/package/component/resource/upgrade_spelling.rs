//! Chooses the spelling in which `migrateState` receives the keys that the current schema does not describe.
//!
//! Each tool stores fields under its own names, and only the old schema could tell fields from the keys of a map. Trial
//! migrations decide instead. An object is respelled only if its stored keys have no effect on the result, and the
//! migration looks up the other spelling. A map whose keys are read or copied therefore stays as it is stored.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_sdk_gen::native::{PropertyScope, is_reserved};
use denobridge_sdk_gen::spelling::StoredSpelling;
use serde_json::{Map, Value as Json};

use crate::package::names::{camel_case, pascal_case, snake_case};
use crate::package::schema::Shape;

/// A suffix that hides a key from lookups. It is a private-use character, which has no case.
const MARKER: char = '\u{f8fe}';

#[derive(Clone, Copy, PartialEq)]
enum Style {
    /// The name in the script's schema.
    Script,
    /// Like `Script`, with a copy for each word that snake case may have hidden as an acronym, as in `baseURL`.
    Acronyms,
    Terraform,
}

#[derive(Clone, Copy, PartialEq)]
enum Keys {
    Stored,
    Respelled,
    /// Respelled and marked, so that the migration can copy the keys but cannot look them up.
    Hidden,
}

/// The objects that share a decision, such as the items of a list. Parents sort before their children.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    depth: usize,
    attribute: String,
    keys: Vec<String>,
}

type Choices = BTreeMap<Group, Keys>;

/// Returns the attributes to migrate. `migrate` returns the resulting state, or `None` on failure, and must pass the
/// script's response through [`without_markers`].
pub(super) async fn choose_input<F: Future<Output = Option<Json>>>(
    shape: &Shape,
    stored: &Json,
    spelling: StoredSpelling,
    migrate: impl Fn(Json) -> F,
) -> Json {
    let has_pulumi_names = spelling == StoredSpelling::Pulumi;
    let styles = if has_pulumi_names { [Style::Script, Style::Terraform] } else { [Style::Acronyms, Style::Script] };
    let mut trials = Trials { migrate, results: BTreeMap::new(), unstable: BTreeSet::new() };

    for style in styles {
        let input = trials.search(&Speller { shape, stored, style, has_pulumi_names }).await;
        if input == *stored {
            continue;
        }

        // A failed trial cannot show that the migration copies keys. A map must not gain the extra ones.
        let result = trials.run(input.clone()).await.unwrap_or_default().to_string();
        if style != Style::Acronyms || !has_acronym_of(stored, &result, &stored.to_string()) {
            return input;
        }
    }
    stored.clone()
}

/// Reveals the hidden keys that a trial migration copied.
pub(super) fn without_markers(migrated: &Json) -> Option<Json> {
    serde_json::from_str(&without_nulls(migrated).to_string().replace(MARKER, "")).ok()
}

/// Removes null fields, which never override another spelling of the same field.
pub(super) fn without_nulls(value: &Json) -> Json {
    match value {
        Json::Array(items) => items.iter().map(without_nulls).collect(),
        Json::Object(fields) => {
            let set = fields.iter().filter(|(_, field)| !field.is_null());
            set.map(|(key, field)| (key.clone(), without_nulls(field))).collect()
        }
        _ => value.clone(),
    }
}

struct Trials<M> {
    migrate: M,
    results: BTreeMap<String, Option<Json>>,
    /// The attributes that differ between identical runs, such as a random token.
    unstable: BTreeSet<String>,
}

impl<F: Future<Output = Option<Json>>, M: Fn(Json) -> F> Trials<M> {
    /// Respells everything, then restores each group that does not need it. One value may depend on several groups.
    async fn search(&mut self, speller: &Speller<'_>) -> Json {
        let mut choices = Choices::new();
        let respelled = speller.spell(&mut choices);
        if choices.is_empty() {
            return respelled;
        }

        let original = self.run(speller.stored.clone()).await;
        if original.is_some() && original == self.run(respelled.clone()).await {
            return speller.stored.clone();
        }
        self.find_unstable(if original.is_some() { speller.stored.clone() } else { respelled }).await;

        // First restore the keys that affect the result, since the migration may fail without them.
        for must_help in [false, true] {
            for (group, keys) in choices.clone() {
                if keys == Keys::Stored {
                    continue;
                }

                let stored = self.run(speller.spell_with(&choices, &group, Keys::Stored)).await;
                let hidden = self.run(speller.spell_with(&choices, &group, Keys::Hidden)).await;
                let respelled = self.run(speller.spell(&mut choices)).await;

                let helps = respelled.is_some() && respelled != stored;
                if stored != hidden || (must_help && !helps) {
                    choices.insert(group, Keys::Stored);
                }
            }
        }
        speller.spell(&mut choices)
    }

    async fn find_unstable(&mut self, input: Json) {
        let Some(Json::Object(first)) = self.run(input.clone()).await else { return };
        let Some(second) = (self.migrate)(input).await else { return };

        self.unstable.extend(first.into_iter().filter(|(name, value)| second[name] != *value).map(|(name, _)| name));
    }

    async fn run(&mut self, input: Json) -> Option<Json> {
        let key = input.to_string();
        if !self.results.contains_key(&key) {
            let result = (self.migrate)(input).await;
            self.results.insert(key.clone(), result);
        }

        let mut result = self.results.get(&key)?.clone()?;
        result.as_object_mut()?.retain(|name, _| !self.unstable.contains(name));
        Some(result)
    }
}

struct Speller<'s> {
    shape: &'s Shape,
    stored: &'s Json,
    style: Style,
    has_pulumi_names: bool,
}

impl Speller<'_> {
    /// Applies `choices`, and adds each missing group to them as respelled.
    fn spell(&self, choices: &mut Choices) -> Json {
        self.value(self.stored, Some(self.shape), "", 0, choices)
    }

    fn spell_with(&self, choices: &Choices, group: &Group, keys: Keys) -> Json {
        let mut choices = choices.clone();
        choices.insert(group.clone(), keys);
        self.spell(&mut choices)
    }

    fn value(&self, value: &Json, shape: Option<&Shape>, attribute: &str, depth: usize, choices: &mut Choices) -> Json {
        let fields = match (value, shape) {
            (_, Some(Shape::Dynamic { .. })) => return value.clone(),
            (Json::Object(fields), _) => fields,
            (Json::Array(items), _) => {
                let element = if let Some(Shape::List(element)) = shape { Some(&**element) } else { None };
                return items.iter().map(|item| self.value(item, element, attribute, depth + 1, choices)).collect();
            }
            _ => return value.clone(),
        };

        let group = Group { depth, attribute: attribute.to_owned(), keys: fields.keys().cloned().collect() };
        let element = map_element(shape, fields);
        let properties = if let Some(Shape::Object(properties)) = shape { Some(properties) } else { None };

        // Terraform stores every field in snake case, so any other key reveals a map.
        let is_snake_case = |key: &String| snake_case(key).as_ref() == Some(key);
        let may_be_object = self.has_pulumi_names || properties.is_some() || fields.keys().all(is_snake_case);

        // The fields of a declared object have camelCase names under both tools.
        let may_respell = may_be_object && (properties.is_none() || self.style != Style::Terraform);

        let mut spelled = Map::new();
        for (key, field) in fields {
            let property = properties.and_then(|all| all.iter().find(|property| *property.script == **key));
            let shape = property.map(|property| &property.shape).or(element);
            let field = self.value(field, shape, if depth == 0 { key } else { attribute }, depth + 1, choices);

            let mut names = if may_respell && shape.is_none() { self.names(key, &field) } else { Vec::new() };
            names.retain(|name| name == key || !fields.contains_key(name));

            let has_other_name = names.iter().any(|name| name != key);
            let keys =
                if has_other_name { *choices.entry(group.clone()).or_insert(Keys::Respelled) } else { Keys::Stored };
            if keys == Keys::Stored {
                names = vec![key.clone()];
            }

            for mut name in names {
                if keys == Keys::Hidden && name != *key {
                    name.push(MARKER);
                }
                spelled.insert(name, field.clone());
            }
        }
        Json::Object(spelled)
    }

    fn names(&self, key: &str, value: &Json) -> Vec<String> {
        // A respelled null would override the default in `{ sizeGb: 1, ...disk }`.
        if value.is_null() {
            return Vec::new();
        }

        if self.has_pulumi_names {
            let key = key.strip_suffix("Value").filter(|name| is_reserved(PropertyScope::Nested, name)).unwrap_or(key);
            return if self.style == Style::Terraform { Vec::from_iter(snake_case(key)) } else { vec![key.to_owned()] };
        }

        let mut names = vec![camel_case(key)];

        // Copies of nested objects would grow exponentially.
        if self.style == Style::Acronyms && !value.is_object() && !value[0].is_object() {
            names.extend(with_acronyms(key));
        }
        names
    }
}

/// Returns the camelCase names in which one word after the first is in uppercase.
fn with_acronyms(key: &str) -> Vec<String> {
    let snake = snake_case(key).unwrap_or_default();

    let spell = |(index, _)| {
        let rest = &snake[index + 1..];
        let (word, after) = rest.split_once('_').unwrap_or((rest, ""));
        format!("{}{}{}", camel_case(&snake[..index]), word.to_uppercase(), pascal_case(after))
    };
    snake.match_indices('_').map(spell).collect()
}

/// Returns `true` if `result` spells a key of `value` with an acronym, and the `stored` text does not.
fn has_acronym_of(value: &Json, result: &str, stored: &str) -> bool {
    match value {
        Json::Array(items) => items.iter().any(|item| has_acronym_of(item, result, stored)),
        Json::Object(fields) => fields.iter().any(|(key, field)| {
            with_acronyms(key).iter().any(|name| result.contains(name) && !stored.contains(name))
                || has_acronym_of(field, result, stored)
        }),
        _ => false,
    }
}

/// Returns the element of a declared map, unless `fields` are an object that became one of its elements.
fn map_element<'s>(shape: Option<&'s Shape>, fields: &Map<String, Json>) -> Option<&'s Shape> {
    let Some(Shape::Map(element)) = shape else { return None };

    let is_element = match &**element {
        Shape::Object(properties) => fields
            .iter()
            .any(|(key, value)| !value.is_object() && properties.iter().any(|property| property.is_named(key))),
        _ => false,
    };
    (!is_element).then_some(element)
}
