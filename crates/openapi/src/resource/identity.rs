//! Matches the parameters of a resource's paths to its props and outputs.

use super::bodies::Bodies;
use super::id_field::{GENERIC_NAMES, IdParameter, definitions, is_marked_secret, scalar_field};
use crate::discovery::Operations;
use crate::names::{Scope, describes_secret, fold, id_noun, is_credential};
use crate::operation::{Operation, placeholders};
use crate::schema::{Kind, Schema};
use crate::{Document, SETTINGS_FILE};

pub(crate) struct Identity<'d> {
    /// The parts of the object's ID: one for each parent, followed by the object's own ID unless it is a singleton.
    pub parts: Vec<IdPart<'d>>,
    /// The script's names for the parameters of the collection.
    pub parents: Vec<String>,
    /// The script's names for the parameters of the object's path.
    pub path_names: Vec<String>,
    /// The last word of the resource's name.
    pub(super) noun: String,
    /// The names of the top-level attributes.
    scope: Scope,
}

pub(crate) struct IdPart<'d> {
    /// The name in the script.
    pub name: String,
    /// The field that has the same value in requests and responses, if any.
    pub field: Option<&'d str>,
    pub description: &'d str,
    /// The name in the document's path.
    pub parameter: &'d str,
    pub is_integer: bool,
    pub is_chosen_by_server: bool,
    /// Whether the document marks the field or the parameter as secret.
    pub is_marked_secret: bool,
    /// Whether a name or a description suggests a secret.
    pub(super) is_suspicious: bool,
    /// Whether `field` is a path to a nested field, as opposed to a name with dots.
    pub is_nested: bool,
}

impl<'d> Identity<'d> {
    pub(super) fn new(
        document: &'d Document,
        operations: &Operations<'d>,
        bodies: &Bodies<'d>,
        id_field: Option<&'d str>,
    ) -> Result<Self, String> {
        let mut identity = Self {
            parts: Vec::new(),
            parents: Vec::new(),
            path_names: Vec::new(),
            noun: id_noun(operations.path),
            scope: Scope::default(),
        };

        // The last path parameter is the object's own ID, unless the object is a singleton. The rest identify parents.
        let mut parent_parameters = placeholders(operations.path);
        let own_part = if operations.has_own_id()
            && let Some(parameter) = parent_parameters.pop()
        {
            Some(identity.find_own_part(document, parameter, operations, bodies, id_field)?)
        } else {
            None
        };

        // Parameters are matched by position, so the create path needs at least one for each parent.
        let create_parameters = placeholders(operations.create.path);
        if let Some(missing) = parent_parameters.get(create_parameters.len()) {
            return Err(format!(
                "{} has no value for the parameter `{missing}` of {}",
                operations.create, operations.path
            ));
        }

        // A separate create path can have more parents, such as `/orgs/{org}/teams` for `/teams/{id}`.
        let parent_count =
            if operations.is_created_in_place() { parent_parameters.len() } else { create_parameters.len() };
        for parameter in &create_parameters[..parent_count] {
            identity.add_parent(document, parameter, operations.create, bodies);
        }

        identity.path_names = identity.parents[..parent_parameters.len()].to_vec();
        if let Some(part) = own_part {
            identity.path_names.push(part.name.clone());
            identity.parts.push(part);
        }

        // Every plan shows the ID, so a secret must not be a part of it.
        if let Some(secret) = identity.parts.iter().find(|part| part.is_marked_secret) {
            return Err(format!(
                "its ID would contain `{}`, which the document marks as secret; \
                 if the path also accepts another field, set `id` in {SETTINGS_FILE}",
                secret.field.unwrap_or(secret.parameter)
            ));
        }

        Ok(identity)
    }

