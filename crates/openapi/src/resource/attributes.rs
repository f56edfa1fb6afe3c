//! Sorts the fields of a resource's requests and responses into props and outputs.

use std::collections::HashSet;

use super::bodies::Bodies;
use super::identity::{IdPart, Identity};
use crate::Document;
use crate::discovery::Operations;
use crate::names::{Siblings, describes_secret, fold, is_credential, is_variable, last_word, singular};
use crate::note::{Note, Topic};
use crate::operation::Encoding;
use crate::schema::{Field, Kind, Schema, Variants};

/// Name endings that mark a field as metadata about a credential, rather than the credential itself.
const DESCRIPTIVE_WORDS: [&str; 14] = [
    "at",
    "by",
    "comment",
    "created",
    "date",
    "description",
    "id",
    "label",
    "message",
    "name",
    "status",
    "title",
    "type",
    "username",
];

/// More such endings, which also count in the plural.
const DESCRIPTIVE_NOUNS: [&str; 12] = [
    "account",
    "algorithm",
    "email",
    "fingerprint",
    "kind",
    "note",
    "owner",
    "role",
    "scope",
    "service",
    "thumbprint",
    "user",
];

/// The name endings of the props that can hold the content of a credential.
const CONTENT_WORDS: [&str; 12] =
    ["body", "code", "content", "data", "hash", "json", "key", "payload", "pem", "plaintext", "text", "value"];

/// A top-level prop or output.
#[derive(Clone)]
pub(crate) struct Attribute<'d> {
    /// The name in the script.
    pub name: String,
    /// The API's field. Its name is empty for a value that only appears in paths.
    pub field: Field<'d>,
    pub description: &'d str,
    /// The schema in a read's response. Absent if the document shows that a read omits the field.
    pub returned: Option<Schema<'d>>,
    /// The schema in the create's response, if the document shows the field there.
    pub created: Option<Schema<'d>>,
    /// The field to extract if the API accepts a value but returns an object, such as `id` in `{"id": 1, "name": "a"}`.
    pub reference_field: Option<&'d str>,
    pub writes: Writes,
    /// Whether the update accepts the field, but not `null` to clear it.
    pub update_rejects_null: bool,
    pub is_required_in_update: bool,
    pub is_id_part: bool,
    /// Whether the context suggests a credential, even if the field's name does not.
    pub is_secret: bool,
}

/// The requests that accept a prop.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Writes {
    Both,
    CreateOnly,
    UpdateOnly,
}

impl<'d> Attribute<'d> {
    fn new(name: String, field: &Field<'d>, bodies: &Bodies<'d>) -> Self {
        Self {
            name,
            field: field.clone(),
            description: field.schema.text("description"),
            returned: bodies.returned(field),
            created: field.documented_in(&bodies.created),
            reference_field: None,
            writes: Writes::Both,
            update_rejects_null: bodies.update.field(field.name).is_some_and(|field| field.schema.rejects_null()),
            is_required_in_update: bodies.update.field(field.name).is_some_and(|field| field.is_required),
            is_id_part: false,
            is_secret: false,
        }
    }

    pub(crate) fn is_sensitive(&self) -> bool {
        self.is_secret || self.field.is_sensitive()
    }

    /// Like [`Self::is_sensitive`], except for a field that is only write-only, whose defaults and examples are usable.
    pub(crate) fn suggests_secret(&self) -> bool {
        self.is_secret || self.field.suggests_secret()
    }

    /// Creates the attribute for a part of the ID. `input` is the matching field in the create request, if any.
    fn from_id_part(part: &IdPart<'d>, input: Option<&Field<'d>>) -> Self {
        let kind = if part.is_integer { Kind::Integer } else { Kind::String };
        let schema = match input {
            Some(input) => input.schema.clone(),
            None => Schema::of(kind),
        };

        Self {
            name: part.name.clone(),
            description: schema.keyword("description").as_str().unwrap_or(part.description),
            returned: Some(schema.clone()),
            created: None,
            field: Field { name: part.field.unwrap_or_default(), is_required: true, variants: Variants::All, schema },
            reference_field: None,
            writes: Writes::Both,
            update_rejects_null: false,
            is_required_in_update: false,
            is_id_part: true,
            is_secret: part.may_be_secret(),
        }
    }
}

