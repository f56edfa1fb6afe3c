//! Finds the field that holds the value of a path's last parameter.

use super::bodies::Bodies;
use crate::names::{fold, singular, words};
use crate::operation::literal_segments;
use crate::schema::{Field, Kind, Schema};

/// Names of parameters and fields that can identify any kind of object, unlike a specific name such as `team_id`.
pub(super) const GENERIC_NAMES: [&str; 9] = ["id", "index", "key", "name", "number", "sid", "slug", "uid", "uuid"];

/// Fields that can stand for a parameter which is named after the object, as in `/teams/{team}`.
const NAME_FIELDS: [&str; 5] = ["slug", "key", "name", "username", "login"];

/// Words that all mean a server-assigned ID.
const ID_SYNONYMS: [&str; 8] = ["id", "uuid", "uid", "guid", "gid", "sid", "pk", "identifier"];

/// The last parameter of an object's path.
pub(super) struct IdParameter<'p> {
    pub name: &'p str,
    pub description: &'p str,
    pub is_integer: bool,
    /// The last word of the resource's name.
    pub noun: &'p str,
}

impl IdParameter<'_> {
    /// Finds the field with the parameter's own name, ignoring case and separators.
    pub(super) fn find_exact<'d>(&self, bodies: &Bodies<'d>) -> Option<&'d str> {
        find_in_bodies(bodies, self.name)
    }

    /// Finds a field with a similar name, such as `pet_id` or `id` for the parameter `pet_id`.
    pub(super) fn find_similar<'d>(&self, bodies: &Bodies<'d>) -> Option<&'d str> {
        let folded = fold(self.name);
        let words = words(self.name);

        // Try the full name first, then any generic word in the name, then any generic suffix.
        let mut names = vec![folded.as_str()];
        names.extend(words.iter().rev().map(String::as_str).filter(|word| GENERIC_NAMES.contains(word)));
        names.extend(GENERIC_NAMES.into_iter().rev().filter(|ending| folded.ends_with(ending)));
        if folded == "index" && self.is_integer {
            names.push("number");
        }

        if let Some(field) = names.into_iter().find_map(|name| find_in_bodies(bodies, name)) {
            return Some(field);
        }

        // If the responses are undocumented, assume that they have an `id` field.
        let is_undocumented = bodies.object.fields().is_empty() && bodies.created.fields().is_empty();
        if is_undocumented && folded.ends_with("id") {
            return Some("id");
        }

        self.find_name_field(bodies)
    }

    /// The field for a parameter that is named after the object.
    fn find_name_field<'d>(&self, bodies: &Bodies<'d>) -> Option<&'d str> {
        if !self.noun.starts_with(&fold(self.name)) {
            return None;
        }
        if self.is_integer {
            return scalar_field(&bodies.object, "number").or(scalar_field(&bodies.object, "id"));
        }

        // Prefer `slug`, then a field that the create request sets.
        NAME_FIELDS
            .iter()
            .filter_map(|name| scalar_field(&bodies.object, name))
            .min_by_key(|name| *name != "slug" && bodies.create.field(name).is_none())
    }

    /// Finds a field whose name adds or drops the noun, is in the description, or is a synonym of `id`.
    pub(super) fn find_related<'d>(&self, bodies: &Bodies<'d>, path: &str) -> Option<&'d str> {
        let words = words(self.name);

        // A number only tells the parameters of a path apart, as in `/pets/{id1}/toys/{id2}`.
        let last = words.last()?.as_str();
        let last = if last.trim_end_matches(char::is_numeric) == "id" { "id" } else { last };

        // For example, `petId` or `petTypeId` for `{id}`, and `code` for `{rule_code}`.
        let collection = fold(literal_segments(path).next_back().unwrap_or_default());
        let qualified = format!("{}{last}", self.noun);
        let fully_qualified = format!("{}{last}", singular(&collection));

        let names = [self.name, &qualified, last, &fully_qualified];
        let field = names.into_iter().find_map(|name| find_loosely(bodies, name));
        if field.is_some() {
            return field;
        }

        if self.description.to_lowercase().trim_start_matches("the ").starts_with("name of") {
            return find_loosely(bodies, "name");
        }

        // A synonym is only certain if the object has no other one.
        if !ID_SYNONYMS.contains(&last) && fold(self.name) != self.noun {
            return None;
        }
        let names = ID_SYNONYMS.into_iter().flat_map(|word| [word.to_owned(), format!("{}{word}", self.noun)]);
        let mut fields = names.chain([self.noun.to_owned()]).filter_map(|name| find_loosely(bodies, &name));

        let field = fields.next()?;
        fields.next().is_none().then_some(field)
    }

    /// Finds a field that the parameter accepts besides a secret, as `{uid_or_key}` accepts `uid`.
    pub(super) fn find_alternative<'d>(&self, bodies: &Bodies<'d>) -> Option<&'d str> {
        let text = words(&format!("{} {}", self.name, self.description));
        let alternatives =
            text.windows(3).filter(|phrase| phrase[1] == "or").flat_map(|phrase| [&phrase[0], &phrase[2]]);

        alternatives
            .filter(|word| ID_SYNONYMS.contains(&word.as_str()))
            .filter_map(|word| find_in_bodies(bodies, word))
            .find(|name| !is_marked_secret(bodies, name))
    }
}

/// The definitions of a field in the responses and in the create request.
pub(super) fn definitions<'b, 'd>(bodies: &'b Bodies<'d>, name: &str) -> impl Iterator<Item = &'b Field<'d>> {
    schemas(bodies).into_iter().filter_map(move |schema| schema.field(name))
}

pub(super) fn is_marked_secret(bodies: &Bodies<'_>, name: &str) -> bool {
    definitions(bodies, name).any(|field| field.schema.is_marked_secret())
}

fn schemas<'b, 'd>(bodies: &'b Bodies<'d>) -> [&'b Schema<'d>; 3] {
    [&bodies.object, &bodies.created, &bodies.create]
}

fn find_in_bodies<'d>(bodies: &Bodies<'d>, name: &str) -> Option<&'d str> {
    schemas(bodies).into_iter().find_map(|schema| scalar_field(schema, name))
}

/// Like [`find_in_bodies`], but also accepts a field without a single type, such as a string or an integer.
fn find_loosely<'d>(bodies: &Bodies<'d>, name: &str) -> Option<&'d str> {
    let name = fold(name);
    let mut fields = schemas(bodies).into_iter().flat_map(Schema::fields);

    let is_candidate = |field: &Field<'_>| field.schema.is_scalar() || matches!(field.schema.kind, Kind::Any);
    fields.find(|field| is_candidate(field) && fold(field.name) == name).map(|field| field.name)
}

pub(super) fn scalar_field<'d>(schema: &Schema<'d>, name: &str) -> Option<&'d str> {
    let name = fold(name);
    schema.fields().iter().find(|field| field.schema.is_scalar() && fold(field.name) == name).map(|field| field.name)
}
