//! The operations of a document, in the same format for all versions.

mod path;
mod read;
mod style;

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value as Json;

pub(crate) use self::path::{literal_segments, parent_key, path_key, placeholders, with_placeholders};
pub(crate) use self::read::read_operations;
use crate::document::{Document, elements, entries};
use crate::names::words;
use crate::schema::Schema;

pub(crate) const JSON: &str = "application/json";
const FORM: &str = "application/x-www-form-urlencoded";
const MULTIPART: &str = "multipart/form-data";
/// How many optional query parameters show that a write without a body takes its inputs there.
const MIN_QUERY_INPUTS: usize = 3;
const QUERY_ESCAPES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

pub(crate) struct Operation<'d> {
    pub method: &'d str,
    pub path: &'d str,
    /// The operation object.
    pub source: &'d Json,
    pub parameters: Vec<Parameter<'d>>,
    /// The schema of the request body, or null.
    pub body: &'d Json,
    pub media_type: &'d str,
    /// How a script sends the inputs, or `None` if it cannot.
    pub encoding: Option<Encoding>,
    /// The URL of the operation's own server, if that is not one of the document's.
    pub server: Option<&'d str>,
    /// The schema of the successful response, or null.
    pub response: &'d Json,
    /// The media type of that response.
    pub response_type: &'d str,
}

/// The format of a request's inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Encoding {
    Json,
    Form,
    /// A form with nested names, as in `a[b]=1`.
    FormBrackets,
    Multipart,
    Query,
}

pub(crate) struct Parameter<'d> {
    /// The parameter object.
    pub source: &'d Json,
    pub name: &'d str,
    /// The value of `in`.
    pub location: &'d str,
    pub is_required: bool,
    pub description: &'d str,
    pub schema: &'d Json,
}

fn is_json(media_type: &str) -> bool {
    media_type.contains("json") || media_type.contains('*')
}

impl<'d> Operation<'d> {
    fn find_encoding(&self, document: &'d Document) -> Option<Encoding> {
        if self.media_type.starts_with(MULTIPART) {
            return Some(Encoding::Multipart);
        }
        if self.media_type.starts_with(FORM) {
            let has_brackets = entries(self.field_encodings(document)).any(|(_, field)| field["style"] == "deepObject");
            return Some(if has_brackets { Encoding::FormBrackets } else { Encoding::Form });
        }

        if self.body.is_null() && self.takes_query_inputs(document) {
            return Some(Encoding::Query);
        }
        is_json(self.media_type).then_some(Encoding::Json)
    }

    fn takes_query_inputs(&self, document: &Document) -> bool {
        let has_required_input = self.query_inputs(document).any(|parameter| parameter.is_required);
        let has_many_inputs = self.query_inputs(document).count() >= MIN_QUERY_INPUTS;

        matches!(self.method, "POST" | "PUT" | "PATCH") && (has_required_input || has_many_inputs)
    }

