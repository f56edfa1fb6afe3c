//! Recognizes the fields that hold credentials.

use serde_json::Value as Json;

use super::{Field, Kind, Schema};
use crate::document::{elements, entries};
use crate::names::{is_credential, is_credential_field, is_metadata, last_word};

const SECRECY_KEYWORDS: [&str; 3] = ["x-sensitive", "x-secret", "x-ms-secret"];
const SECRECY_PHRASES: [&str; 5] = ["as sensitive", "is sensitive", "kept secret", "it secret", "confidential"];

/// The field that every JSON Web Key has.
const JWK_TYPE: &str = "kty";
/// The private parts of a JSON Web Key, from RFC 7518.
const JWK_PRIVATE_PARTS: [&str; 8] = ["d", "dp", "dq", "k", "oth", "p", "q", "qi"];

impl<'d> Schema<'d> {
    /// Whether the document marks the value or its elements as secret, as opposed to only suggesting it.
    pub(crate) fn is_marked_secret(&self) -> bool {
        let is_marked = self.text("format") == "password" || SECRECY_KEYWORDS.iter().any(|keyword| self.is(keyword));
        is_marked || self.element().is_some_and(Self::is_marked_secret)
    }

    /// Whether the document marks the value or its elements as write-only.
    fn is_write_only(&self) -> bool {
        self.is("writeOnly") || self.is("x-write-only") || self.element().is_some_and(Self::is_write_only)
    }

    /// Exempts the value from guesses, unless the document marks it as secret.
    pub(crate) fn mark_as_name(&mut self) {
        self.is_name = !self.is_marked_secret();
    }

    /// Adds the secrets that lie beside this object, which `envelope` holds in the field `wrapper`.
    pub(crate) fn with_secrets_of(mut self, envelope: &Self, wrapper: Option<&str>) -> Self {
        let (Kind::Object(fields), Some(wrapper)) = (&mut self.kind, wrapper) else { return self };

        for field in envelope.fields().iter().filter(|field| field.name != wrapper && field.suggests_secret()) {
            if fields.named(field.name).is_none() {
                fields.push(field.clone());
            }
        }
        self
    }

    /// Marks the private parts of an object that is a JSON Web Key.
    pub(super) fn mark_private_key_parts(&mut self) {
        if let Kind::Object(fields) = &mut self.kind
            && fields.named(JWK_TYPE).is_some()
        {
            for field in fields.iter_mut().filter(|field| JWK_PRIVATE_PARTS.contains(&field.name)) {
                field.schema.is_secret_value = true;
            }
        }
    }

    /// Makes the values of variables sensitive at any depth, including numbers, booleans and enums.
    pub(crate) fn hide_secret_values(&mut self) {
        self.is_secret |= self.is_secret_value;

        match &mut self.kind {
            Kind::Array(element) | Kind::Map(element) => element.hide_secret_values(),
            Kind::Object(fields) => fields.iter_mut().for_each(|field| field.schema.hide_secret_values()),
            _ => {}
        }
    }

    /// Makes the fields that `is_secret` selects sensitive, at any depth. It also learns whether `returned` has each.
    pub(crate) fn hide_fields(&mut self, returned: Option<&Self>, is_secret: &dyn Fn(&Field<'_>, bool) -> bool) {
        match &mut self.kind {
            Kind::Array(element) | Kind::Map(element) => {
                element.hide_fields(returned.and_then(Self::element), is_secret)
            }
            Kind::Object(fields) => {
                for field in fields.iter_mut() {
                    let counterpart = returned.and_then(|returned| field.counterpart_in(returned));

                    field.schema.is_secret |= is_secret(field, counterpart.is_some());
                    field.schema.hide_fields(counterpart.as_ref(), is_secret);
                }
            }
            _ => {}
        }
    }

    /// Whether the text of any variant, or of its elements, mentions a private key.
    fn mentions_private_key(&self) -> bool {
        let texts = self.sources.iter().flat_map(|source| [&source["description"], &source["title"]]);

        texts.filter_map(Json::as_str).any(|text| text.to_lowercase().contains("private key"))
            || self.element().is_some_and(Self::mentions_private_key)
    }

    /// Whether a documented value is a URL with a password.
    fn shows_url_password(&self) -> bool {
        let values = [self.keyword("example"), self.keyword("default")].into_iter();
        values.chain(elements(self.keyword("examples"))).filter_map(Json::as_str).any(has_url_password)
    }
}

impl Field<'_> {
    /// Whether plans must hide the value.
    pub(crate) fn is_hidden(&self) -> bool {
        self.schema.is_concealed || self.is_sensitive()
    }

    /// Whether the value can be any text, and is not the name that the user gives the object.
    pub(crate) fn is_free_text(&self) -> bool {
        let inner = self.schema.innermost();
        matches!(inner.kind, Kind::String) && !inner.text("format").starts_with("date") && !self.schema.is_name
    }

    /// Whether the document or a name suggests that the value is secret, or not returned.
    pub(crate) fn is_sensitive(&self) -> bool {
        self.suggests_secret() || (self.schema.is_write_only() && !self.schema.is_name)
    }

    /// Whether the value is likely to be a credential, or is untyped and may contain one.
    pub(crate) fn suggests_secret(&self) -> bool {
        let schema = self.schema.element().unwrap_or(&self.schema);

        // A part of an ID can lack a schema of its own.
        let is_credential = if self.schema.sources.is_empty() { is_credential } else { is_credential_field };

        // A flag such as `allow_credentials` holds no credential.
        let inner_fields = schema.sources.iter().flat_map(|source| entries(&source["properties"]));
        let mut inner_fields = inner_fields.filter(|(_, inner)| inner["type"] != "boolean");

        match schema.kind {
            _ if self.schema.is_secret => true,
            _ if self.schema.is_name => false,
            Kind::Any | Kind::Truncated if inner_fields.any(|(name, _)| name == JWK_TYPE || is_credential(name)) => {
                true
            }
            Kind::Boolean | Kind::Integer | Kind::Number | Kind::Enum(_) => false,
            _ if self.schema.is_secret_value => true,
            Kind::String if SECRECY_PHRASES.iter().any(|phrase| self.schema.text("description").contains(phrase)) => {
                true
            }
            Kind::String if schema.shows_url_password() => true,
            _ if self.schema.mentions_private_key() && !is_metadata(self.name) => true,
            // Without declared fields, the private parts cannot be marked on their own.
            _ if matches!(last_word(self.name).as_str(), "jwk" | "jwks") && schema.fields().is_empty() => true,
            _ => is_credential(self.name) || schema.text("format") == "password" || schema.is("x-sensitive"),
        }
    }

    /// Whether the field, or one at any depth in it, is hidden.
    pub(crate) fn contains_sensitive(&self) -> bool {
        self.is_hidden() || self.schema.innermost().fields().iter().any(Self::contains_sensitive)
    }
}

/// Whether a string has a URL such as `postgres://user:password@host`.
fn has_url_password(text: &str) -> bool {
    let Some((_, rest)) = text.split_once("://") else { return false };
    let authority = rest.split(['/', '?', '#', ' ']).next().unwrap_or_default();

    authority.rsplit_once('@').is_some_and(|(user, _)| user.contains(':'))
}
