//! Derives a resource's ID, props, outputs and requests from its operations.

mod attributes;
mod batch;
mod bodies;
mod id_field;
mod identity;
mod listing;
mod nested_secrets;
mod request;
mod secrets;
mod structure;

use std::collections::HashSet;

use serde_json::Value as Json;

pub(crate) use self::attributes::{Attribute, Writes};
use self::bodies::Bodies;
pub(crate) use self::identity::Identity;
use self::listing::Listing;
pub(crate) use self::request::Request;
pub(crate) use self::secrets::revise_secrets;
use crate::discovery::Operations;
use crate::names::fold;
use crate::note::{Note, Topic};
use crate::operation::{Operation, placeholders, with_placeholders};
use crate::schema::Kind;
use crate::{Document, SETTINGS_FILE};

/// The fields by which a data source can look an object up, the best first.
const LOOKUP_FIELDS: [&str; 4] = ["name", "slug", "username", "login"];

pub(crate) struct Resource<'d> {
    /// The file name, without its extension.
    pub name: String,
    pub description: &'d str,
    pub operations: Operations<'d>,
    pub identity: Identity<'d>,
    pub props: Vec<Attribute<'d>>,
    pub outputs: Vec<Attribute<'d>>,
    /// The field in which responses wrap the object.
    pub wrapper: Option<&'d str>,
    pub reading: Reading,
    pub create: Request<'d>,
    pub read: Option<Request<'d>>,
    pub update: Option<Request<'d>>,
    pub delete: Option<Request<'d>>,
    pub list: Option<Request<'d>>,
    /// The option `paging`.
    pub paging: Option<Json>,
    /// The prop by which the data source can find an object whose ID is unknown.
    pub lookup: Option<String>,
    /// The field in which the create takes several objects, if it is a bulk operation.
    pub batch_field: Option<&'d str>,
    /// Whether the update accepts fields that are not props.
    pub has_unmanaged_fields: bool,
    /// Notes for the author about anything that the generator omitted or guessed.
    pub notes: Vec<Note>,
    /// Warnings about the resource's entry in the settings.
    pub warnings: Vec<String>,
}

/// How a script reads an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reading {
    /// A request returns the object.
    Object,
    /// The script searches the collection.
    Collection,
    /// The status of a request shows only whether the object exists.
    Existence,
    /// The API cannot show the object.
    Never,
}

impl<'d> Resource<'d> {
    /// Derives a resource from its operations. Fails with the reason if no working script can be generated.
    pub(crate) fn new(
        document: &'d Document,
        name: &str,
        mut operations: Operations<'d>,
        id_field: Option<&'d str>,
        excluded: &[String],
    ) -> Result<Self, String> {
        // Fail early if a script cannot send the create request.
        operations.create.fixed_query(document)?;

        let mut notes = Vec::new();
        if let Some(read) = operations.read
            && shows_only_existence(&operations, read)
            && !Request::is_bare_get(document, read, operations.path)
        {
            let text =
                format!("does not read with {read}, because `read: \"exists\"` only sends a plain GET of `path`");
            notes.push(Note::new(Topic::OmittedStep, "read", text));
            operations.read = None;
        }

        let listing = choose_listing(document, &operations, id_field, &mut notes);
        if listing.is_none() {
            operations.list = None;
        }

        let reading = choose_reading(&operations, &mut notes);
        let bodies = Bodies::read(document, &operations, reading, listing.as_ref())?;
        let mut identity = Identity::new(document, &operations, &bodies, id_field)?;
        let mut props = attributes::props(&mut identity, &bodies, excluded, &mut notes)?;
        let mut outputs = attributes::outputs(&mut identity, &bodies, &props, excluded, &mut notes);
        attributes::mark_secrets(name, &bodies, &mut props, &mut outputs);
        notes.extend(attributes::omitted_query_parameters(document, &operations, &props));
        notes.extend(note_other_update(&operations));
        notes.extend(request::note_incomplete_requests(document, &operations));

        // A request to the object's path takes all path parameters. A request to the collection takes only the parents.
        let mut request = |operation, names: &[String]| Request::new(document, operation, names, &mut notes);
        let create_names = if operations.is_created_in_place() { &identity.path_names } else { &identity.parents };
        let create = request(operations.create, create_names)?;
        let read = operations.read.map(|read| request(read, &identity.path_names)).transpose()?;
        let update = operations.update.map(|update| request(update, &identity.path_names)).transpose()?;
        let mut delete = operations.delete.map(|delete| request(delete, &identity.path_names)).transpose()?;
        let list = operations.list.map(|list| request(list, &identity.parents)).transpose()?;

        let create = create.with_body(operations.create, &bodies.create, bodies.create_wrappers, &identity);
        let update = update
            .zip(operations.update)
            .map(|(update, operation)| update.with_body(operation, &bodies.update, bodies.update_wrappers, &identity));
        if operations.is_named_by_body
            && let Some(operation) = operations.delete
        {
            delete =
                delete.map(|delete| delete.with_body(operation, &bodies.create, bodies.create_wrappers, &identity));
        }

        // A PUT has to preserve the writable fields that are neither props nor part of the ID.
        let prop_fields: HashSet<_> = props.iter().map(|prop| prop.field.name).collect();
        let is_managed = |name: &str| prop_fields.contains(name) || identity.part_in(name).is_some();
        let has_unmanaged_fields =
            bodies.update.fields().iter().any(|field| !field.schema.is("readOnly") && !is_managed(field.name));

        let searchable = listing.as_ref().filter(|_| bodies.is_readable);
        Ok(Self {
            name: name.to_owned(),
            description: bodies.object.text("description"),
            wrapper: bodies.response_wrapper,
            lookup: searchable.and_then(|listing| find_lookup(listing, &identity, &props)),
            paging: listing.and_then(|listing| listing.paging),
            batch_field: batch::find_batch_field(&bodies, &identity),
            warnings: check_settings(name, &bodies, &identity, id_field, excluded),
            operations,
            identity,
            props,
            outputs,
            reading,
            create,
            read,
            update,
            delete,
            list,
            has_unmanaged_fields,
            notes,
        })
    }

