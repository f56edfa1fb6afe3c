//! Applies the guesses about secrets at any depth, and hides each output that only the create returns.

use super::Resource;
use super::attributes::{is_content, is_free_string};
use crate::names::{describes_secret, is_credential, is_variable};
use crate::schema::Field;

impl Resource<'_> {
    pub(crate) fn hide_nested_secrets(&mut self) {
        let is_readable = self.has_data_source();
        let holds_credential = is_credential(&self.name);
        let holds_variable = is_variable(&self.name);
        let generates_key = self.name == "key";

        let is_text = |field: &Field<'_>| is_free_string(field.name, field.schema.innermost());
        let is_secret_value = |field: &Field<'_>| {
            let is_described =
                ["description", "title"].iter().any(|text| describes_secret(field.name, field.schema.text(text)));
            is_described || (holds_variable && field.may_hold_value())
        };

        for prop in self.props.iter_mut().filter(|prop| !prop.is_id_part) {
            prop.field.schema.hide_fields(prop.returned.as_ref(), &|field, is_returned| {
                let is_suspicious = holds_credential && (is_content(field.name) || (is_readable && !is_returned));
                is_text(field) && (is_suspicious || is_secret_value(field))
            });
        }

        for output in self.outputs.iter_mut().filter(|output| !output.is_id_part) {
            let is_secret = |field: &Field<'_>, _| {
                let is_suspicious = holds_credential || (generates_key && field.name == "key");
                is_text(field) && (is_suspicious || is_secret_value(field))
            };

            output.is_secret |= (is_readable && output.returned.is_none()) || is_secret(&output.field, true);
            output.field.schema.hide_fields(output.returned.as_ref(), &is_secret);
        }
    }
}
