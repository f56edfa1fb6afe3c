//! How a query or a form serializes lists and objects.

use serde_json::Value as Json;

use super::{Encoding, Operation, Parameter};
use crate::Document;
use crate::note::{Note, Topic};
use crate::schema::{Field, Kind};

/// Returns the separator with which an OpenAPI 3 parameter or encoding object joins the items of a list. Without one,
/// the name is repeated.
pub(super) fn separator(source: &Json) -> Option<&'static str> {
    let style = source["style"].as_str().unwrap_or("form");
    if source["explode"].as_bool().unwrap_or(style == "form") {
        return None;
    }

    match style {
        "form" => Some(","),
        "spaceDelimited" => Some(" "),
        "pipeDelimited" => Some("|"),
        _ => None,
    }
}

impl Parameter<'_> {
    /// Returns the separator with which the parameter joins the items of a list.
    pub(crate) fn separator(&self) -> Option<&'static str> {
        // Only OpenAPI 3 gives a parameter a `schema` or a `content`.
        if self.source.get("schema").or(self.source.get("content")).is_some() {
            return separator(self.source);
        }

        match self.source["collectionFormat"].as_str() {
            Some("multi") => None,
            Some("ssv") => Some(" "),
            Some("tsv") => Some("\t"),
            Some("pipes") => Some("|"),
            _ => Some(","),
        }
    }
}

impl<'d> Operation<'d> {
    /// The encoding objects of a form's fields, by name.
    pub(super) fn field_encodings(&self, document: &'d Document) -> &'d Json {
        &document.resolve(&self.source["requestBody"])["content"][self.media_type]["encoding"]
    }

    /// Returns a note for each input that a script sends in another style than the document declares.
    pub(crate) fn note_unsupported_styles(&self, document: &'d Document) -> Vec<Note> {
        let source_of = |field: &Field<'d>| match self.encoding {
            Some(Encoding::Query) => {
                self.query_inputs(document).find(|input| input.name == field.name).map(|input| input.source)
            }
            Some(Encoding::Json) | None => None,
            Some(_) => self.field_encodings(document).get(field.name),
        };

        let inputs = self.inputs(document);
        let notes = inputs.fields().iter().filter_map(|field| {
            let source = source_of(field)?;
            let has_style = source.get("style").or(source.get("explode")).is_some() || source.get("schema").is_some();
            let style = source["style"].as_str().unwrap_or("form");

            let has_brackets = self.encoding == Some(Encoding::FormBrackets);
            let is_supported = match &field.schema.kind {
                _ if style == "deepObject" => has_brackets || field.schema.is_scalar(),
                Kind::Array(item) => item.is_scalar() && (!has_brackets || field.schema.separator.is_some()),
                Kind::Map(_) | Kind::Object(_) => false,
                _ => true,
            };

            let text = format!(
                "does not send `{}` in the style `{style}` that {self} declares; convert it in the step's `body`",
                field.name
            );
            (has_style && !is_supported).then(|| Note::new(Topic::IncompleteRequest, field.name, text))
        });
        notes.collect()
    }
}
