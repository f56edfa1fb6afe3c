//! Expands the references, compositions and subtypes of a schema, within limits.

use std::borrow::Cow;
use std::collections::HashSet;

use serde_json::Value as Json;

use super::{Field, Fields, Kind, Schema, Variants, distinct};
use crate::Document;
use crate::document::{elements, entries};
use crate::operation::Parameter;

/// How many objects and collections may be nested.
const MAX_DEPTH: usize = 6;
/// How many schemas are read for one request or response. References can multiply them exponentially.
const MAX_SCHEMAS: usize = 2500;
/// How many more schemas are read for each top-level field, which allows for a reference or a list.
const SCHEMAS_PER_FIELD: usize = 3;
/// How many references, `allOf` and unions may be nested.
const MAX_STACK: usize = 48;

impl<'d> Schema<'d> {
    /// Reads a schema as deeply as the size limit allows.
    pub(crate) fn read(document: &'d Document, source: &'d Json) -> Self {
        // Read at increasing depths, and keep the deepest result that fits within `MAX_SCHEMAS`.
        let mut deepest = Self::default();
        for depth in [1, 2, 3, MAX_DEPTH] {
            let mut reader = Reader::new(document);
            let schema = reader.read(source, depth);

            // The first pass has no earlier result to fall back to, so keep it even if it reaches the limit.
            if reader.remaining == 0 && depth > 1 {
                break;
            }
            deepest = schema;

            // Stop once the depth limit no longer truncates any value.
            if !reader.is_cut {
                break;
            }
        }
        deepest
    }

    /// Reads parameters as the fields of one object.
    pub(crate) fn of_parameters<'p>(document: &'d Document, parameters: impl Iterator<Item = &'p Parameter<'d>>) -> Self
    where
        'd: 'p,
    {
        let mut reader = Reader::new(document);

        let mut fields = Fields::default();
        for parameter in parameters {
            // The parameter itself has the description.
            let mut schema = reader.read(parameter.schema, MAX_DEPTH - 1);
            schema.sources.push(parameter.source);
            schema.separator = parameter.separator().filter(|_| matches!(schema.kind, Kind::Array(_)));

            let is_required = parameter.is_required;
            fields.push(Field { name: parameter.name, is_required, variants: Variants::All, schema });
        }
        Self::of(Kind::Object(fields))
    }
}

struct Reader<'d> {
    document: &'d Document,
    /// The schemas that are being read, each with its depth. Those with the same depth describe the same value.
    stack: Vec<(&'d Json, usize)>,
    remaining: usize,
    /// The top-level objects that have raised `remaining`.
    seen: HashSet<*const Json>,
    /// Whether a value was nested too deeply.
    is_cut: bool,
}

impl<'d> Reader<'d> {
    fn new(document: &'d Document) -> Self {
        Self { document, stack: Vec::new(), remaining: MAX_SCHEMAS, seen: HashSet::new(), is_cut: false }
    }

    fn read(&mut self, source: &'d Json, depth: usize) -> Schema<'d> {
        // Truncate recursive and oversized schemas, since references are expanded in place.
        let is_cycle = self.stack.iter().any(|(open, _)| std::ptr::eq(*open, source));
        if is_cycle || self.remaining == 0 || self.stack.len() >= MAX_STACK {
            return self.annotate(Schema { sources: vec![source], ..Schema::of(Kind::Truncated) }, source);
        }
        self.remaining -= 1;
        self.stack.push((source, depth));

        // A value must match the schema's own keywords, its `$ref` target and every `allOf` entry.
        let mut schema = Schema { sources: vec![source], ..Schema::of(self.own_kind(source, depth)) };
        if let Some(reference) = source["$ref"].as_str() {
            schema = schema.intersect(match self.document.target(reference) {
                Json::Null => Schema::of(Kind::Truncated),
                target => self.read(target, depth),
            });
        }
        for part in elements(&source["allOf"]) {
            schema = schema.intersect(self.read(part, depth));
        }

        // Merge the alternatives into one schema. A `null` branch only makes the value nullable, so ignore it.
        let union = branches(source)
            .filter(|branch| branch["type"] != "null")
            .map(|branch| self.read(branch, depth))
            .reduce(Schema::unite);
        if let Some(union) = union {
            schema = schema.intersect(union);
        } else {
            schema = self.add_subtypes(schema, source, depth);
        }

        // Apply `required` after merging, because one `allOf` entry can require fields that another entry declares.
        if let Kind::Object(fields) = &mut schema.kind {
            let parts = std::iter::once(source).chain(elements(&source["allOf"]));
            for name in parts.flat_map(|part| elements(&part["required"])).filter_map(Json::as_str) {
                if let Some(field) = fields.named_mut(name) {
                    field.is_required = true;
                }
            }
        }

        self.stack.pop();
        self.annotate(schema, source)
    }

    /// Records whether a value is nullable or secret, and the value of its discriminator.
    fn annotate(&self, mut schema: Schema<'d>, source: &'d Json) -> Schema<'d> {
        schema.is_nullable |= allows_null(source);
        schema.is_secret |= schema.is_marked_secret();
        schema.mark_secret_values();
        schema.mark_private_key_parts();

        // The examples are of the first variant, so they need the value that selects it.
        let discriminator = &source["discriminator"];
        if let Some(name) = discriminator["propertyName"].as_str()
            && let Kind::Object(fields) = &mut schema.kind
            && let Some(field) = fields.named_mut(name)
            && field.schema.selector.is_none()
        {
            field.schema.selector = self.first_selector(source);
        }
        schema
    }