    /// The query parameters, except for the required ones that have a fixed value.
    pub(crate) fn query_inputs<'o>(&'o self, document: &'o Document) -> impl Iterator<Item = &'o Parameter<'d>> {
        self.parameters.iter().filter(move |parameter| {
            let is_fixed = parameter.is_required && parameter.fixed_value(document).is_some();
            parameter.location == "query" && !is_fixed
        })
    }

    fn form_fields(&self) -> impl Iterator<Item = &Parameter<'d>> {
        self.parameters.iter().filter(|parameter| parameter.location == "formData")
    }

    /// Whether the request takes a body or its equivalent in the query.
    pub(crate) fn has_inputs(&self) -> bool {
        let has_form = self.encoding.is_some() && self.form_fields().next().is_some();
        !self.body.is_null() || has_form || self.encoding == Some(Encoding::Query)
    }

    /// The schema of the request's inputs.
    pub(crate) fn inputs(&self, document: &'d Document) -> Schema<'d> {
        match self.encoding {
            Some(Encoding::Query) => Schema::of_parameters(document, self.query_inputs(document)),
            _ if self.body.is_null() && self.has_inputs() => Schema::of_parameters(document, self.form_fields()),
            Some(Encoding::Json) | None => Schema::read(document, self.body),
            Some(_) => {
                let encodings = self.field_encodings(document);
                Schema::read(document, self.body).with_separators(|name| style::separator(encodings.get(name)?))
            }
        }
    }

    /// Whether the document states that the operation can create an object.
    pub(crate) fn may_create(&self) -> bool {
        self.has_verb(&["add", "assign", "create", "grant", "register", "set", "upsert"]) || self.returns_created()
    }

    /// Whether the document states that the operation can change an existing object.
    pub(crate) fn may_update(&self) -> bool {
        self.has_verb(&["replace", "set", "update", "upsert"])
    }

    /// Whether the document states that the operation always creates an object.
    pub(crate) fn only_creates(&self) -> bool {
        self.returns_created() && !self.has_response("200") && !self.has_response("204") && !self.may_update()
    }

    /// Whether the document calls the operation an update, and nowhere suggests that it can create an object.
    pub(crate) fn only_updates(&self) -> bool {
        let description = words(self.source["description"].as_str().unwrap_or_default());
        let mentions_create =
            description.iter().any(|word| matches!(word.as_str(), "add" | "adds" | "create" | "creates" | "created"));

        self.has_verb(&["edit", "modify", "update"]) && !self.may_create() && !mentions_create
    }

    fn has_verb(&self, verbs: &[&str]) -> bool {
        let text = |field: &str| self.source[field].as_str().unwrap_or_default();
        let mut words = ["operationId", "summary"].into_iter().flat_map(|field| words(text(field)));

        words.any(|word| verbs.contains(&word.strip_suffix('s').unwrap_or(&word)))
    }

    pub(crate) fn returns_created(&self) -> bool {
        self.has_response("201")
    }

    fn has_response(&self, status: &str) -> bool {
        self.source["responses"].get(status).is_some()
    }

    /// Whether a successful response is documented to have a `Location` header.
    pub(crate) fn returns_location(&self, document: &Document) -> bool {
        let headers = &document.resolve(&self.source["responses"]["201"])["headers"];
        entries(headers).any(|(name, _)| name.eq_ignore_ascii_case("location"))
    }

    /// Whether the operation is a GET that needs no parameters.
    pub(crate) fn is_plain_get(&self) -> bool {
        self.method == "GET"
            && !self.path.contains('{')
            && !self.parameters.iter().any(|parameter| parameter.is_required)
    }

    pub(crate) fn is_deprecated(&self) -> bool {
        self.source["deprecated"] == true
    }

    /// Whether the document states that a success has no body.
    pub(crate) fn returns_nothing(&self) -> bool {
        self.response.is_null() && self.has_response("204") && !self.has_response("200")
    }

    pub(crate) fn parameter(&self, location: &str, name: &str) -> Option<&Parameter<'d>> {
        self.parameters.iter().find(|parameter| parameter.location == location && parameter.name == name)
    }

    /// Returns the query string with the operation's required parameters.
    ///
    /// Fails if a script cannot send the request, for example because a required parameter has no fixed value.
    pub(crate) fn fixed_query(&self, document: &Document) -> Result<String, String> {
        if self.method != "GET" && self.encoding.is_none() {
            return Err(format!("{self} takes {}, not JSON", self.media_type));
        }
        if self.path.contains(['#', '?']) {
            return Err(format!("the path of {self} has a query or a fragment"));
        }

        let mut query = String::new();
        for parameter in &self.parameters {
            if !parameter.is_required || !matches!(parameter.location, "query" | "querystring") {
                continue;
            }
            let Some(values) = parameter.fixed_values(document) else {
                if self.encoding == Some(Encoding::Query) {
                    continue;
                }
                return Err(format!("{self} requires the query parameter `{}`", parameter.name));
            };

            for value in values {
                query.push(if query.is_empty() { '?' } else { '&' });
                query.extend(utf8_percent_encode(parameter.name, QUERY_ESCAPES));
                query.push('=');
                query.extend(utf8_percent_encode(&value, QUERY_ESCAPES));
            }
        }

        Ok(query)
    }
}

impl Parameter<'_> {
    /// Returns the parameter's only allowed value or its default, if it has either.
    pub(crate) fn fixed_value(&self, document: &Document) -> Option<String> {
        Some(self.fixed_values(document)?.join(","))
    }

    /// Like [`fixed_value`](Self::fixed_value), with one string for each occurrence of the parameter in a query.
    fn fixed_values(&self, document: &Document) -> Option<Vec<String>> {
        let value = match elements(&self.schema["enum"]) {
            [only] => only,
            _ if self.name == "api-version" => self.schema.get("default").or(document.root()["info"].get("version"))?,
            _ => self.schema.get("const").or(self.schema.get("default"))?,
        };

        let Json::Array(items) = value else { return Some(vec![to_text(value)]) };
        let items: Vec<_> = items.iter().map(to_text).collect();
        Some(self.separator().map_or(items.clone(), |separator| vec![items.join(separator)]))
    }
}

fn to_text(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

impl fmt::Display for Operation<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.method, self.path)
    }
}
