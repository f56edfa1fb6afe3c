//! Reads the operations of all versions into one format.

use std::collections::HashSet;

use serde_json::Value as Json;

use super::{FORM, JSON, MULTIPART, Operation, Parameter, is_json};
use crate::document::{Document, elements, entries};

const METHODS: [&str; 9] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS", "TRACE", "QUERY"];

pub(crate) fn read_operations(document: &Document) -> Vec<Operation<'_>> {
    let mut operations = Vec::new();

    for (path, item) in entries(&document.root()["paths"]).filter(|(path, _)| path.starts_with('/')) {
        let item = document.resolve(item);
        let standard = METHODS.into_iter().filter_map(|method| Some((method, item.get(method.to_lowercase())?)));
        let additional = entries(&item["additionalOperations"]).map(|(method, source)| (method.as_str(), source));

        for (method, source) in standard.chain(additional) {
            let source = document.resolve(source);
            let parameters = read_parameters(document, source, item);
            let (media_type, body) = read_body(document, source, &parameters);
            let (response_type, response) = read_response(document, source);
            let server = read_server(document, source, item);

            let mut operation = Operation {
                method,
                path,
                source,
                parameters,
                body,
                media_type,
                encoding: None,
                server,
                response,
                response_type,
            };
            operation.parameters.retain(|parameter| !is_api_key(document, parameter));
            operation.encoding = operation.find_encoding(document);
            operations.push(operation);
        }
    }
    operations
}

/// Whether a parameter only repeats a security scheme, whose credential the client sends.
fn is_api_key(document: &Document, parameter: &Parameter<'_>) -> bool {
    entries(document.security_schemes()).any(|(_, scheme)| {
        let scheme = document.resolve(scheme);
        scheme["type"] == "apiKey" && scheme["in"] == parameter.location && scheme["name"] == parameter.name
    })
}

/// Returns the server that an operation or its path item declares in place of the document's servers.
fn read_server<'d>(document: &Document, operation: &'d Json, item: &'d Json) -> Option<&'d str> {
    let urls = |owner: &'d Json| elements(&owner["servers"]).iter().filter_map(|server| server["url"].as_str());
    let owner = if urls(operation).next().is_some() { operation } else { item };

    let is_main = |url: &str| {
        let mut main_urls = elements(&document.root()["servers"]).iter().filter_map(|server| server["url"].as_str());
        main_urls.any(|main| main.trim_end_matches('/') == url.trim_end_matches('/'))
    };
    if urls(owner).any(is_main) { None } else { urls(owner).next() }
}

/// Reads the parameters of an operation and of its path item. The operation's parameters take precedence.
fn read_parameters<'d>(document: &'d Document, operation: &'d Json, item: &'d Json) -> Vec<Parameter<'d>> {
    let mut parameters: Vec<Parameter<'d>> = Vec::new();
    let mut seen = HashSet::new();

    for source in elements(&operation["parameters"]).iter().chain(elements(&item["parameters"])) {
        let source = document.resolve(source);
        let text = |field: &str| source[field].as_str().unwrap_or_default();
        if !seen.insert((text("name"), text("in"))) {
            continue;
        }

        parameters.push(Parameter {
            source,
            name: text("name"),
            location: text("in"),
            is_required: source["required"] == true,
            description: text("description"),
            // Swagger 2.0 puts the type on the parameter itself.
            schema: source.get("schema").map_or(source, |schema| document.resolve(schema)),
        });
    }
    parameters
}

fn read_body<'d>(document: &'d Document, operation: &'d Json, parameters: &[Parameter<'d>]) -> (&'d str, &'d Json) {
    // Swagger 2.0 declares the body, or each field of a form, as a parameter.
    let consumes = operation.get("consumes").unwrap_or(&document.root()["consumes"]);
    let consumes = || elements(consumes).iter().filter_map(Json::as_str);
    if let Some(body) = parameters.iter().find(|parameter| parameter.location == "body") {
        return (preferred_body_type(consumes()), body.schema);
    }
    if parameters.iter().any(|parameter| parameter.location == "formData") {
        let is_multipart = consumes().any(|name| name == MULTIPART) && !consumes().any(|name| name == FORM);
        return (if is_multipart { MULTIPART } else { FORM }, &Json::Null);
    }

    // OpenAPI 3 declares the body in `requestBody`, with one schema for each media type.
    let content = &document.resolve(&operation["requestBody"])["content"];
    let media_type = preferred_body_type(entries(content).map(|(name, _)| name.as_str()));
    let schema = &document.resolve(&content[media_type])["schema"];

    if media_type.contains('*') { (JSON, schema) } else { (media_type, schema) }
}

fn preferred_body_type<'d>(types: impl Iterator<Item = &'d str>) -> &'d str {
    let rank = |name: &&str| (*name != JSON, !is_json(name), !name.starts_with(FORM), !name.starts_with(MULTIPART));
    types.min_by_key(rank).unwrap_or(JSON)
}

/// Returns the media type and the schema of the successful response.
fn read_response<'d>(document: &'d Document, operation: &'d Json) -> (&'d str, &'d Json) {
    let responses = &operation["responses"];
    let mut successes: Vec<_> =
        entries(responses).filter(|(status, _)| status.starts_with('2')).map(|(_, response)| response).collect();
    if successes.is_empty() {
        successes.push(&responses["default"]);
    }

    for response in successes {
        let response = document.resolve(response);
        let content = &response["content"];
        let types = entries(content).map(|(name, _)| name.as_str());

        // Swagger 2.0 declares the types for the operation or the document.
        let produces = operation.get("produces").unwrap_or(&document.root()["produces"]);
        let media_type = preferred_media_type(types.chain(elements(produces).iter().filter_map(Json::as_str)));

        let schema = response.get("schema").unwrap_or(&document.resolve(&content[media_type])["schema"]);
        if !schema.is_null() {
            return (media_type, schema);
        }
    }

    (JSON, &Json::Null)
}

fn preferred_media_type<'d>(types: impl Iterator<Item = &'d str>) -> &'d str {
    // Prefer `application/json`, then any other type that accepts JSON.
    types.min_by_key(|name| (*name != JSON, !is_json(name))).unwrap_or(JSON)
}
