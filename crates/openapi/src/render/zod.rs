//! Writes Zod schemas.

use serde_json::{Map, Value as Json, json};

use super::{block, entry, literal, summary};
use crate::names::{Scope, Siblings, fold, is_implied};
use crate::resource::{Attribute, Writes};
use crate::schema::{Field, Kind, Schema, Variants};

/// How many objects an output may nest. Responses often embed whole related objects.
const MAX_OUTPUT_DEPTH: usize = 2;

/// A nested object with an ID and more fields than this is treated as a reference to another resource.
const MAX_EMBEDDED_FIELDS: usize = 8;

/// The fields to keep from a reference to another resource.
const IDENTIFYING_FIELDS: [&str; 5] = ["id", "key", "login", "name", "slug"];

/// Outputs that no update changes.
const STABLE_OUTPUTS: [&str; 2] = ["id", "uuid"];

type Keywords = Map<String, Json>;

/// What happens if a value is omitted.
#[derive(Clone, Copy)]
enum Presence<'d> {
    Required,
    Optional,
    Default(&'d Json),
}

#[derive(Clone, Copy)]
pub(crate) struct Zod {
    pub is_snake_case: bool,
}

impl Zod {
    /// The entry for a top-level prop. `examples` are values for `denobridge check` to try.
    pub(crate) fn prop(self, prop: &Attribute<'_>, examples: &[Json]) -> String {
        let mut keywords = input_keywords(&prop.field, prop.returned.as_ref(), prop.description);
        apply_context(prop, &mut keywords);

        // An import cannot read such a prop, and no update could then apply its default.
        let is_out_of_reach = prop.writes == Writes::CreateOnly && prop.returned.is_none();
        let presence = match presence(&prop.field) {
            Presence::Default(_) if is_out_of_reach || prop.is_secret => Presence::Optional,
            presence => presence,
        };

        keywords.extend(omission_keyword(&prop.field, presence, prop.update_rejects_null, &keywords));
        if !examples.is_empty() {
            keywords.insert("examples".to_owned(), json!(examples));
        }

        // An omitted prop and a null one are the same, so only a required prop has to allow null.
        let mut ty = self.prop_type(prop);
        if prop.field.is_required && !prop.is_id_part {
            ty = nullable(ty, &prop.field.schema);
        }
        declaration(&prop.name, ty, presence, keywords)
    }

    /// The type of a top-level prop, without its own keywords.
    fn prop_type(self, prop: &Attribute<'_>) -> String {
        self.input_type(&prop.field.schema, prop.returned.as_ref().unwrap_or(&Schema::default()))
    }

    /// The entry for a prop of a data source that another prop can stand in for.
    pub(super) fn alternative(self, attribute: &Attribute<'_>) -> String {
        let mut keywords = common_keywords(&attribute.field, attribute.description);
        apply_context(attribute, &mut keywords);

        declaration(&attribute.name, self.prop_type(attribute), Presence::Optional, keywords)
    }

    /// The entry for a top-level output, unless its type is unknown.
    pub(crate) fn output(self, output: &Attribute<'_>, is_resource: bool) -> Option<String> {
        let mut keywords = common_keywords(&output.field, output.description);
        apply_context(output, &mut keywords);

        if output.returned.is_none() {
            keywords.insert("x-unreadable".to_owned(), json!(true));
        } else if is_resource && !output.is_id_part && STABLE_OUTPUTS.contains(&fold(output.field.name).as_str()) {
            keywords.insert("x-stable".to_owned(), json!(true));
        }

        let ty = self.output_type(&output.field.schema, MAX_OUTPUT_DEPTH)?;

        // An object cannot exist without its ID.
        let presence = if output.is_id_part { Presence::Required } else { Presence::Optional };
        Some(declaration(&output.name, ty, presence, keywords))
    }

