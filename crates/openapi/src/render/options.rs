//! Writes the options that describe a resource's requests and fields.

use serde_json::json;

use super::{block, entry, literal, object};
use crate::names::is_implied;
use crate::operation::Encoding;
use crate::resource::{Attribute, Reading, Request, Resource, Writes};
use crate::schema::Kind;

const REPLACE_COMMENT: &str = "// An update cannot change these, so editing one replaces the object.\n";

/// Renders the options for all requests of a resource.
pub(super) fn request_options(resource: &Resource<'_>) -> Vec<String> {
    let mut options = read_options(resource, /* is_listed */ true);
    options.extend(write_options(resource));
    options
}

/// The collection that the library derives from a path.
fn default_collection(path: &str) -> String {
    let parent = path.trim_end_matches('/').rsplit_once('/').map_or("", |(parent, _)| parent);
    if path.ends_with('/') { format!("{parent}/") } else { parent.to_owned() }
}

fn collection(resource: &Resource<'_>) -> String {
    if resource.operations.is_created_in_place() {
        default_collection(&resource.path())
    } else {
        resource.create.path.clone()
    }
}

/// Renders the options for reading the object and, if `is_listed` is set, for listing its collection.
pub(super) fn read_options(resource: &Resource<'_>, is_listed: bool) -> Vec<String> {
    let path = resource.path();
    let collection = collection(resource);
    let mut options = vec![entry("path", &literal(path.as_str()))];

    if is_listed && collection != default_collection(&path) {
        options.push(entry("collection", &literal(collection.as_str())));
    }
    if let Some(wrapper) = resource.wrapper {
        options.push(entry("unwrap", &literal(wrapper)));
    }

    match (resource.reading, &resource.read) {
        (Reading::Object, Some(read)) => push_step(&mut options, "read", read, "GET", &path, Vec::new()),
        (Reading::Collection, _) => options.push(entry("read", &literal("collection"))),
        (Reading::Existence, _) => options.push(entry("read", &literal("exists"))),
        _ => options.push(entry("read", "false")),
    }

    if is_listed {
        match &resource.list {
            Some(list) => push_step(&mut options, "list", list, "GET", &collection, Vec::new()),
            None => options.push(entry("list", "false")),
        }
        if let Some(paging) = &resource.paging {
            options.push(entry("paging", &literal(paging.clone())));
        }
    }
    options
}

fn write_options(resource: &Resource<'_>) -> Vec<String> {
    let path = resource.path();
    // By default, a PUT creates the object at its own path, and other methods use the collection.
    let create_path = if resource.create.method == "PUT" { path.clone() } else { collection(resource) };

    let mut options = Vec::new();
    let mut details = format_details(resource, &resource.create);
    if resource.operations.is_membership() {
        details.push(entry("body", "false"));
    }
    push_step(&mut options, "create", &resource.create, "POST", &create_path, details);

    if let Some(update) = &resource.update {
        let mut flags = format_details(resource, update);

        flags.extend(resource.merges().map(|merges| entry("merge", &literal(merges))));
        if resource.has_complete_post() {
            flags.push(entry("partial", "true"));
        }
        if update.headers.get("content-type").is_some_and(|name| name == "application/merge-patch+json") {
            flags.push(entry("mergePatch", "true"));
        }
        push_step(&mut options, "update", update, "PATCH", &path, flags);

        options.extend(resource.omits_unchanged().map(|omits| entry("omitUnchanged", &literal(omits))));
    } else {
        options.push(entry("update", "false"));
    }

    if let Some(delete) = &resource.delete {
        // By default, a delete has no body.
        let mut details = Vec::from_iter(encoding_option(delete));
        if resource.operations.is_named_by_body && body_function(delete).is_none() {
            details.push(entry("body", "({ body }) => body"));
        }
        push_step(&mut options, "delete", delete, "DELETE", &path, details);
    } else {
        options.push(format!("// A destroy only forgets the object.\n{}", entry("delete", "false")));
    }

    if resource.always_exists() && !resource.identity.parents.is_empty() {
        options.push(format!("// The object exists as long as its parent does.\n{}", entry("overwrite", "true")));
    } else if resource.is_deletable_singleton() {
        let comment = "// A create refuses an existing object, which a destroy would delete.";
        options.push(format!("{comment}\n{}", entry("overwrite", "false")));
    }
    options
}

/// The details of a write whose request or response has an unusual format.
fn format_details(resource: &Resource<'_>, request: &Request<'_>) -> Vec<String> {
    let mut details = Vec::from_iter(encoding_option(request));
    if request.wrappers.response != resource.wrapper {
        let wrapper = request.wrappers.response.map_or(json!(false), |name| json!(name));
        details.push(entry("unwrap", &literal(wrapper)));
    }
    details
}

fn encoding_option(request: &Request<'_>) -> Option<String> {
    let name = match request.encoding? {
        Encoding::Json => return None,
        Encoding::Form => "form",
        Encoding::FormBrackets => "form-brackets",
        Encoding::Multipart => "multipart",
        Encoding::Query => "query",
    };
    Some(entry("encoding", &literal(name)))
}

