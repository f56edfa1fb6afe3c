//! An operation as a script sends it.

use serde_json::{Map, Value as Json};

use super::Identity;
use super::bodies::Wrappers;
use crate::Document;
use crate::discovery::Operations;
use crate::names::is_credential;
use crate::note::{Note, Topic};
use crate::operation::{Encoding, JSON, Operation, placeholders, with_placeholders};
use crate::schema::{Field, Schema};

pub(crate) struct Request<'d> {
    pub method: &'d str,
    /// The path with the script's placeholders and the required query.
    pub path: String,
    pub headers: Map<String, Json>,
    /// The format of the inputs, or `None` if the request has none.
    pub encoding: Option<Encoding>,
    pub wrappers: Wrappers<'d>,
    /// The parts of the ID that the body must repeat.
    pub repeated: Vec<RepeatedPart<'d>>,
}

pub(crate) struct RepeatedPart<'d> {
    pub field: Field<'d>,
    pub placeholder: String,
}

impl<'d> Request<'d> {
    /// Builds the request for an operation. `names` are the script's names for the path parameters.
    pub(super) fn new(
        document: &Document,
        operation: &Operation<'d>,
        names: &[String],
        notes: &mut Vec<Note>,
    ) -> Result<Self, String> {
        if let Some(extra) = placeholders(operation.path).get(names.len()) {
            return Err(format!("the parameter `{extra}` of {operation} is not part of the object's ID"));
        }
        let path = with_placeholders(operation.path, names) + &operation.fixed_query(document)?;

        // The library sets the content type of plain JSON and of forms, and a request cannot send a wildcard.
        let mut headers = Map::new();
        let is_form = operation.encoding.is_some_and(|encoding| encoding != Encoding::Json);
        let is_implied = is_form || operation.media_type.starts_with(JSON) || operation.media_type.contains('*');
        if !operation.body.is_null() && !is_implied {
            headers.insert("content-type".to_owned(), operation.media_type.into());
        }

        // Send required headers that have a fixed value. Leave credentials and other headers to the author.
        for header in &operation.parameters {
            if !header.is_required || !matches!(header.location, "header" | "cookie") {
                continue;
            }

            if header.location == "header"
                && let Some(value) = header.fixed_value(document)
                && !is_credential(header.name)
            {
                headers.insert(header.name.to_lowercase(), value.into());
                continue;
            }

            let text = format!("needs the {} `{}`; add it to `headers` in _api.ts", header.location, header.name);
            let note = Note::new(Topic::MissingHeader, header.name, text);
            if !notes.contains(&note) {
                notes.push(note);
            }
        }

        let wrappers = Wrappers::default();
        Ok(Self { method: operation.method, path, headers, encoding: None, wrappers, repeated: Vec::new() })
    }

    /// Whether the request for an operation is a GET of `path`, without a query or headers of its own.
    pub(super) fn is_bare_get(document: &Document, operation: &Operation<'d>, path: &str) -> bool {
        let names: Vec<_> = placeholders(path).into_iter().map(str::to_owned).collect();
        let request = Self::new(document, operation, &names, &mut Vec::new());

        request.is_ok_and(|request| request.method == "GET" && request.path == path && request.headers.is_empty())
    }

    /// Records the format of the inputs, and the ID parts that they must repeat.
    ///
    /// The library omits path parameters from the body, but an API can require them in both places.
    pub(super) fn with_body(
        mut self,
        operation: &Operation<'d>,
        body: &Schema<'d>,
        wrappers: Wrappers<'d>,
        identity: &Identity<'d>,
    ) -> Self {
        self.encoding = operation.encoding.filter(|_| operation.has_inputs());
        self.wrappers = wrappers;

        for field in body.fields().iter().filter(|field| field.is_required && !field.schema.is("readOnly")) {
            if let Some(part) = identity.part_in(field.name)
                && placeholders(&self.path).contains(&part.name.as_str())
            {
                self.repeated.push(RepeatedPart { field: field.clone(), placeholder: part.name.clone() });
            }
        }
        self
    }
}

/// Returns a note for each input that the script omits from a request, or sends in another style than declared.
pub(super) fn note_incomplete_requests<'d>(document: &'d Document, operations: &Operations<'d>) -> Vec<Note> {
    let writes = [Some(operations.create), operations.update].into_iter().flatten();
    let mut notes: Vec<_> = writes.flat_map(|write| write.note_unsupported_styles(document)).collect();

    if let Some(delete) = operations.delete.filter(|_| !operations.is_named_by_body) {
        let is_required = document.resolve(&delete.source["requestBody"])["required"] == true
            || delete.parameters.iter().any(|it| it.is_required && matches!(it.location, "body" | "formData"));

        if is_required {
            let text = format!("sends no body, although {delete} requires one; add `body` to the step `delete`");
            notes.push(Note::new(Topic::IncompleteRequest, "delete", text));
        }
    }
    notes
}