    fn input_type<'d>(self, schema: &Schema<'d>, returned: &Schema<'d>) -> String {
        let element = |inner| {
            let ty = nullable(self.input_type(inner, returned.element().unwrap_or(&Schema::default())), inner);
            if is_set(inner) { ty + r#".meta({ "x-equality": "unordered" })"# } else { ty }
        };

        match &schema.kind {
            Kind::Enum(members) => format!("z.enum({})", literal(json!(members))),
            Kind::Array(inner) => format!("z.array({})", element(inner)),
            Kind::Map(inner) => format!("z.record(z.string(), {})", element(inner)),
            // Terraform would silently drop undeclared fields from a typed object, so use a record.
            Kind::Object(_) if is_open(schema) => "z.record(z.string(), z.unknown())".to_owned(),
            Kind::Object(fields) => {
                let mut entries = Vec::new();
                for (name, field) in named_fields(fields) {
                    if field.schema.is("readOnly") {
                        continue;
                    }

                    // The matching field of the response determines whether the input can be read back or computed.
                    let counterpart = field.counterpart_in(returned);
                    let description = field.schema.text("description");
                    let mut keywords = input_keywords(field, counterpart.as_ref(), description);
                    let ty = self.input_type(&field.schema, &counterpart.unwrap_or_default());

                    let presence = presence(field);
                    keywords.extend(omission_keyword(field, presence, field.schema.rejects_null(), &keywords));

                    let keywords = self.with_api_name(keywords, &name, field);
                    entries.push(declaration(&name, nullable(ty, &field.schema), presence, keywords));
                }

                // An update sends only the new variant's fields of a strict object.
                let has_variants = fields.iter().any(|field| field.variants != Variants::All)
                    && fields.iter().any(|field| field.is_required && matches!(field.schema.kind, Kind::Enum(_)));
                format!("z.{}({})", if has_variants { "strictObject" } else { "object" }, block(entries))
            }
            kind => scalar_type(kind).to_owned(),
        }
    }

    /// Renders the Zod type of an output.
    ///
    /// Outputs are optional and have no enums, because a response that fails validation would cause a warning.
    fn output_type(self, schema: &Schema<'_>, depth: usize) -> Option<String> {
        Some(match &schema.kind {
            // `None` omits the output: its schema is unavailable, nested too deeply or has no usable fields.
            Kind::Truncated => return None,
            Kind::Array(inner) => format!("z.array({})", nullable(self.output_type(inner, depth)?, inner)),
            Kind::Map(inner) => format!("z.record(z.string(), {})", nullable(self.output_type(inner, depth)?, inner)),
            Kind::Object(fields) => {
                let depth = depth.checked_sub(1)?;

                // Treat a large object with an ID as another resource, and keep only the fields that identify it.
                let is_reference = schema.field("id").is_some() && fields.len() > MAX_EMBEDDED_FIELDS;

                let mut entries = Vec::new();
                for (name, field) in named_fields(fields) {
                    if is_reference && !IDENTIFYING_FIELDS.contains(&field.name) {
                        continue;
                    }
                    let Some(ty) = self.output_type(&field.schema, depth) else { continue };

                    let keywords = common_keywords(field, field.schema.text("description"));
                    let keywords = self.with_api_name(keywords, &name, field);
                    entries.push(declaration(&name, ty, Presence::Optional, keywords));
                }

                if entries.is_empty() {
                    return None;
                }
                format!("z.object({})", block(entries))
            }
            kind => scalar_type(kind).to_owned(),
        })
    }

    fn with_api_name(self, mut keywords: Keywords, name: &str, field: &Field<'_>) -> Keywords {
        if !is_implied(name, field.name, self.is_snake_case) {
            keywords.insert("x-api-name".to_owned(), json!(field.name));
        }
        keywords
    }
}

/// Marks an attribute whose context suggests a secret. Every plan prints the ID, so a script cannot mark its parts.
fn apply_context(attribute: &Attribute<'_>, keywords: &mut Keywords) {
    if attribute.is_id_part {
        keywords.shift_remove("x-sensitive");
    } else if attribute.is_secret {
        keywords.insert("x-sensitive".to_owned(), json!(true));
    }
}

fn presence<'d>(input: &Field<'d>) -> Presence<'d> {
    if input.is_required {
        return Presence::Required;
    }

    // A default would also be sent with the variants that lack the field.
    let may_have_default = input.variants == Variants::All;

    // The default of a secret would be a published credential, unless it is an empty collection.
    let is_public = |value: &Json| !input.suggests_secret() || *value == json!({}) || *value == json!([]);
    match input.schema.valid_default() {
        Some(value) if may_have_default && is_public(value) => Presence::Default(value),
        _ => Presence::Optional,
    }
}

