//! The schemas of a resource's requests and responses, without their wrappers.

use super::Reading;
use super::listing::Listing;
use crate::Document;
use crate::discovery::Operations;
use crate::document::elements;
use crate::names::{fold, last_word, singular};
use crate::operation::{Operation, literal_segments};
use crate::schema::{Field, Kind, Schema};

const WRAPPERS: [&str; 4] = ["data", "item", "response", "result"];

/// The last words of the fields that identify an object, and so cannot belong to an envelope around it.
const IDENTIFYING_WORDS: [&str; 6] = ["id", "key", "name", "slug", "uid", "uuid"];

pub(super) struct Bodies<'d> {
    pub create: Schema<'d>,
    pub update: Schema<'d>,
    /// The object as a read returns it.
    pub object: Schema<'d>,
    /// The response to a create.
    pub created: Schema<'d>,
    /// Whether a read returns the object's fields.
    pub is_readable: bool,
    pub create_wrappers: Wrappers<'d>,
    pub update_wrappers: Wrappers<'d>,
    /// The field in which a read wraps the object.
    pub response_wrapper: Option<&'d str>,
}

/// The fields in which the request and the response of one operation wrap the object.
#[derive(Clone, Copy, Default)]
pub(crate) struct Wrappers<'d> {
    pub request: Option<&'d str>,
    pub response: Option<&'d str>,
}

impl<'d> Bodies<'d> {
    pub(super) fn read(
        document: &'d Document,
        operations: &Operations<'d>,
        reading: Reading,
        listing: Option<&Listing<'d>>,
    ) -> Result<Self, String> {
        let create = single_object(document, operations.create.inputs(document));
        if create.fields().is_empty() && operations.create.has_inputs() {
            let cause = match create.text("type") {
                "" | "array" | "boolean" | "file" | "integer" | "null" | "number" | "object" | "string" => {
                    String::new()
                }
                other => format!("; {other:?} is not a valid `type`"),
            };
            return Err(format!("the body of {} is not an object with named fields{cause}", operations.create));
        }

        // Take the object's schema from the read response, or else from an item of the list.
        let object = match (reading, operations.read, listing) {
            (Reading::Object, Some(read), _) => Schema::read(document, read.response),
            (Reading::Collection, _, Some(listing)) => listing.item.clone(),
            _ => Schema::default(),
        };
        if let Some(read) = operations.read
            && (object.is_scalar() || matches!(object.kind, Kind::Array(_)))
        {
            return Err(format!("{read} does not return a JSON object"));
        }

        let created = single_object(document, Schema::read(document, operations.create.response));
        // Unless the request's path identifies the new object, the response has to.
        if matches!(created.kind, Kind::Array(_)) && !operations.is_created_in_place() {
            return Err(format!("{} returns a list, not the new object", operations.create));
        }

        // Look for a wrapper such as `data`. A list item would not show one, so fall back to the create response.
        let noun = fold(&singular(literal_segments(operations.path).next_back().unwrap_or_default()));
        let finder = WrapperFinder { document, noun, create: &create };
        let response_wrapper = finder.in_response(if reading == Reading::Object { &object } else { &created });

        // If the update body declares no fields, assume that it accepts the same fields as the create body.
        let mut update = operations.update.map(|update| update.inputs(document)).unwrap_or_default();
        if matches!(update.kind, Kind::Map(_)) {
            update = create.clone();
        }

        let wrappers = |operation: Option<&Operation<'d>>, body: &Schema<'d>| Wrappers {
            request: finder.in_request(body, &object, response_wrapper),
            response: operation.and_then(|operation| finder.in_write_response(operation, response_wrapper)),
        };
        let create_wrappers = wrappers(Some(operations.create), &create);
        let update_wrappers = wrappers(operations.update, &update);

        // An item of a list has no wrapper.
        let is_item = reading == Reading::Collection;
        Ok(Self {
            create: unwrap(create, create_wrappers.request),
            update: unwrap(update, update_wrappers.request),
            object: if is_item { object } else { unwrap(object, response_wrapper) },
            created: unwrap(created.clone(), create_wrappers.response)
                .with_secrets_of(&created, create_wrappers.response),
            is_readable: matches!(reading, Reading::Object | Reading::Collection),
            create_wrappers,
            update_wrappers,
            response_wrapper,
        })
    }

