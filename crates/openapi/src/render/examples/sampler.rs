//! Invents example values that cannot name an existing object.
//!
//! A document does not say which fields refer to objects, and its own examples can name real ones. So a value is only
//! realistic if the field's name shows what it means. Any other value is one that no object has.

use serde_json::{Map, Value as Json, json};

use super::collections::split_name;
use super::questions::{ask, ask_for_object, asks};
use super::{Examples, invented_text, placeholder_email, placeholder_url};
use crate::document::elements;
use crate::names::{fold, last_word, singular, words};
use crate::render::zod::{is_open, named_fields};
use crate::resource::Resource;
use crate::schema::{Kind, Schema, Variants};

/// A number that is too large to be the ID of an object, and still fits a 32-bit column.
const IMPOSSIBLE_ID: i64 = i32::MAX as i64;

/// The minimum length of an invented string. A shorter one could be someone's name.
const MIN_INVENTED_LENGTH: usize = 6;
/// The maximum length that an invented string is padded to.
const MAX_INVENTED_LENGTH: usize = 256;

/// The words for an object's ID.
const ID_WORDS: &str = "arn guid id ids pk ref uid uuid";

/// The last words of fields that refer to users, or to the objects that contain others.
const PRINCIPAL_WORDS: &str = "\
    account assignee author company creator customer group maintainer member namespace org organization owner parent \
    project team tenant user workspace";

/// The last words of fields that hold a user's name. An invented name is safe, but one from the document is not.
const LOGIN_WORDS: &str = "email login username";

/// The last words of numbers that measure something.
const QUANTITY_WORDS: &str = "\
    age amount attempts bytes capacity concurrency cost count days delay depth duration gb height hours interval kb \
    latitude length limit longitude max maximum mb millis milliseconds min minimum minutes months ms mtu percent \
    percentage port precision price priority quantity quota rate ratio replicas retention retries score secs seconds \
    size threshold timeout ttl weeks weight width years";

/// The last words of strings that have a fixed format and name no object.
const FORMAT_WORDS: &str = "\
    color colour country cron currency date duration encoding interval language locale method time timeout timezone";

/// The last words of strings that accept any text.
const FREE_TEXT_WORDS: &str = "\
    alias bio body caption city comment content description displayname firstname footer fullname header keyword \
    label lastname location memo message name nickname note purpose reason remark street subject summary tag text \
    title topic value";

/// The last words of path parameters that select a part of the API, rather than an object.
const SELECTOR_WORDS: &str = "format kind language locale type version";

/// The members that a membership creates, so that they need not exist.
const TAG_WORDS: &str = "alias keyword label tag topic";

/// Invents the values for one example.
#[derive(Clone, Copy)]
pub(super) struct Sampler<'e, 'r, 'd> {
    pub examples: &'e Examples<'r, 'd>,
    pub resource: &'e Resource<'d>,
    /// The last word of the resource's name.
    pub noun: &'e str,
    /// 1 or 2. The two variants have different values where possible.
    pub variant: u8,
    /// Whether objects also get their optional fields.
    pub is_complete: bool,
    /// Whether the example can do without the value, and so need not risk one that the server rejects.
    pub is_optional: bool,
}

impl<'e, 'r, 'd> Sampler<'e, 'r, 'd> {
    /// Creates a sampler for required props.
    pub(super) fn new(examples: &'e Examples<'r, 'd>, resource: &'e Resource<'d>, noun: &'e str, variant: u8) -> Self {
        Self { examples, resource, noun, variant, is_complete: false, is_optional: false }
    }

    /// A value for a parameter of the collection's path that no ancestor resource supplies.
    pub(super) fn path_parameter(&self, name: &str, schema: &Schema<'_>) -> Json {
        let reference = self.examples.find_reference(self.resource, name, schema);
        reference.or_else(|| self.selector(name, schema)).unwrap_or_else(|| ask_for_object(name))
    }

    /// The document's value for a parameter such as `api_version`.
    fn selector(&self, name: &str, schema: &Schema<'_>) -> Option<Json> {
        // For a singleton, the value would select the object itself.
        if !is_listed(SELECTOR_WORDS, &last_word(name)) || !self.resource.operations.has_own_id() {
            return None;
        }

        // In `/versions/{version}`, the parameter names an existing object.
        let (subject, _) = split_name(name);
        if self.examples.collections.contains(&subject) {
            return None;
        }

        let first_member = elements(schema.keyword("enum")).first().filter(|member| schema.accepts(member));
        schema.valid_default().or(first_member).cloned()
    }