/// Renders the options that say which request can change each prop.
pub(super) fn change_options(resource: &Resource<'_>) -> Vec<String> {
    if resource.update.is_none() {
        return vec![entry("replaceOnChange", &literal("all"))];
    }

    // ID props are listed, because a normalized name would otherwise replace the object. Parent IDs are exempt,
    // because children must still follow a parent that is replaced.
    let mut create_only: Vec<_> = resource
        .props
        .iter()
        .filter(|prop| prop.is_id_part && !resource.identity.parents.contains(&prop.name))
        .map(|prop| prop.name.as_str())
        .collect();
    let mut update_only = Vec::new();
    for prop in &resource.props {
        match prop.writes {
            Writes::CreateOnly => create_only.push(prop.name.as_str()),
            Writes::UpdateOnly => update_only.push(prop.name.as_str()),
            Writes::Both => {}
        }
    }

    let mut options = Vec::new();
    if !create_only.is_empty() {
        options.push(REPLACE_COMMENT.to_owned() + &entry("replaceOnChange", &literal(create_only)));
    }
    if !update_only.is_empty() {
        options.push(entry("updateOnly", &literal(update_only)));
    }
    options
}

/// Appends the shortest option that describes `request`, unless the library sends that request by default.
fn push_step(
    options: &mut Vec<String>,
    name: &str,
    request: &Request<'_>,
    default_method: &str,
    default_path: &str,
    mut details: Vec<String>,
) {
    if !request.headers.is_empty() {
        details.push(entry("headers", &literal(request.headers.clone())));
    }
    if let Some(function) = body_function(request) {
        details.push(entry("body", &function));
    }

    // Use the string shorthand if only the method or the path differs from the default.
    if details.is_empty() {
        if request.path != default_path {
            let endpoint = format!("{} {}", request.method, request.path);
            options.push(entry(name, &literal(endpoint)));
        } else if request.method != default_method {
            options.push(entry(name, &literal(request.method)));
        }
        return;
    }

    let mut fields = Vec::new();
    if request.method != default_method {
        fields.push(entry("method", &literal(request.method)));
    }
    if request.path != default_path {
        fields.push(entry("path", &literal(request.path.as_str())));
    }
    fields.extend(details);

    options.push(entry(name, &object(fields)));
}

fn body_function(request: &Request<'_>) -> Option<String> {
    if request.repeated.is_empty() {
        let body = object([entry(request.wrappers.request?, "body")]);
        return Some(format!("({{ body }}) => ({body})"));
    }

    let mut fields = vec!["...body".to_owned()];
    for part in &request.repeated {
        let value = match part.field.schema.kind {
            Kind::Integer | Kind::Number => format!("BigInt(parameters.{})", part.placeholder),
            _ => format!("parameters.{}", part.placeholder),
        };
        fields.push(entry(part.field.name, &value));
    }

    let mut body = object(fields);
    if let Some(wrapper) = request.wrappers.request {
        body = object([entry(wrapper, &body)]);
    }
    Some(format!("({{ body, parameters }}) => ({body})"))
}

/// Renders the `fields` option, which maps script names to API fields. Returns `None` if no attribute needs a mapping.
pub(super) fn field_mappings<'a, 'd: 'a>(
    resource: &Resource<'_>,
    attributes: impl Iterator<Item = &'a Attribute<'d>>,
    is_snake_case: bool,
) -> Option<String> {
    let mut entries = Vec::new();
    for attribute in attributes {
        if !resource.identity.parents.contains(&attribute.name)
            && let Some(mapping) = field_mapping(resource, attribute, is_snake_case)
        {
            entries.push(entry(&attribute.name, &mapping));
        }
    }

    if entries.is_empty() {
        return None;
    }
    Some(entry("fields", &block(entries)))
}

fn field_mapping(resource: &Resource<'_>, attribute: &Attribute<'_>, is_snake_case: bool) -> Option<String> {
    let api_name = attribute.field.name;
    let mut mapping = Vec::new();

    if api_name.is_empty() {
        // The value is only sent in the path, but the items of a list may have it under the parameter's name.
        let parameter = resource.identity.parts.last()?.parameter;
        if !is_implied(&attribute.name, parameter, is_snake_case) {
            mapping.push(entry("read", &literal(parameter)));
        }
        mapping.push(entry("write", "false"));
        return Some(object(mapping));
    }

    // Dots in a plain name select a nested field, so a name that contains one needs the array notation.
    let is_nested = resource.identity.part_in(api_name).is_some_and(|part| part.is_nested);
    if api_name.contains('.') && !is_nested {
        mapping.push(entry("name", &literal(json!([api_name]))));
        mapping.extend(conversions(attribute));
        return Some(object(mapping));
    }

    let name = (!is_implied(&attribute.name, api_name, is_snake_case)).then(|| literal(api_name));
    let conversions = conversions(attribute);
    if conversions.is_empty() {
        return name;
    }

    mapping.extend(name.map(|name| entry("name", &name)));
    mapping.extend(conversions);
    Some(object(mapping))
}

/// The functions that convert a value between the script and the API.
fn conversions(attribute: &Attribute<'_>) -> Vec<String> {
    let mut functions = Vec::new();
    if let Some(separator) = attribute.field.schema.separator {
        functions.push(entry("encode", &format!("(items) => items.join({})", literal(separator))));
    }

    // The API returns objects in place of the values that were sent, so extract the value from each object.
    if let Some(field) = attribute.reference_field {
        let decode = match attribute.field.schema.kind {
            Kind::Array(_) => format!("(items) => items.map((item: {{ {field}: unknown }}) => item.{field})"),
            _ => format!("(object) => object.{field}"),
        };
        functions.push(entry("decode", &decode));
    }
    functions
}