    /// Returns the schema of a field in a read's response, or `None` if a read does not return the field.
    pub(super) fn returned(&self, field: &Field<'d>) -> Option<Schema<'d>> {
        field.counterpart_in(&self.object).filter(|_| self.is_readable)
    }
}

struct WrapperFinder<'s, 'd> {
    document: &'d Document,
    /// The last segment of the resource's path, in the singular.
    noun: String,
    /// The body of the create request, which may have a wrapper of its own.
    create: &'s Schema<'d>,
}

impl<'d> WrapperFinder<'_, 'd> {
    /// Returns the field in which a response wraps the object.
    fn in_response(&self, response: &Schema<'d>) -> Option<&'d str> {
        self.find_by_name(response).or_else(|| self.find_by_content(response))
    }

    /// Finds a field with a typical name such as `data`, and no sibling that is an ID or a field of the create request.
    fn find_by_name(&self, response: &Schema<'d>) -> Option<&'d str> {
        let is_typical = |name: &str| WRAPPERS.contains(&name) || fold(name) == self.noun;
        let wrapper = response.fields().iter().find(|field| is_typical(field.name) && is_object(field))?;

        for sibling in response.fields().iter().filter(|field| field.name != wrapper.name) {
            let is_unwrapped_input =
                self.create.field(sibling.name).is_some() && wrapper.schema.field(sibling.name).is_none();
            if sibling.name == "id" || is_unwrapped_input {
                return None;
            }
        }

        Some(wrapper.name)
    }

    /// Finds the only field that holds the inputs or an ID, in a response that has neither outside that field.
    fn find_by_content(&self, response: &Schema<'d>) -> Option<&'d str> {
        let inputs = sole_object(self.create).map_or(self.create, |wrapper| &wrapper.schema);
        let belongs_to_object = |field: &Field<'_>| {
            let is_identifying = IDENTIFYING_WORDS.contains(&last_word(field.name).as_str());
            inputs.field(field.name).is_some() || (is_identifying && fold(field.name) != "requestid")
        };

        // A wrapper can be named like an ID, as `ssh_key` is, so only its siblings are tested.
        let is_outside = |field: &Field<'_>| inputs.field(field.name).is_some() || !is_object(field);
        if response.fields().iter().any(|field| is_outside(field) && belongs_to_object(field)) {
            return None;
        }

        // Without any inputs to recognize the object by, only a response with a single field has a wrapper.
        let is_only_field = response.fields().len() == 1;
        let mut candidates = response.fields().iter().filter(|field| {
            let mut inner = field.schema.fields().iter();
            inner.any(|inner| inputs.field(inner.name).is_some() || (is_only_field && belongs_to_object(inner)))
        });

        let wrapper = candidates.next()?;
        candidates.next().is_none().then_some(wrapper.name)
    }

    /// Returns the wrapper in the response to a write, which can differ from the usual one of a read.
    fn in_write_response(&self, operation: &Operation<'d>, usual: Option<&'d str>) -> Option<&'d str> {
        let response = Schema::read(self.document, operation.response);
        let has_usual = usual.is_some_and(|name| response.field(name).is_some());
        if has_usual || response.fields().is_empty() { usual } else { self.in_response(&response) }
    }

    /// Returns the only field of a request if it is a wrapper. `object` may still have its own wrapper.
    fn in_request(&self, body: &Schema<'d>, object: &Schema<'d>, response_wrapper: Option<&str>) -> Option<&'d str> {
        let only = sole_object(body)?;
        if Some(only.name) == response_wrapper {
            return Some(only.name);
        }
        if fold(only.name) == self.noun && object.field(only.name).is_none() {
            return Some(only.name);
        }

        // A wrapper of any other name holds fields that the object has at its top level.
        let object = response_wrapper.and_then(|name| object.field(name)).map_or(object, |field| &field.schema);
        let holds_object = only.schema.fields().iter().any(|field| object.field(field.name).is_some());
        (holds_object && object.field(only.name).is_none()).then_some(only.name)
    }
}

/// Returns the object of a schema that is either one object or a list. Returns any other schema unchanged.
fn single_object<'d>(document: &'d Document, schema: Schema<'d>) -> Schema<'d> {
    if !matches!(schema.kind, Kind::Any) {
        return schema;
    }

    let branches = ["oneOf", "anyOf"].into_iter().flat_map(|keyword| elements(schema.keyword(keyword)));
    let (lists, others): (Vec<_>, Vec<_>) =
        branches.map(|branch| Schema::read(document, branch)).partition(|branch| matches!(branch.kind, Kind::Array(_)));

    match <[_; 1]>::try_from(others) {
        Ok([object]) if !lists.is_empty() && !object.fields().is_empty() => object,
        _ => schema,
    }
}

fn is_object(field: &Field<'_>) -> bool {
    !field.schema.fields().is_empty()
}

/// The only field of a schema, if it is an object.
fn sole_object<'s, 'd>(schema: &'s Schema<'d>) -> Option<&'s Field<'d>> {
    match schema.fields() {
        [only] if is_object(only) => Some(only),
        _ => None,
    }
}

fn unwrap<'d>(schema: Schema<'d>, wrapper: Option<&str>) -> Schema<'d> {
    match wrapper.and_then(|name| schema.field(name)) {
        Some(field) => field.schema.clone(),
        None => schema,
    }
}