    /// A value for the member that a membership adds.
    pub(super) fn member(&self, name: &str, schema: &Schema<'_>) -> Json {
        if let Some(reference) = self.examples.find_reference(self.resource, name, schema) {
            return reference;
        }

        let is_text = matches!(schema.kind, Kind::String) && !fold(name).ends_with("id");
        let is_tag = is_text && is_listed(TAG_WORDS, self.noun) && schema.text("format").is_empty();
        if is_tag { self.own_id(name, schema) } else { ask_for_object(name) }
    }

    /// A value for the part of an ID that the user chooses.
    pub(super) fn own_id(&self, name: &str, schema: &Schema<'_>) -> Json {
        let value = match schema.kind {
            Kind::Integer | Kind::Number => self.impossible_number(schema),
            Kind::String | Kind::Any => self.formatted_text(name, schema).or_else(|| self.text(schema)),
            // Each member of an enum may name an existing object.
            _ => None,
        };
        value.unwrap_or_else(|| ask(&format!("a `{name}` that no object has")))
    }

    /// A value for a required field. Asks the author if no safe one exists.
    pub(super) fn required(&self, name: &str, schema: &Schema<'_>, is_secret: bool) -> Json {
        // A sampled string refers to nothing, whereas a sampled number may be an impossible ID.
        let value = match self.sample(name, schema, is_secret) {
            Some(text @ Json::String(_)) => Some(text),
            sampled => self.reference(name, schema).or(sampled),
        };
        if let Some(value) = value {
            return value;
        }

        match schema.kind {
            Kind::Array(_) if schema.accepts(&json!([])) => json!([]),
            Kind::Map(_) | Kind::Truncated => json!({}),
            _ if self.is_reference(name, schema) => ask_for_object(name),
            _ => ask(&format!("a value for `{name}` that names no existing object")),
        }
    }

    /// A `$parent` for a required field that needs another object.
    fn reference(&self, name: &str, schema: &Schema<'_>) -> Option<Json> {
        // The example of an optional prop must not make the whole check depend on another resource.
        if self.is_complete {
            return None;
        }

        if let Kind::Array(item) = &schema.kind {
            let needs_one_item = *schema.keyword("minItems") == 1;
            return self.reference(&singular(name), item).filter(|_| needs_one_item).map(|item| json!([item]));
        }

        if let Kind::Object(_) = schema.kind {
            return self.object_reference(name, schema);
        }

        // A number with a plural name, such as `nodes`, is a count.
        let is_number = matches!(schema.kind, Kind::Integer | Kind::Number);
        if is_number && singular(name) != name {
            return None;
        }

        let may_be_id = (is_number && !is_quantity(name)) || schema.text("format") == "uuid";
        if !may_be_id && !self.is_reference(name, schema) {
            return None;
        }

        let inherited = self.examples.inherited(self.resource, name).filter(|_| schema.is_scalar());
        self.examples.find_reference(self.resource, name, schema).or(inherited)
    }

    /// A reference such as `customer: { id }`, for an object that requires nothing but an ID.
    fn object_reference(&self, name: &str, schema: &Schema<'_>) -> Option<Json> {
        let inputs = || schema.fields().iter().filter(|field| !field.schema.is("readOnly"));
        let id = inputs().find(|field| is_listed(ID_WORDS, field.name))?;
        if inputs().any(|field| field.is_in_example() && field.name != id.name) {
            return None;
        }

        let reference = self.examples.find_reference(self.resource, &format!("{name}_{}", id.name), &id.schema)?;
        (id.is_required || self.is_reference(name, schema)).then(|| json!({ id.name: reference }))
    }

    /// A value for an optional field, if a safe one exists.
    pub(super) fn optional(&self, name: &str, schema: &Schema<'_>, is_secret: bool) -> Option<Json> {
        self.sample(name, schema, is_secret).filter(|value| !asks(value))
    }

    fn sample(&self, name: &str, schema: &Schema<'_>, is_secret: bool) -> Option<Json> {
        if let Some(selector) = schema.selector.map(Json::from).filter(|selector| schema.accepts(selector)) {
            return Some(selector);
        }

        match &schema.kind {
            Kind::Boolean => Some(schema.valid_default().cloned().unwrap_or(json!(false))),
            _ if self.is_reference(name, schema) && schema.fields().is_empty() => None,
            Kind::Enum(members) => Some(json!(members[0])),
            Kind::Integer | Kind::Number => self.number(name, schema),
            Kind::String => self.string(name, schema, is_secret),
            Kind::Any => {
                elements(schema.keyword("enum")).first().cloned().or_else(|| self.string(name, schema, is_secret))
            }
            Kind::Array(item) => self.list(name, schema, item, is_secret),
            Kind::Map(item) => self.map(schema, item, is_secret),
            Kind::Object(_) => self.object(name, schema),
            Kind::Truncated => None,
        }
    }