/// Returns the keyword that says what happens to an omitted input, if it needs one.
fn omission_keyword(
    input: &Field<'_>,
    presence: Presence<'_>,
    rejects_null: bool,
    keywords: &Keywords,
) -> Option<(String, Json)> {
    let name = match presence {
        Presence::Optional if input.schema.is_issued => "x-computed",
        // An update must omit such an input once it is removed, because no check can learn its default.
        Presence::Optional if rejects_null && keywords.contains_key("x-unreadable") => "x-keep-when-removed",
        _ => return None,
    };
    Some((name.to_owned(), json!(true)))
}

/// The keywords of an input. `returned` is its schema in a read's response.
fn input_keywords(field: &Field<'_>, returned: Option<&Schema<'_>>, description: &str) -> Keywords {
    let mut keywords = common_keywords(field, description);

    // An open object's record has no nested attribute that could carry the mark.
    if is_open(field.schema.innermost()) && field.contains_sensitive() {
        keywords.insert("x-sensitive".to_owned(), json!(true));
    }
    if returned.is_none() {
        keywords.insert("x-unreadable".to_owned(), json!(true));
    }
    if field.variants != Variants::All {
        keywords.insert("x-variant-field".to_owned(), json!(true));
    }
    if returned.is_some() && field.schema.text("format") == "date-time" {
        keywords.insert("x-equality".to_owned(), json!("timestamp"));
    }
    if is_set(&field.schema) || returned.is_some_and(|returned| is_set(returned) && is_array(&field.schema)) {
        keywords.insert("x-equality".to_owned(), json!("unordered"));
    }
    keywords
}

/// Whether the order of a list has no meaning.
fn is_set(schema: &Schema<'_>) -> bool {
    is_array(schema) && schema.is("uniqueItems")
}

/// Whether an object accepts undeclared fields. Terraform would silently drop those from a typed attribute.
pub(crate) fn is_open(schema: &Schema<'_>) -> bool {
    schema.is("additionalProperties") || schema.keyword("additionalProperties").is_object()
}

/// The fields of a nested object, with their names in the script.
pub(crate) fn named_fields<'f, 'd>(fields: &'f [Field<'d>]) -> impl Iterator<Item = (String, &'f Field<'d>)> {
    let mut scope = Scope::default();
    let siblings = Siblings::new(fields.iter().map(|field| field.name));

    fields.iter().map(move |field| {
        let name = scope.claim_field(&siblings.unambiguous(field.name));
        (name, field)
    })
}

fn scalar_type(kind: &Kind<'_>) -> &'static str {
    match kind {
        Kind::String | Kind::Enum(_) => "z.string()",
        Kind::Integer => "z.int()",
        Kind::Number => "z.number()",
        Kind::Boolean => "z.boolean()",
        _ => "z.unknown()",
    }
}

fn common_keywords(field: &Field<'_>, description: &str) -> Keywords {
    let mut keywords = Keywords::new();
    let description = summary(description);
    if !description.is_empty() {
        keywords.insert("description".to_owned(), json!(description));
    }

    // An open object is rendered as an untyped record, so one sensitive field makes the whole value sensitive.
    let inner = field.schema.element().unwrap_or(&field.schema);
    if field.is_hidden() || (is_open(inner) && inner.fields().iter().any(Field::is_hidden)) {
        keywords.insert("x-sensitive".to_owned(), json!(true));
    }
    keywords
}

fn is_array(schema: &Schema<'_>) -> bool {
    matches!(schema.kind, Kind::Array(_))
}

/// Lets a type accept `null` if its schema does.
fn nullable(ty: String, schema: &Schema<'_>) -> String {
    let is_untyped = matches!(schema.kind, Kind::Any | Kind::Truncated);
    if schema.is_nullable && !is_untyped { ty + ".nullable()" } else { ty }
}

fn declaration(name: &str, mut ty: String, presence: Presence<'_>, keywords: Keywords) -> String {
    match presence {
        Presence::Required => {}
        Presence::Optional => ty += ".optional()",
        Presence::Default(value) => ty += &format!(".default({})", literal(value.clone())),
    }

    match keywords.get("description") {
        Some(description) if keywords.len() == 1 => ty += &format!(".describe({})", literal(description.clone())),
        _ if keywords.is_empty() => {}
        _ => ty += &format!(".meta({})", literal(keywords)),
    }
    entry(name, &ty)
}