impl<'d> Field<'d> {
    /// Returns the schema of this field in `response`, or `None` if the API does not return the field.
    ///
    /// If the response is undocumented, the API is assumed to return every field that is not sensitive or write-only.
    pub(crate) fn counterpart_in(&self, response: &Schema<'d>) -> Option<Schema<'d>> {
        if self.schema.is("writeOnly") {
            return None;
        }
        if response.fields().is_empty() {
            return if self.is_sensitive() { None } else { Some(self.schema.clone()) };
        }

        let counterpart = response.field(self.name).filter(|field| !field.schema.is("writeOnly"))?;
        Some(counterpart.schema.clone())
    }

    /// Like [`Self::counterpart_in`], but assumes nothing about an undocumented response.
    pub(super) fn documented_in(&self, response: &Schema<'d>) -> Option<Schema<'d>> {
        self.counterpart_in(response).filter(|_| !response.fields().is_empty())
    }
}

pub(super) fn props<'d>(
    identity: &mut Identity<'d>,
    bodies: &Bodies<'d>,
    excluded: &[String],
    notes: &mut Vec<Note>,
) -> Result<Vec<Attribute<'d>>, String> {
    // The parts of the ID that the user chooses come first.
    let mut props = Vec::new();
    for part in identity.parts.iter().filter(|part| !part.is_chosen_by_server) {
        let is_parent = identity.parents.contains(&part.name);
        let input = match part.field {
            Some(name) if !is_parent => bodies.create.field(name),
            _ => None,
        };
        props.push(Attribute::from_id_part(part, input));
    }

    // Add the remaining writable fields of the create and update requests.
    let siblings = Siblings::new(bodies.create.fields().iter().chain(bodies.update.fields()).map(|field| field.name));
    let update_only_fields = bodies.update.fields().iter().filter(|field| bodies.create.field(field.name).is_none());
    for field in bodies.create.fields().iter().chain(update_only_fields) {
        if field.schema.is("readOnly") || identity.part_in(field.name).is_some() {
            continue;
        }
        if let Some(reason) = omission_reason(field, bodies, excluded) {
            let text = format!("has no prop for the field `{}`, because {reason}", field.name);
            notes.push(Note::new(Topic::OmittedField, field.name, text));
            continue;
        }
        if field.schema.is_file() {
            return Err(format!("the required field `{}` is a file", field.name));
        }

        let mut prop = Attribute::new(identity.claim(&siblings.unambiguous(field.name)), field, bodies);
        if bodies.create.field(field.name).is_none() {
            prop.writes = Writes::UpdateOnly;
        } else if bodies.update.field(field.name).is_none_or(|field| field.schema.is("readOnly")) {
            prop.writes = Writes::CreateOnly;
        }

        // An API may accept an ID or name but return an object. Find the field that holds the sent value.
        prop.reference_field = prop.returned.as_ref().and_then(|returned| reference_field(&field.schema, returned));
        if bodies.is_readable && prop.returned.is_none() && !field.suggests_secret() {
            let text = format!(
                "cannot detect drift of `{}`, because the document shows no such field in responses",
                prop.name
            );
            notes.push(Note::new(Topic::NoDriftDetection, &prop.name, text));
        }
        props.push(prop);
    }
    Ok(props)
}

/// Returns a note for each optional query parameter of the create or the update that no prop stands for.
pub(super) fn omitted_query_parameters<'d>(
    document: &'d Document,
    operations: &Operations<'d>,
    props: &[Attribute<'d>],
) -> Vec<Note> {
    let mut seen: HashSet<_> = props.iter().map(|prop| prop.field.name).collect();
    let mut notes = Vec::new();

    // The parameters of a write that takes its inputs in the query are fields, which have their own notes.
    let writes = [Some(operations.create), operations.update].into_iter().flatten();
    for write in writes.filter(|write| write.encoding != Some(Encoding::Query)) {
        for parameter in write.query_inputs(document).filter(|parameter| seen.insert(parameter.name)) {
            let text = format!("has no prop for the optional query parameter `{}` of {write}", parameter.name);
            notes.push(Note::new(Topic::OmittedField, parameter.name, text));
        }
    }
    notes
}

fn omission_reason<'d>(field: &Field<'d>, bodies: &Bodies<'d>, excluded: &[String]) -> Option<&'static str> {
    let is_command =
        bodies.create.field(field.name).is_none() && bodies.returned(field).is_none() && !field.suggests_secret();

    if excluded.iter().any(|name| name == field.name) {
        Some("it is excluded")
    } else if field.name.is_empty() || field.name == "__proto__" {
        Some("`fields` cannot express its name")
    } else if field.is_required {
        None
    } else if field.schema.is_file() {
        Some("it is a file")
    } else if field.schema.is("deprecated") {
        Some("it is deprecated")
    } else if is_command {
        Some("only an update accepts it and no response shows it, so it may be a command such as a rename")
    } else {
        None
    }
}