    /// Whether a field may refer to a user or another object.
    fn is_reference(&self, name: &str, schema: &Schema<'_>) -> bool {
        let words = words(name);
        let last = singular(&last_word(name));

        // The members of an enum are real values, so even a name such as `user_name` would select an existing object.
        let has_members = matches!(schema.kind, Kind::Enum(_)) || !schema.keyword("enum").is_null();
        let subject = words.iter().rfind(|word| *word != "name").map(|word| singular(word)).unwrap_or_default();
        if has_members && (is_listed(PRINCIPAL_WORDS, &subject) || is_listed(LOGIN_WORDS, &subject)) {
            return true;
        }

        // An external ID is a label that the user chooses.
        let is_external = words.iter().any(|word| word == "external");
        let is_id = is_listed(ID_WORDS, &last) || self.describes_other_id(schema.text("description"));

        let is_principal = is_listed(PRINCIPAL_WORDS, &last) && !is_quantity(name);
        let is_actor = matches!(&words[..], [.., verb, by] if verb.ends_with("ed") && by == "by");
        let is_own_name = singular(name) == self.noun || fold(name) == fold(&self.resource.name);
        let is_other_object = (is_principal || self.examples.names_resource(name)) && !is_own_name;

        (is_id && !is_external) || is_actor || is_other_object
    }

    /// Whether a description starts like "The ID of the user", and is not about the resource itself.
    fn describes_other_id(&self, description: &str) -> bool {
        const OPENING_WORDS: usize = 7;

        let opening: Vec<_> = description.split_whitespace().take(OPENING_WORDS).map(fold).collect();
        let Some(position) = opening.windows(2).position(|pair| is_listed(ID_WORDS, &pair[0]) && pair[1] == "of")
        else {
            return false;
        };

        let owner = opening[position + 2..].iter().find(|word| !is_listed("a an the", word));
        owner.is_none_or(|owner| owner != "this" && *owner != self.noun)
    }

    fn number(&self, name: &str, schema: &Schema<'_>) -> Option<Json> {
        let members = elements(schema.keyword("enum"));
        if !members.is_empty() {
            return self.pick(members.iter().cloned(), schema);
        }
        if !is_quantity(name) {
            return self.impossible_number(schema);
        }

        // Values near the default or the minimum are the most likely to be accepted.
        let start = ["default", "example", "minimum"].into_iter().find_map(|keyword| schema.integer(keyword));
        let start = start.unwrap_or(1).max(1);
        let candidates = [0, 1, 2, -1, -2].into_iter().map(|offset| json!(start.saturating_add(offset)));
        self.pick(candidates, schema)
    }

    fn impossible_number(&self, schema: &Schema<'_>) -> Option<Json> {
        self.pick([IMPOSSIBLE_ID, IMPOSSIBLE_ID - 1].into_iter().map(Json::from), schema)
    }

    /// Returns the first or the second valid candidate, depending on the variant.
    fn pick(&self, candidates: impl Iterator<Item = Json>, schema: &Schema<'_>) -> Option<Json> {
        candidates.filter(|candidate| schema.accepts(candidate)).take(self.variant.into()).last()
    }

    fn string(&self, name: &str, schema: &Schema<'_>, is_secret: bool) -> Option<Json> {
        // These are the members of an enum that is too ambiguous for a type.
        if let Some(member) = elements(schema.keyword("enum")).first() {
            return Some(member.as_str().map_or_else(|| json!(member.to_string()), Json::from));
        }
        if schema.text("format") == "uuid" {
            return None;
        }
        if let Some(text) = self.formatted_text(name, schema) {
            return Some(text);
        }

        // Output is redacted wherever it contains a secret, so this must differ from the names.
        if is_secret {
            return Some(json!(format!("Example-Secret-{}", self.variant)));
        }

        let documented = [schema.keyword("example"), &schema.keyword("examples")[0], schema.keyword("default")];
        match documented.into_iter().find_map(Json::as_str) {
            // The server might contact an address from the document.
            Some(example) if example.contains("://") => Some(placeholder_url(&self.invented())),
            Some(example) if example.contains('@') => Some(placeholder_email(&self.invented())),
            Some(example) if has_fixed_format(name) => Some(json!(example)),
            // A string can have a format that the document does not declare.
            _ if self.is_optional && !is_listed(FREE_TEXT_WORDS, &singular(&last_word(name))) => None,
            _ => self.text(schema),
        }
    }