    /// The value of the discriminator for the variant that is being read, or else for the first one.
    fn first_selector(&self, source: &'d Json) -> Option<&'d str> {
        let document = self.document;
        let subtypes = document.subtypes(source);

        let first_branch = branches(source).next().map(|branch| document.resolve(branch));
        let preferred = self.stack.iter().map(|(open, _)| *open).chain(first_branch);
        for schema in preferred {
            if let Some((value, _)) = subtypes.iter().find(|(_, subtype)| std::ptr::eq(*subtype, schema)) {
                return Some(value);
            }
        }

        // Without an entry in the mapping, the value is the name of the schema.
        match branches(source).next() {
            Some(branch) => branch["$ref"].as_str()?.rsplit('/').next(),
            None => subtypes.first().map(|(value, _)| *value),
        }
    }

    /// Adds the fields of the subtypes that a discriminator selects, as if the schema listed them in `oneOf`.
    fn add_subtypes(&mut self, base: Schema<'d>, source: &'d Json, depth: usize) -> Schema<'d> {
        let subtypes = self.document.subtypes(source);

        // A subtype that extends this base does not get the fields of the other subtypes.
        let is_open = |subtype: &Json| self.stack.iter().any(|open| std::ptr::eq(open.0, subtype) && open.1 == depth);
        if subtypes.iter().any(|(_, subtype)| is_open(subtype)) {
            return base;
        }

        let mut union: Option<Fields<'d>> = None;
        for (_, subtype) in subtypes {
            let is_recursive = self.stack.iter().any(|(open, _)| std::ptr::eq(*open, subtype));
            let is_unavailable = is_recursive || subtype.is_null() || self.remaining == 0;

            let fields = match self.read(subtype, depth).kind {
                Kind::Object(fields) => fields,
                // A typed object would drop the fields of this subtype.
                _ if is_unavailable => return Schema { kind: Kind::Truncated, ..base },
                _ => Fields::default(),
            };
            union = Some(match union {
                Some(earlier) => earlier.unite(fields),
                // The base type is a variant too, so it keeps the subtypes' fields optional.
                None => fields.unite(Fields::default()),
            });
        }

        match union {
            Some(fields) if !fields.is_empty() => base.intersect(Schema::of(Kind::Object(fields))),
            _ => base,
        }
    }

    /// Returns the type that `source` declares directly, ignoring `$ref`, `allOf`, `anyOf` and `oneOf`.
    fn own_kind(&mut self, source: &'d Json, depth: usize) -> Kind<'d> {
        match type_name(source) {
            "string" => string_kind(source),
            "integer" => Kind::Integer,
            "number" => Kind::Number,
            "boolean" => Kind::Boolean,
            "array" | "object" if depth == 0 => {
                self.is_cut = true;
                Kind::Truncated
            }
            "array" => Kind::Array(Box::new(self.read(&source["items"], depth - 1))),
            "object" => self.object_kind(source, depth - 1),
            _ => Kind::Any,
        }
    }

    fn object_kind(&mut self, source: &'d Json, depth: usize) -> Kind<'d> {
        // The limit is for the repetition that references cause, so each top-level field raises it once.
        let properties = &source["properties"];
        let is_top_level = self.stack.first().is_some_and(|(_, top)| *top == depth + 1);
        if is_top_level && self.seen.insert(std::ptr::from_ref(source)) {
            self.remaining += SCHEMAS_PER_FIELD * entries(properties).count();
        }

        let mut fields = Fields::default();
        for (name, property) in entries(properties) {
            let schema = self.read(property, depth);
            fields.push(Field { name, is_required: false, variants: Variants::All, schema });
        }

        if fields.is_empty() {
            return Kind::Map(Box::new(self.read(&source["additionalProperties"], depth)));
        }
        Kind::Object(fields)
    }
}

fn string_kind(source: &Json) -> Kind<'_> {
    let mut members = Vec::new();
    for member in elements(&source["enum"]).iter().chain(source.get("const")) {
        match member {
            Json::String(text) => members.push(Cow::from(text)),
            Json::Null => {}
            // Without `type: string`, the members really have several types.
            _ if source.get("type").is_none() => return Kind::Any,
            // YAML reads an unquoted `1.10` as 1.1, so the spelling of a decimal is lost.
            Json::Number(number) if number.is_f64() => return Kind::String,
            unquoted => members.push(Cow::from(unquoted.to_string())),
        }
    }

    if members.is_empty() { Kind::String } else { Kind::Enum(distinct(members)) }
}

fn branches(source: &Json) -> impl Iterator<Item = &Json> {
    elements(&source["anyOf"]).iter().chain(elements(&source["oneOf"]))
}

/// Whether a schema allows `null` directly, in the notation of any version.
fn allows_null(source: &Json) -> bool {
    source["nullable"] == true
        || source["x-nullable"] == true
        || elements(&source["type"]).iter().any(|name| name == "null")
        || elements(&source["enum"]).contains(&Json::Null)
        || branches(source).any(|branch| branch["type"] == "null")
}

/// Returns the schema's single non-null type, or an empty string. A missing `type` is inferred from other keywords.
fn type_name(source: &Json) -> &str {
    // `type` is either a list of names or a single name.
    let declared: Vec<_> = elements(&source["type"])
        .iter()
        .chain([&source["type"]])
        .filter_map(Json::as_str)
        .filter(|name| *name != "null")
        .collect();
    let has = |keyword: &str| source.get(keyword).is_some();

    match declared[..] {
        [name] => name,
        [] if has("properties") || has("additionalProperties") => "object",
        [] if has("items") => "array",
        [] if source["enum"][0].is_string() || source["const"].is_string() => "string",
        _ => "",
    }
}