    /// The last part of the ID, unless the object is a singleton.
    pub(crate) fn own_part(&self) -> Option<&IdPart<'d>> {
        self.parts.get(self.parents.len())
    }

    /// Returns the part of the ID that is stored in the API field named `field`, if any.
    pub(crate) fn part_in(&self, field: &str) -> Option<&IdPart<'d>> {
        self.parts.iter().find(|part| part.field == Some(field))
    }

    /// Reserves a script name for a top-level attribute.
    ///
    /// Every resource has a built-in `id`, so the API's `id` is prefixed with the resource's noun, as in `teamId`.
    pub(super) fn claim(&mut self, api_name: &str) -> String {
        match fold(api_name).as_str() {
            "id" => self.scope.claim_field(&format!("{}_id", self.noun)),
            _ => self.scope.claim_field(api_name),
        }
    }

    fn add_parent(&mut self, document: &'d Document, parameter: &'d str, create: &Operation<'d>, bodies: &Bodies<'d>) {
        // Qualify a generic or duplicate name with the preceding path segment: `/orgs/{id}` yields `org_id`.
        let mut name = parameter.to_owned();
        if GENERIC_NAMES.contains(&fold(parameter).as_str()) || self.scope.contains(parameter) {
            let prefix = create.path.split(&format!("{{{parameter}}}")).next().unwrap_or_default();
            name = format!("{}_{parameter}", id_noun(prefix));
        }

        let field = scalar_field(&bodies.create, &name).or(scalar_field(&bodies.object, &name));
        let field = field.or(scalar_field(&bodies.created, &name));
        let name = self.scope.claim_field(&name);

        self.parents.push(name.clone());
        self.parts.push(IdPart { name, ..IdPart::of_parameter(document, create, parameter) }.stored_in(field, bodies));
    }

    fn find_own_part(
        &mut self,
        document: &'d Document,
        parameter: &'d str,
        operations: &Operations<'d>,
        bodies: &Bodies<'d>,
        id_field: Option<&'d str>,
    ) -> Result<IdPart<'d>, String> {
        let declaring = operations.read.or(operations.delete).unwrap_or(operations.create);
        let mut part = IdPart::of_parameter(document, declaring, parameter);
        let is_in_place = operations.is_created_in_place();

        let field = id_field.or_else(|| self.find_field(&part, operations, bodies));

        // A parameter that is named after a secret can accept another field too, which is then no secret.
        if id_field.is_some() || (field.is_some() && field == self.parameter(&part).find_alternative(bodies)) {
            part.is_marked_secret = false;
            part.is_suspicious = false;
        }

        // An ID field is needed to learn the ID of a new object, or to find the object in a documented list.
        let is_read_from_list = operations.read.is_none() && !bodies.object.fields().is_empty();
        let has_location = operations.create.returns_location(document);
        if field.is_none() && (!(is_in_place || has_location) || is_read_from_list) {
            return Err(format!(
                "no field matches the parameter `{parameter}` of {}; set `id` in {SETTINGS_FILE}",
                operations.path
            ));
        }

        // Treat an optional `id` input as chosen by the server. Documents that share one schema between requests and
        // responses declare server-assigned IDs that way.
        let input = field.and_then(|name| bodies.create.field(name)).filter(|input| !input.schema.is("readOnly"));
        let is_input = input.is_some_and(|input| input.is_required || !fold(input.name).ends_with("id"));

        // Prefer the field's type in the response to the type of the path parameter.
        let response_field = field.and_then(|name| bodies.object.field(name));
        part.is_integer = response_field.map_or(part.is_integer, |field| matches!(field.schema.kind, Kind::Integer));

        part.name = self.claim(field.unwrap_or(parameter));
        part.is_chosen_by_server = !is_in_place && !is_input;

        // The generated `key` of a resource such as `api_key` is the credential itself.
        let holds_key = matches!(self.noun.as_str(), "key" | "apikey" | "token");
        part.is_suspicious |= holds_key && part.is_chosen_by_server && field.is_some_and(|name| fold(name) == "key");
        Ok(part.stored_in(field, bodies))
    }

    fn parameter<'p>(&'p self, part: &IdPart<'p>) -> IdParameter<'p> {
        IdParameter {
            name: part.parameter,
            description: part.description,
            is_integer: part.is_integer,
            noun: &self.noun,
        }
    }

    fn find_field(&self, part: &IdPart<'d>, operations: &Operations<'d>, bodies: &Bodies<'d>) -> Option<&'d str> {
        let parameter = self.parameter(part);
        // The path already identifies a member. A field with a similar name could replace that ID with another one.
        if operations.is_membership() || (operations.is_created_in_place() && !bodies.is_readable) {
            return parameter.find_exact(bodies);
        }

        let field = match parameter.find_similar(bodies) {
            None if !operations.is_created_in_place() => parameter.find_related(bodies, operations.path),
            field => field,
        };
        match field {
            Some(name) if is_marked_secret(bodies, name) => parameter.find_alternative(bodies).or(field),
            _ => field,
        }
    }
}

impl<'d> IdPart<'d> {
    /// Creates an unnamed part with the properties that an operation declares for the parameter.
    fn of_parameter(document: &'d Document, operation: &Operation<'d>, parameter: &'d str) -> Self {
        let declared = operation.parameter("path", parameter);
        let description = declared.map_or("", |declared| declared.description);

        Self {
            name: String::new(),
            field: None,
            description,
            parameter,
            is_integer: declared.is_some_and(|declared| declared.schema["type"] == "integer"),
            is_chosen_by_server: false,
            is_marked_secret: declared
                .is_some_and(|declared| Schema::read(document, declared.schema).is_marked_secret()),
            is_suspicious: is_credential(parameter) || describes_secret(parameter, description),
            is_nested: false,
        }
    }

    /// Whether the part may be a credential, although the document does not mark it.
    pub(crate) fn may_be_secret(&self) -> bool {
        self.is_suspicious && !self.is_integer
    }

    /// Records the field that has the part's value.
    fn stored_in(mut self, field: Option<&'d str>, bodies: &Bodies<'d>) -> Self {
        let Some(name) = field else { return self };

        self.field = field;
        self.is_nested = definitions(bodies, name).next().is_none();
        self.is_marked_secret |= is_marked_secret(bodies, name);
        self.is_suspicious |= definitions(bodies, name)
            .any(|field| field.suggests_secret() || describes_secret(name, field.schema.text("description")));
        self
    }
}