    /// A string in a standard format. Addresses come from the ranges that are reserved for examples.
    fn formatted_text(&self, name: &str, schema: &Schema<'_>) -> Option<Json> {
        let text = self.invented();
        let variant = self.variant;

        Some(match (schema.text("format"), last_word(name).as_str()) {
            ("email", _) | (_, "email") => placeholder_email(&text),
            ("uri" | "url", _) | (_, "uri" | "url" | "website") => placeholder_url(&text),
            ("hostname", _) => json!(format!("{text}.example.invalid")),
            ("ipv4", _) => json!(format!("192.0.2.{variant}")),
            ("ipv6", _) => json!(format!("2001:db8::{variant}")),
            ("date-time", _) => json!(format!("2099-01-0{variant}T12:00:00Z")),
            ("date", _) => json!(format!("2099-01-0{variant}")),
            ("uuid", _) => json!(format!("c4ec0000-0000-4000-8000-00000000000{variant}")),
            ("byte", _) => json!(if variant == 1 { "Y2hlY2sx" } else { "Y2hlY2sy" }),
            _ => return None,
        })
    }

    fn invented(&self) -> String {
        invented_text(self.noun, self.variant)
    }

    /// An invented string within the schema's limits for its length.
    fn text(&self, schema: &Schema<'_>) -> Option<Json> {
        let limit = |keyword: &str| schema.integer(keyword).and_then(|limit| usize::try_from(limit).ok());
        let minimum = limit("minLength").unwrap_or(0);
        let maximum = limit("maxLength").unwrap_or(usize::MAX);
        if maximum < MIN_INVENTED_LENGTH || minimum > MAX_INVENTED_LENGTH {
            return None;
        }

        // Shorten or pad the noun, so that the string still ends with the variant.
        let fixed_length = invented_text("", self.variant).len();
        let length = self.noun.len().max(minimum.saturating_sub(fixed_length)).min(maximum - fixed_length);
        let noun: String = self.noun.chars().chain(std::iter::repeat('x')).take(length).collect();
        Some(json!(invented_text(&noun, self.variant)))
    }

    fn list(&self, name: &str, schema: &Schema<'_>, item: &Schema<'_>, is_secret: bool) -> Option<Json> {
        // A list of numbers usually holds IDs, and the server would reject impossible ones.
        let item_name = singular(name);
        let is_number = matches!(item.kind, Kind::Integer | Kind::Number);
        if is_number && !is_quantity(name) && !is_quantity(&item_name) && item.keyword("enum").is_null() {
            return None;
        }

        let item_name = if is_quantity(name) { name } else { &item_name };
        let mut items = vec![self.optional(item_name, item, is_secret)?];

        // Two items in descending order show whether the server sorts the list, or numbers its items.
        let first_variant = Sampler { variant: 1, ..*self };
        if *schema.keyword("maxItems") != 1 {
            items.extend(first_variant.optional(item_name, item, is_secret));
            items.dedup();
        }
        Some(Json::Array(items))
    }

    fn map(&self, schema: &Schema<'_>, item: &Schema<'_>, is_secret: bool) -> Option<Json> {
        let mut map = Map::new();
        map.insert("check".to_owned(), self.optional("value", item, is_secret)?);

        // A second key shows whether an update can remove one key and keep the other.
        let first_variant = Sampler { variant: 1, ..*self };
        if *schema.keyword("maxProperties") != 1 {
            map.insert("checkother".to_owned(), first_variant.optional("value", item, is_secret)?);
        }
        Some(Json::Object(map))
    }

    fn object(&self, name: &str, schema: &Schema<'_>) -> Option<Json> {
        let mut object = Map::new();
        for (script_name, field) in named_fields(schema.fields()) {
            let value = if field.schema.is("readOnly") {
                None
            } else if field.is_in_example() {
                Some(Sampler { is_optional: false, ..*self }.required(
                    field.name,
                    &field.schema,
                    field.suggests_secret(),
                ))
            } else if self.is_complete && field.variants == Variants::All {
                Sampler { is_optional: true, ..*self }.optional(field.name, &field.schema, field.suggests_secret())
            } else {
                None
            };

            let key = if is_open(schema) { field.name.to_owned() } else { script_name };
            object.extend(value.map(|value| (key, value)));
        }

        // An object with an `id` input, as in `owner: { id }`, stands for another object.
        let is_reference = self.is_reference(name, schema) && schema.field("id").is_some();
        (!is_reference).then_some(Json::Object(object))
    }
}

fn is_listed(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

/// Whether a name is that of a string such as `timezone` or `country_code`.
fn has_fixed_format(name: &str) -> bool {
    words(name).iter().rfind(|word| *word != "code").is_some_and(|word| is_listed(FORMAT_WORDS, word))
}

/// Whether a name is that of a measurement, such as `disk_size` or `max_users`.
fn is_quantity(name: &str) -> bool {
    let words = words(name);
    let is_limit = words.first().is_some_and(|first| is_listed("max maximum min minimum num", first));

    is_limit || words.last().is_some_and(|last| is_listed(QUANTITY_WORDS, last))
}
