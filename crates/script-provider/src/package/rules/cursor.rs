//! A position in JSON Schema documents. References are followed on demand, so recursive schemas need no special case.

use std::hash::{Hash, Hasher};

use denobridge_core::cty::{Value, ValueKind};
use serde_json::{Value as Json, json};

use super::tree::ChildKey;
use crate::client::values;

const UNION_KEYWORDS: [&str; 2] = ["anyOf", "oneOf"];

/// The most alternatives that one schema is split into. Each union in an `allOf` multiplies their number.
const MAX_ALTERNATIVES: usize = 1024;

/// Returns the subschema of `root` that the value of a `$ref` points to. `None` for an external or unknown target.
pub fn resolve_ref<'s>(root: &'s Json, reference: &Json) -> Option<&'s Json> {
    let pointer = reference.as_str()?.strip_prefix('#')?;
    root.pointer(&percent_encoding::percent_decode_str(pointer).decode_utf8_lossy())
}

/// A subschema and the document that its references point into.
#[derive(Clone, Copy)]
struct Subschema<'s> {
    root: &'s Json,
    schema: &'s Json,
}

impl<'s> Subschema<'s> {
    fn with_schema(self, schema: &'s Json) -> Self {
        Self { schema, ..self }
    }

    fn subschemas(self, keyword: &str) -> impl Iterator<Item = Self> + use<'s> {
        self.schema[keyword].as_array().into_iter().flatten().map(move |schema| self.with_schema(schema))
    }

    fn child(self, key: &ChildKey) -> Option<Self> {
        let (declared, fallback_keyword) = match key {
            ChildKey::Field(name) => (self.schema["properties"].get(&**name), "additionalProperties"),
            ChildKey::Index(index) => (self.schema["prefixItems"].get(index), "items"),
        };

        let schema = declared.or_else(|| self.schema.get(fallback_keyword))?;
        Some(self.with_schema(schema))
    }
}

/// The subschemas that apply to one value, outermost first.
#[derive(Clone, Default)]
pub(super) struct SchemaCursor<'s>(Vec<Subschema<'s>>);

impl PartialEq for SchemaCursor<'_> {
    /// Compares positions, not content.
    fn eq(&self, other: &Self) -> bool {
        self.positions().eq(other.positions())
    }
}

impl Eq for SchemaCursor<'_> {}

impl Hash for SchemaCursor<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for position in self.positions() {
            position.hash(state);
        }
    }
}

impl<'s> SchemaCursor<'s> {
    pub(super) fn from_documents(documents: impl IntoIterator<Item = &'s Json>) -> Self {
        Self::from_parts(documents.into_iter().map(|root| Subschema { root, schema: root }))
    }

    fn from_parts(parts: impl IntoIterator<Item = Subschema<'s>>) -> Self {
        let mut cursor = Self::default();
        for part in parts {
            cursor.add(part);
        }
        cursor
    }

    fn positions(&self) -> impl Iterator<Item = *const Json> {
        self.0.iter().map(|part| std::ptr::from_ref(part.schema))
    }

    /// Adds a subschema, along with those that it includes through `$ref` and `allOf`.
    fn add(&mut self, part: Subschema<'s>) {
        // Visit each subschema once, since references may form a cycle.
        if self.0.iter().any(|known| std::ptr::eq(known.schema, part.schema)) {
            return;
        }
        self.0.push(part);

        if let Some(target) = resolve_ref(part.root, &part.schema["$ref"]) {
            self.add(part.with_schema(target));
        }

        for subschema in part.subschemas("allOf") {
            self.add(subschema);
        }
    }

