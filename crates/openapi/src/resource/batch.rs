//! Recognizes a create that adds several objects at once.

use super::bodies::Bodies;
use super::identity::Identity;
use crate::names::{fold, last_word, singular};
use crate::schema::{Field, Kind};

/// Returns the field in which the create takes a list of objects or of their IDs, if it identifies no single object.
pub(super) fn find_batch_field<'d>(bodies: &Bodies<'d>, identity: &Identity<'d>) -> Option<&'d str> {
    let own_part = identity.own_part().filter(|part| part.is_chosen_by_server)?;
    if own_part.field.is_some_and(|name| bodies.created.field(name).is_some()) {
        return None;
    }

    let is_batch = |field: &&Field<'d>| {
        let Kind::Array(item) = &field.schema.kind else { return false };

        let lists_ids = singular(&fold(field.name)) == fold(own_part.parameter);
        let lists_objects = singular(&last_word(field.name)) == identity.noun && !item.fields().is_empty();

        // An object can have a list of its own kind, such as the subgroups of a group.
        (lists_ids || lists_objects) && bodies.object.field(field.name).is_none()
    };
    bodies.create.fields().iter().find(is_batch).map(|field| field.name)
}
