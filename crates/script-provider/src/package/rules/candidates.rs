//! The schemas that a value may be meant for, when its field names can have either spelling.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::Value;
use serde_json::Value as Json;

use super::KEEP_NAMES;
use super::cursor::SchemaCursor;
use super::tree::ChildKey;
use super::validators::Validators;
use crate::package::edition::keeps_declared_names;
use crate::package::names::snake_case;

/// Keywords that allow fields which `properties` does not list, unless their value is `false`.
pub(in crate::package) const EXTRA_FIELD_KEYWORDS: [&str; 6] =
    ["additionalProperties", "unevaluatedProperties", "patternProperties", "dependentSchemas", "then", "else"];

/// Alternative schemas for one value, in the order in which a parser tries them.
pub(super) struct Candidates<'s> {
    schemas: Vec<SchemaCursor<'s>>,
    /// Whether an open object takes no aliases, as under `x-keep-names` and in a stored package from before edition 3.
    keeps_declared_names: bool,
}

impl<'s> Candidates<'s> {
    pub(super) fn root(schema: &'s Json) -> Self {
        Self {
            schemas: vec![SchemaCursor::from_documents([schema])],
            keeps_declared_names: keeps_declared_names(schema),
        }
    }

    fn with_schemas(&self, schemas: Vec<SchemaCursor<'s>>) -> Self {
        let is_marked = |schema: &SchemaCursor<'s>| schema.keyword_values(KEEP_NAMES).any(|value| value == true);
        let keeps_declared_names = self.keeps_declared_names || schemas.iter().any(is_marked);

        Self { schemas, keeps_declared_names }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.schemas.is_empty()
    }

    /// Splits each union into its branches, and keeps those that match `value` best.
    pub(super) fn for_value(&self, value: &Value) -> Self {
        let alternatives: Vec<_> = self.schemas.iter().flat_map(SchemaCursor::alternatives).collect();
        if alternatives.len() < 2 {
            return self.with_schemas(alternatives);
        }

        let scores: Vec<_> = alternatives.iter().map(|schema| self.match_score(schema, value)).collect();
        let best = scores.iter().max();
        let tied = alternatives.into_iter().zip(&scores).filter(|(_, score)| Some(*score) == best);
        self.with_schemas(tied.map(|(schema, _)| schema).collect())
    }

    /// Returns the schema that parses `value`, or `None` if the value is invalid or too incomplete to tell.
    pub(super) fn parser_choice(&self, value: &Value, validators: &mut Validators<'s>) -> Option<Self> {
        let mut best = self.for_value(value).schemas;
        if best.len() == 1 {
            return Some(self.with_schemas(best));
        }
        if !value.is_wholly_known() {
            return None;
        }

        let index = best.iter().position(|schema| validators.is_valid(schema, value))?;
        Some(self.with_schemas(vec![best.swap_remove(index)]))
    }

    /// Returns the schemas of a child. `key` must have its declared spelling.
    pub(super) fn child(&self, key: &ChildKey) -> Self {
        let mut children = Vec::new();
        for schema in &self.schemas {
            if let ChildKey::Field(name) = key
                && !keeps_field(schema, name)
            {
                continue;
            }

            // Without this check, the candidates of a recursive union would multiply at each level.
            let child = schema.child(key);
            if !children.contains(&child) {
                children.push(child);
            }
        }
        self.with_schemas(children)
    }

    /// Returns the names of the declared fields.
    pub(super) fn field_names(&self) -> impl Iterator<Item = &'s str> {
        self.schemas.iter().flat_map(SchemaCursor::field_names)
    }

    /// Maps the snake-case spelling of each declared field to its name.
    ///
    /// A key that is valid as written is no alias: it names another field, or it may be the key of a map.
    pub(super) fn aliases(&self) -> BTreeMap<String, &'s str> {
        let mut aliases = BTreeMap::new();
        let takes_any_key = if self.keeps_declared_names { allows_extra_fields } else { is_map };
        if self.schemas.iter().any(takes_any_key) {
            return aliases;
        }

        for name in self.field_names() {
            if let Some(alias) = snake_case(name)
                && !self.schemas.iter().any(|schema| schema.has_property(&alias))
            {
                aliases.entry(alias).or_insert(name);
            }
        }
        aliases
    }

    /// Returns `true` if parsing would silently remove the field. A strict object rejects the field instead.
    pub(super) fn strips_field(&self, name: &str) -> bool {
        let is_strict = |schema: &SchemaCursor<'_>| {
            let limits = ["additionalProperties", "unevaluatedProperties"];
            limits.into_iter().flat_map(|keyword| schema.keyword_values(keyword)).any(|limit| limit == false)
        };
        self.schemas.iter().all(|schema| !keeps_field(schema, name) && !is_strict(schema))
    }

    /// Scores how well `value` matches `schema` once its own fields have their declared names. Higher is better.
    fn match_score(&self, schema: &SchemaCursor<'s>, value: &Value) -> [bool; 4] {
        let Some(fields) = value.as_entries() else { return schema.match_score(value) };

        let aliases = self.with_schemas(vec![schema.clone()]).aliases();
        let renamed = Value::object(fields.iter().map(|(key, field)| match aliases.get(&**key) {
            Some(name) => (Arc::from(*name), field.clone()),
            None => (Arc::clone(key), field.clone()),
        }));

        // A required field may be nullable, so an explicit null counts as present.
        let mut required = schema.keyword_items("required").filter_map(Json::as_str);
        let has_required_fields = required.all(|name| renamed.attribute(name).is_some());

        let [is_allowed, tags_match, _, types_match] = schema.match_score(&renamed);
        [is_allowed, tags_match, has_required_fields, types_match]
    }
}

/// The fields that a schema declares at any depth inside one property.
pub(in crate::package) struct DeclaredFields<'s> {
    pub names: Vec<&'s str>,
    /// Whether an object that declares fields also accepts others.
    pub has_open_object: bool,
}

impl<'s> DeclaredFields<'s> {
    pub(in crate::package) fn at(schema: &'s Json, path: &[&str]) -> Self {
        let mut cursor = SchemaCursor::from_documents([schema]);
        for &name in path {
            cursor = cursor.select_branches(&[]).child(&ChildKey::Field(name.into()));
        }

        let descendants = cursor.descendants();
        let mut objects = descendants.split().flat_map(|part| part.alternatives());
        let has_open_object = objects.any(|object| allows_extra_fields(&object) && !is_map(&object));

        Self { names: descendants.field_names().collect(), has_open_object }
    }
}

fn allows_extra_fields(schema: &SchemaCursor<'_>) -> bool {
    let mut values = EXTRA_FIELD_KEYWORDS.into_iter().flat_map(|keyword| schema.keyword_values(keyword));
    !schema.has_keyword("properties") || values.any(|value| value != false)
}

fn is_map(schema: &SchemaCursor<'_>) -> bool {
    schema.field_names().next().is_none() && allows_extra_fields(schema)
}

pub(super) fn keeps_field(schema: &SchemaCursor<'_>, name: &str) -> bool {
    schema.has_property(name) || allows_extra_fields(schema)
}