    /// The object's path in the script.
    pub(crate) fn path(&self) -> String {
        with_placeholders(self.operations.path, &self.identity.path_names)
    }

    /// The props, followed by the outputs.
    pub(crate) fn attributes(&self) -> impl Iterator<Item = &Attribute<'d>> {
        self.props.iter().chain(&self.outputs)
    }

    /// Whether the object is a singleton that exists as long as its parent does, so that a create has to take it over.
    ///
    /// This is only certain without a DELETE. Taking over any other object would let a destroy delete it.
    pub(crate) fn always_exists(&self) -> bool {
        let is_singleton = !self.operations.has_own_id() && self.reading == Reading::Object;
        is_singleton && self.operations.delete.is_none()
    }

    /// Whether the object is a singleton that a destroy deletes, and whose existence a create can check.
    pub(crate) fn is_deletable_singleton(&self) -> bool {
        !self.operations.has_own_id() && self.delete.is_some() && self.reading != Reading::Never
    }

    /// The option `merge`, if the update is a PUT and the document shows its value.
    pub(crate) fn merges(&self) -> Option<bool> {
        self.update.as_ref().filter(|update| update.method == "PUT")?;

        // A PUT replaces the whole object, so merge to preserve the fields that are not props.
        if self.has_unmanaged_fields { self.has_data_source().then_some(true) } else { Some(false) }
    }

    /// Whether the update is a POST that never omits one field while it changes another, so that it does not matter
    /// what the server does with omitted fields.
    pub(crate) fn has_complete_post(&self) -> bool {
        let fields: Vec<_> = self.props.iter().filter(|prop| !prop.is_id_part).collect();
        let is_complete = fields.len() == 1 || fields.iter().all(|prop| prop.field.is_required);

        self.update.as_ref().is_some_and(|update| update.method == "POST") && !self.has_unmanaged_fields && is_complete
    }

    /// The option `omitUnchanged`, if the update is partial and accepts unreadable props.
    pub(crate) fn omits_unchanged(&self) -> Option<bool> {
        let is_patch = self.update.as_ref().is_some_and(|update| update.method == "PATCH");
        let is_unreadable = |prop: &&Attribute<'_>| prop.returned.is_none() && prop.writes != Writes::CreateOnly;

        let mut unreadable = self.props.iter().filter(is_unreadable).filter(|prop| !prop.is_id_part).peekable();
        let is_needed = (is_patch || self.has_complete_post()) && unreadable.peek().is_some();
        is_needed.then(|| is_patch && unreadable.all(|prop| !prop.is_required_in_update))
    }

    /// Whether a data source can return the object.
    pub(crate) fn has_data_source(&self) -> bool {
        matches!(self.reading, Reading::Object | Reading::Collection)
    }
}

