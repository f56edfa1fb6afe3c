//! Error messages for JSON Schema violations.

use jsonschema::ValidationError;
use jsonschema::error::{TypeKind, ValidationErrorKind as Kind};
use serde_json::Value as Json;

use crate::package::rules::resolve_ref;

/// Describes a violation, as text that follows the property name. `schema` is the root document. The field names of a
/// `sensitive` value are omitted.
pub(super) fn describe_violation(error: &ValidationError<'_>, schema: &Json, sensitive: bool) -> String {
    match error.kind() {
        Kind::MinLength { limit } => format!("must have at least {}", pluralize(*limit, "character")),
        Kind::MaxLength { limit } => format!("must have at most {}", pluralize(*limit, "character")),
        Kind::Pattern { pattern } => format!("must match the pattern `{pattern}`"),
        Kind::Format { format } => format!("must be {}", describe_format(format)),
        Kind::Minimum { limit } => format!("must be at least {limit}"),
        Kind::Maximum { limit } => format!("must be at most {limit}"),
        Kind::ExclusiveMinimum { limit } => format!("must be greater than {limit}"),
        Kind::ExclusiveMaximum { limit } => format!("must be less than {limit}"),
        Kind::MultipleOf { multiple_of } => format!("must be a multiple of {multiple_of}"),
        Kind::MinItems { limit } => format!("must have at least {}", pluralize(*limit, "element")),
        Kind::MaxItems { limit } => format!("must have at most {}", pluralize(*limit, "element")),
        Kind::AdditionalItems { limit } => format!("must have at most {}", pluralize(*limit as u64, "element")),
        Kind::UnevaluatedItems { .. } => "has too many elements".to_owned(),
        Kind::UniqueItems => "must not contain duplicate elements".to_owned(),
        Kind::Contains => "does not contain a required element".to_owned(),
        Kind::MinContains { limit } => format!("must have at least {}", pluralize(*limit, "matching element")),
        Kind::MaxContains { limit } => format!("must have at most {}", pluralize(*limit, "matching element")),
        Kind::MinProperties { limit } => format!("must have at least {}", format_entry_count(*limit)),
        Kind::MaxProperties { limit } => format!("must have at most {}", format_entry_count(*limit)),
        Kind::AdditionalProperties { unexpected } | Kind::UnevaluatedProperties { unexpected } => {
            describe_unexpected_fields(unexpected, sensitive)
        }
        Kind::PropertyNames { error } => {
            format!("has an invalid key: the key {}", describe_violation(error, schema, sensitive))
        }
        Kind::Required { property } => {
            format!("is missing the required field `{}`", property.as_str().unwrap_or_default())
        }
        Kind::Type { kind } => format!("must be {}", describe_types(kind)),
        Kind::Constant { expected_value } => format!("must be {expected_value}"),
        Kind::Enum { options } => format!("must be {}", describe_options(options)),
        Kind::AnyOf { .. } | Kind::OneOfNotValid { .. } => describe_alternatives(error, schema),
        Kind::OneOfMultipleValid { .. } => "must match exactly one `oneOf` schema, but matches several".to_owned(),
        Kind::Not { .. } => "must not match the schema in `not`".to_owned(),
        Kind::FalseSchema => "must not be set".to_owned(),
        Kind::ContentEncoding { content_encoding } => format!("must be encoded as {content_encoding}"),
        Kind::ContentMediaType { content_media_type } => format!("must have the media type {content_media_type}"),
        Kind::FromUtf8 { .. } => "must decode to valid UTF-8".to_owned(),
        Kind::Custom { message, .. } => format!("is invalid: {message}"),
        Kind::BacktrackLimitExceeded { .. } => "could not be validated: the pattern is too complex".to_owned(),
        Kind::Referencing(_) => "could not be validated: the schema has an unresolved reference".to_owned(),
    }
}

/// Describes an error in the schema itself.
pub(super) fn describe_schema_error(error: &ValidationError<'_>) -> String {
    const TYPES: &str = "string, number, integer, boolean, array, object or null";
    match error.instance_path().as_str() {
        "" => error.masked().to_string(),
        path if path.ends_with("/type") => format!("unknown type {} at {path}; expected {TYPES}", error.instance()),
        path => format!("{} at {path}", error.masked()),
    }
}