/// Returns the field of `returned` that holds the sent value, if the API accepts an ID or name but returns an object.
fn reference_field<'d>(sent: &Schema<'d>, returned: &Schema<'d>) -> Option<&'d str> {
    let (sent, returned) = match (&sent.kind, &returned.kind) {
        (Kind::Array(sent), Kind::Array(returned)) => (&**sent, &**returned),
        _ => (sent, returned),
    };
    if !sent.is_scalar() {
        return None;
    }

    ["id", "name", "login", "slug", "key"]
        .into_iter()
        .filter_map(|name| returned.field(name))
        .find(|field| std::mem::discriminant(&field.schema.kind) == std::mem::discriminant(&sent.kind))
        .map(|field| field.name)
}

pub(super) fn outputs<'d>(
    identity: &mut Identity<'d>,
    bodies: &Bodies<'d>,
    props: &[Attribute<'d>],
    excluded: &[String],
    notes: &mut Vec<Note>,
) -> Vec<Attribute<'d>> {
    let mut outputs: Vec<_> = identity
        .parts
        .iter()
        .filter(|part| part.is_chosen_by_server)
        .map(|part| Attribute::from_id_part(part, None))
        .collect();

    let prop_fields: HashSet<_> = props.iter().map(|prop| prop.field.name).collect();
    let create_only_fields = bodies.created.fields().iter().filter(|field| bodies.object.field(field.name).is_none());
    for field in bodies.object.fields().iter().chain(create_only_fields) {
        let is_taken = identity.part_in(field.name).is_some() || prop_fields.contains(field.name);
        let is_excluded = excluded.iter().any(|name| name == field.name) || field.name.is_empty();
        if is_taken || is_excluded || field.schema.is("writeOnly") {
            continue;
        }
        if field.schema.is("deprecated") {
            let text = format!("has no output for the field `{}`, because it is deprecated", field.name);
            notes.push(Note::new(Topic::OmittedField, field.name, text));
            continue;
        }

        outputs.push(Attribute::new(identity.claim(field.name), field, bodies));
    }
    outputs
}

/// Marks free-form strings as secret if only the create response returns them, or if the resource is itself a
/// credential or a variable, such as `api_key` or `env_var`.
pub(super) fn mark_secrets<'d>(
    resource: &str,
    bodies: &Bodies<'d>,
    props: &mut [Attribute<'d>],
    outputs: &mut [Attribute<'d>],
) {
    let is_free_string = |attribute: &Attribute<'d>| {
        !attribute.is_id_part && is_free_string(attribute.field.name, &attribute.field.schema)
    };

    let is_variable = is_variable(resource);
    let is_secret_value = |attribute: &Attribute<'d>| {
        let is_described = describes_secret(attribute.field.name, attribute.description);
        is_free_string(attribute) && (is_described || (is_variable && attribute.field.is_value()))
    };

    let holds_credential = is_credential(resource);
    for prop in props {
        // Most inputs of a credential are its settings, which the API also returns.
        let is_content = is_content(prop.field.name);
        let is_hidden = bodies.is_readable && prop.returned.is_none();

        let is_suspicious = holds_credential && (is_content || is_hidden);
        prop.is_secret |= (is_suspicious && is_free_string(prop)) || is_secret_value(prop);
    }

    for output in outputs {
        // A server generates the `key` of a resource named `key`. Without a read, no output is returned twice.
        let is_generated_key = resource == "key" && output.field.name == "key";
        let is_returned_once = bodies.is_readable && output.returned.is_none();

        let is_suspicious = holds_credential || is_generated_key || is_returned_once;
        output.is_secret |= (is_suspicious && is_free_string(output)) || is_secret_value(output);
    }
}

/// Whether a field can hold the text of a credential.
pub(super) fn is_free_string(name: &str, schema: &Schema<'_>) -> bool {
    matches!(schema.kind, Kind::String) && !schema.text("format").starts_with("date") && !is_descriptive(name)
}

pub(super) fn is_content(name: &str) -> bool {
    CONTENT_WORDS.contains(&singular(&last_word(name)).as_str())
}

/// Whether a field only describes a credential, or is its public part.
fn is_descriptive(name: &str) -> bool {
    let last = last_word(name);
    DESCRIPTIVE_WORDS.contains(&last.as_str())
        || DESCRIPTIVE_NOUNS.contains(&singular(&last).as_str())
        || fold(name).contains("publickey")
}
