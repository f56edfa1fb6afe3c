//! Hides strings by their position instead of their name, and finds the secrets that a server may issue.

use super::Resource;
use super::attributes::is_content;
use crate::names::{fold, is_credential, last_word, singular};
use crate::schema::{Field, Schema};

/// The last words of the names, descriptions and types of a credential.
const PUBLIC_WORDS: [&str; 11] =
    ["comment", "description", "kind", "label", "login", "name", "note", "slug", "title", "type", "username"];

/// The facts about a resource that decide for each of its fields.
#[derive(Clone, Copy)]
struct Rules {
    is_readable: bool,
    holds_credential: bool,
}

impl Resource<'_> {
    /// Hides each free string that is never returned, or that belongs to a credential.
    pub(crate) fn hide_by_structure(&mut self) {
        // Unlike the field `project_key`, the resource of that name is the key of a project.
        let is_key = last_word(&self.name) == "key" && !fold(&self.name).ends_with("publickey");
        let holds_credential = is_key || is_credential(&self.name);
        let rules = Rules { is_readable: self.has_data_source(), holds_credential };

        for prop in self.props.iter_mut().filter(|prop| !prop.is_id_part) {
            rules.mark_input(&mut prop.field, prop.is_secret, prop.returned.as_ref(), prop.created.as_ref());
        }
        for output in self.outputs.iter_mut().filter(|output| !output.is_id_part) {
            rules.mark_output(&mut output.field);
        }
    }
}

impl Rules {
    /// `read` and `created` are the field's schemas in the responses to a read and to the create.
    fn mark_input<'d>(
        self,
        field: &mut Field<'d>,
        is_secret: bool,
        read: Option<&Schema<'d>>,
        created: Option<&Schema<'d>>,
    ) {
        // A server that shows a value only once treats it as a secret.
        let is_returned = if self.is_readable { read.is_some() } else { created.is_some() };
        field.schema.is_concealed = field.is_free_text() && (!is_returned || self.is_private(field));

        let may_be_issued = read.is_none() || (self.holds_credential && is_content(field.name));
        field.schema.is_issued = (is_secret || field.is_hidden()) && created.is_some() && may_be_issued;

        for nested in field.schema.innermost_fields_mut() {
            let read = read.and_then(|read| nested.counterpart_in(read.innermost()));
            let created = created.and_then(|created| nested.documented_in(created.innermost()));
            self.mark_input(nested, false, read.as_ref(), created.as_ref());
        }
    }

    fn mark_output(self, field: &mut Field<'_>) {
        field.schema.is_concealed = field.is_free_text() && self.is_private(field);

        for nested in field.schema.innermost_fields_mut() {
            self.mark_output(nested);
        }
    }

    /// Whether the field belongs to a credential, and does more than describe it.
    fn is_private(self, field: &Field<'_>) -> bool {
        let is_public = PUBLIC_WORDS.contains(&singular(&last_word(field.name)).as_str());
        self.holds_credential && !is_public && !fold(field.name).contains("publickey")
    }
}