fn pluralize(limit: u64, noun: &str) -> String {
    if limit == 1 { format!("1 {noun}") } else { format!("{limit} {noun}s") }
}

fn format_entry_count(limit: u64) -> String {
    if limit == 1 { "1 entry".to_owned() } else { format!("{limit} entries") }
}

fn describe_unexpected_fields(names: &[String], sensitive: bool) -> String {
    if sensitive {
        return "contains an unsupported field".to_owned();
    }
    let names: Vec<String> = names.iter().map(|name| format!("`{name}`")).collect();
    format!("contains unsupported fields: {}", names.join(", "))
}

fn describe_format(format: &str) -> String {
    let description = match format {
        "email" | "idn-email" => "an email address",
        "uri" | "iri" => "an absolute URL, such as https://example.com",
        "uri-reference" | "iri-reference" => "a URL or relative reference",
        "date-time" => "a timestamp, such as 2025-01-31T12:00:00Z",
        "date" => "a date, such as 2025-01-31",
        "time" => "a time with time zone, such as 12:00:00Z",
        "duration" => "a duration, such as PT1H",
        "uuid" => "a UUID",
        "ipv4" => "an IPv4 address",
        "ipv6" => "an IPv6 address",
        "hostname" | "idn-hostname" => "a host name",
        "regex" => "a regular expression",
        "json-pointer" => "a JSON pointer",
        other => return format!("in {other:?} format"),
    };
    description.to_owned()
}

fn describe_types(kind: &TypeKind) -> String {
    let names: Vec<String> = match kind {
        TypeKind::Single(ty) => vec![ty.to_string()],
        TypeKind::Multiple(set) => set.iter().map(|ty| ty.to_string()).collect(),
    };
    join_with_or(names.iter().map(|name| describe_type(name).to_owned()).collect())
}

fn describe_type(name: &str) -> &'static str {
    match name {
        "string" => "a string",
        "boolean" => "true or false",
        "integer" => "an integer",
        "number" => "a number",
        "array" => "a list",
        "object" => "an object",
        _ => "null",
    }
}

fn describe_options(options: &Json) -> String {
    let options = options.as_array().into_iter().flatten().map(Json::to_string).collect();
    join_with_or(options)
}

/// Lists the allowed alternatives, if their schemas can be resolved.
fn describe_alternatives(error: &ValidationError<'_>, schema: &Json) -> String {
    let branches = schema.pointer(error.schema_path().as_str()).and_then(Json::as_array);
    let messages: Vec<String> = branches.into_iter().flatten().map(|branch| describe_schema(branch, schema)).collect();

    if messages.is_empty() || messages.iter().any(String::is_empty) {
        return "does not match any of the allowed schemas".to_owned();
    }
    format!("must be {}", join_with_or(messages))
}

/// Returns a short description of a schema, or an empty string if it is too complex.
fn describe_schema(branch: &Json, schema: &Json) -> String {
    // Follow at most one reference, so that a cycle cannot cause infinite recursion.
    if branch["$ref"].is_string() {
        return match resolve_ref(schema, &branch["$ref"]) {
            Some(target) if target.get("$ref").is_none() => describe_schema(target, schema),
            _ => String::new(),
        };
    }

    if let Some(value) = branch.get("const") {
        return value.to_string();
    }
    if let Some(options) = branch.get("enum") {
        return describe_options(options);
    }

    let Some(name) = branch.get("type").and_then(Json::as_str) else { return String::new() };
    if name == "object"
        && let Some(Json::Object(fields)) = branch.get("properties")
        && !fields.is_empty()
    {
        let descriptions = fields.iter().map(|(name, field)| match field.get("const") {
            Some(value) => format!("`{name}` {value}"),
            None => format!("`{name}`"),
        });
        return format!("an object with {}", descriptions.collect::<Vec<_>>().join(", "));
    }

    describe_type(name).to_owned()
}

fn join_with_or(mut parts: Vec<String>) -> String {
    let Some(last) = parts.pop() else { return "nothing".to_owned() };
    if parts.is_empty() {
        return last;
    }
    format!("{} or {last}", parts.join(", "))
}