    /// Adds the subschemas that `successors` returns for each subschema, transitively.
    fn expand(mut self, successors: impl Fn(Subschema<'s>) -> Vec<Subschema<'s>>) -> Self {
        let mut index = 0;
        while let Some(part) = self.0.get(index).copied() {
            for subschema in successors(part) {
                self.add(subschema);
            }
            index += 1;
        }
        self
    }

    /// Adds the union branches that best match `values`, or all branches if there are no non-null values.
    pub(super) fn select_branches(self, values: &[&Value]) -> Self {
        self.expand(|part| {
            let branches: Vec<_> = UNION_KEYWORDS.iter().flat_map(|keyword| part.subschemas(keyword)).collect();
            let matching: Vec<_> = values
                .iter()
                .filter(|value| !value.is_null())
                .flat_map(|value| best_branches(&branches, value))
                .collect();

            if matching.is_empty() { branches } else { matching }
        })
    }

    /// Returns one cursor for each way to choose a branch of every union, in the order of the branches.
    pub(super) fn alternatives(&self) -> Vec<Self> {
        self.clone().split_unions(0, MAX_ALTERNATIVES)
    }

    /// Splits the unions of the subschemas from `start` on into at most `limit` alternatives.
    fn split_unions(self, start: usize, limit: usize) -> Vec<Self> {
        let Some(part) = self.0.get(start) else { return vec![self] };

        let branches: Vec<_> = UNION_KEYWORDS.iter().flat_map(|keyword| part.subschemas(keyword)).collect();
        if branches.is_empty() {
            return self.split_unions(start + 1, limit);
        }
        if branches.len() > limit {
            return vec![self.select_branches(&[])];
        }

        let mut alternatives = Vec::new();
        for branch in &branches {
            let mut alternative = self.clone();
            alternative.add(*branch);
            alternatives.extend(alternative.split_unions(start + 1, limit / branches.len()));
        }
        alternatives
    }

    /// Returns a standalone schema with the constraints of every subschema.
    pub(super) fn to_schema(&self) -> Json {
        let Some(root) = self.0.first().map(|part| part.root).filter(|root| root.is_object()) else {
            return Json::Bool(true);
        };

        // Place the subschemas in a copy of their document, so that their references still resolve.
        let parts: Vec<_> = self.0.iter().map(|part| part.schema).collect();
        let mut document = root.clone();
        document["$id"] = json!("urn:denobridge:document");
        document["x-subject"] = json!({ "allOf": parts });

        json!({ "$ref": "urn:denobridge:document#/x-subject", "$defs": { "document": document } })
    }

    /// Returns all subschemas at any depth.
    pub(super) fn descendants(&self) -> Self {
        self.clone().expand(|part| {
            let mut children = Vec::new();
            if let Some(properties) = part.schema["properties"].as_object() {
                children.extend(properties.values().map(|schema| part.with_schema(schema)));
            }

            for keyword in ["items", "additionalProperties"] {
                if let Some(schema) = part.schema.get(keyword) {
                    children.push(part.with_schema(schema));
                }
            }

            for keyword in UNION_KEYWORDS.into_iter().chain(["prefixItems"]) {
                children.extend(part.subschemas(keyword));
            }
            children
        })
    }

    /// Returns a cursor for each subschema.
    pub(super) fn split(&self) -> impl Iterator<Item = Self> {
        self.0.iter().map(|part| Self::from_parts([*part]))
    }

    /// Returns `true` if this schema is also the schema of one of its own nested properties.
    pub(super) fn is_recursive(&self) -> bool {
        let Some(outermost) = self.0.first() else { return false };

        self.descendants()
            .keyword_values("properties")
            .filter_map(Json::as_object)
            .flat_map(|fields| fields.values())
            .any(|field| std::ptr::eq(field, outermost.schema))
    }

    pub(super) fn child(&self, key: &ChildKey) -> Self {
        Self::from_parts(self.0.iter().filter_map(|part| part.child(key)))
    }

    /// Returns `true` if any of the subschemas uses `keyword`.
    pub(super) fn has_keyword(&self, keyword: &'static str) -> bool {
        self.keyword_values(keyword).next().is_some()
    }

    /// Iterates over the values of `keyword` in all subschemas.
    pub(super) fn keyword_values(&self, keyword: &'static str) -> impl Iterator<Item = &'s Json> {
        self.0.iter().filter_map(move |part| part.schema.get(keyword))
    }

    /// Returns the items of a keyword that holds one value or an array.
    pub(super) fn keyword_items(&self, keyword: &'static str) -> impl Iterator<Item = &'s Json> {
        self.keyword_values(keyword).flat_map(|value| match value {
            Json::Array(items) => items.as_slice(),
            _ => std::slice::from_ref(value),
        })
    }

    pub(super) fn field_names(&self) -> impl Iterator<Item = &'s str> {
        self.keyword_values("properties")
            .filter_map(Json::as_object)
            .flat_map(|fields| fields.keys().map(String::as_str))
    }

    pub(super) fn has_property(&self, name: &str) -> bool {
        self.keyword_values("properties").any(|fields| fields.get(name).is_some())
    }

    /// Returns `true` if `type`, `const` and `enum` allow the value. Other constraints do not tell branches apart.
    pub(super) fn allows(&self, value: &Value) -> bool {
        let type_names: &[&str] = match value.kind() {
            ValueKind::Unknown(..) => return true,
            ValueKind::Null(_) => &["null"],
            ValueKind::Bool(_) => &["boolean"],
            ValueKind::Number(_) => &["number", "integer"],
            ValueKind::String(_) => &["string"],
            ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Tuple(_) => &["array"],
            ValueKind::Map(..) | ValueKind::Object(_) => &["object"],
        };

        // The value is allowed if any subschema accepts it, or if no subschema constrains it.
        let mut is_constrained = false;
        for part in &self.0 {
            let part = Self(vec![*part]);
            let mut constants = part.keyword_values("const").chain(part.keyword_items("enum")).peekable();
            let has_constants = constants.peek().is_some();

            let is_allowed = if has_constants {
                constants.any(|constant| values::equals_json(value, constant))
            } else {
                part.keyword_items("type").any(|declared| type_names.iter().any(|name| declared == name))
            };
            if is_allowed {
                return true;
            }

            is_constrained |= has_constants || part.has_keyword("type");
        }
        !is_constrained
    }

    /// Scores how well `value` matches this schema; higher is better. A stored value may not match any branch exactly.
    pub(super) fn match_score(&self, value: &Value) -> [bool; 4] {
        let fields = || value.as_entries().into_iter().flatten().filter(|(_, field)| !field.is_null());

        // A tag is a `const` field, such as the `kind` that discriminates a union.
        let mut tags_match = true;
        let mut types_match = true;
        for (name, field) in fields() {
            let child = self.child(&ChildKey::Field(name.clone())).select_branches(&[]);
            if !child.allows(field) {
                types_match = false;
                tags_match &= !child.has_keyword("const");
            }
        }

        let has_required_fields =
            self.keyword_items("required").all(|required| fields().any(|(name, _)| required == &**name));

        // Scores compare lexicographically, so the most important criterion comes first.
        [self.allows(value), tags_match, has_required_fields, types_match]
    }
}

fn best_branches<'s>(branches: &[Subschema<'s>], value: &Value) -> Vec<Subschema<'s>> {
    if !value.is_known() {
        return branches.to_vec();
    }

    // A branch that is itself a union gets the score of its best alternative.
    let score = |branch: &Subschema<'s>| {
        let SchemaCursor(parts) = SchemaCursor::from_parts([*branch]).select_branches(&[]);
        parts
            .into_iter()
            .map(|part| SchemaCursor::from_parts([part]))
            .filter(|part| !UNION_KEYWORDS.iter().any(|keyword| part.has_keyword(keyword)))
            .map(|leaf| leaf.match_score(value))
            .max()
    };

    let scores: Vec<_> = branches.iter().map(score).collect();
    let best = scores.iter().max();
    let tied = branches.iter().zip(&scores).filter(|(_, score)| Some(*score) == best).map(|(branch, _)| *branch);

    // For an object, take only the first matching branch, as a parser would. Other branches' defaults must not apply.
    let is_known_object = value.as_entries().is_some_and(|fields| fields.values().all(Value::is_known));
    if is_known_object { tied.take(1).collect() } else { tied.collect() }
}