/// Analyzes the list operation, and rejects it if its items cannot be matched with objects.
fn choose_listing<'d>(
    document: &'d Document,
    operations: &Operations<'d>,
    id_field: Option<&str>,
    notes: &mut Vec<Note>,
) -> Option<Listing<'d>> {
    let mut omit =
        |reason: &str| notes.push(Note::new(Topic::OmittedStep, "list", format!("has no `list`, because {reason}")));

    let Some(listing) = operations.list.and_then(|list| listing::analyze(document, list)) else {
        if operations.has_own_id() {
            omit("no operation returns its collection");
        }
        return None;
    };

    // The `id` of an item can identify either the member or the membership, so a similar name is not enough.
    let needs_certain_field =
        operations.is_membership() || (operations.is_created_in_place() && operations.read.is_none());
    let parameter = placeholders(operations.path).pop().unwrap_or_default();
    let is_certain =
        id_field.is_some() || listing.item.is_scalar() || id_field::scalar_field(&listing.item, parameter).is_some();
    if needs_certain_field && !is_certain {
        omit(&format!("no field of an item is named `{parameter}`; set `id` in {SETTINGS_FILE}"));
        return None;
    }

    Some(listing)
}

/// A document does not say which of two updates changes all fields, so the author has to know of both.
fn note_other_update(operations: &Operations<'_>) -> Option<Note> {
    let (update, other) = operations.update.zip(operations.other_update)?;

    let text = format!("uses {update}; if that ignores some props, set `\"update\": \"{other}\"` in {SETTINGS_FILE}");
    Some(Note::new(Topic::OtherOperation, "update", text))
}

/// Whether only the status of a read has a meaning.
fn shows_only_existence(operations: &Operations<'_>, read: &Operation<'_>) -> bool {
    let is_undocumented_membership = read.response.is_null() && operations.is_membership();
    read.returns_nothing() || is_undocumented_membership
}

fn choose_reading(operations: &Operations<'_>, notes: &mut Vec<Note>) -> Reading {
    let reading = match operations.read {
        Some(read) if shows_only_existence(operations, read) => Reading::Existence,
        Some(_) => Reading::Object,
        None if operations.list.is_some() => Reading::Collection,
        None => Reading::Never,
    };

    if reading == Reading::Never {
        let text = "has no `read`, so it detects no drift, has no import, and cannot tell if its object exists";
        notes.push(Note::new(Topic::OmittedStep, "read", text));
    }
    reading
}

/// Finds a name that the user chooses and the listing shows, for an object that its path identifies in another way.
fn find_lookup(listing: &Listing<'_>, identity: &Identity<'_>, props: &[Attribute<'_>]) -> Option<String> {
    // The data source only has props for the parameters of the object's path, and needs the ID of the item.
    let own_part = identity.own_part().filter(|part| part.is_chosen_by_server)?;
    let has_parents = identity.parents.iter().all(|parent| identity.path_names.contains(parent));
    if !has_parents || listing.item.field(own_part.field?).is_none() {
        return None;
    }

    let is_candidate = |prop: &&Attribute<'_>| {
        let is_listed = prop.returned.is_some() && listing.item.field(prop.field.name).is_some();
        is_listed && !prop.is_id_part && !prop.is_sensitive() && matches!(prop.field.schema.kind, Kind::String)
    };
    let prop = LOOKUP_FIELDS
        .iter()
        .find_map(|name| props.iter().filter(is_candidate).find(|prop| fold(prop.field.name) == *name))?;
    Some(prop.name.clone())
}

/// Returns a warning for each field in the resource's settings that has no effect.
fn check_settings(
    name: &str,
    bodies: &Bodies<'_>,
    identity: &Identity<'_>,
    id_field: Option<&str>,
    excluded: &[String],
) -> Vec<String> {
    let schemas = [&bodies.create, &bodies.update, &bodies.object, &bodies.created];
    let exists = |field: &str| schemas.iter().any(|schema| schema.field(field).is_some());
    let unmatched = |key: &str, entry: &str| {
        let similar = schemas.iter().flat_map(|schema| schema.fields()).find(|field| fold(field.name) == fold(entry));
        let advice = similar
            .map_or("use the API's name of a top-level field".to_owned(), |field| format!("write {:?}", field.name));
        format!("{entry:?} in `{key}` of `{name}` in {SETTINGS_FILE} matches no field; {advice}")
    };

    let mut warnings = Vec::new();
    for entry in excluded {
        if identity.part_in(entry).is_some() {
            warnings
                .push(format!("{entry:?} in `exclude` of `{name}` in {SETTINGS_FILE} is part of the ID, so it stays"));
        } else if !exists(entry) {
            warnings.push(unmatched("exclude", entry));
        }
    }

    // Dots in `id` can select a nested field. If the responses are undocumented, any name may be right.
    let is_documented = !bodies.object.fields().is_empty() || !bodies.created.fields().is_empty();
    if let Some(id) = id_field
        && is_documented
        && !exists(id)
        && !id.split_once('.').is_some_and(|(outer, _)| exists(outer))
    {
        warnings.push(unmatched("id", id));
    }
    warnings
}
