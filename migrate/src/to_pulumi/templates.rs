//! Converts strings that an expression computes to templates and JSON documents, which keep their references.

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::ops::Range;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value as Json;

use super::expressions::{ExpressionBuilder, InputPath};
use super::references::OutputLink;
use crate::portability::{MAX_INLINE_JSON_LENGTH, parse_json_document};
use crate::program::Expression;
use crate::terraform::origins::ValueOrigins;

/// The text that is left to convert: one string, or the strings of a JSON document with one separator after each.
struct TemplateCursor<'o> {
    offset: usize,
    links: VecDeque<(Range<usize>, OutputLink)>,
    /// The literals that are not secret. `None` if the string has no secret.
    public: Option<Vec<&'o str>>,
}

impl TemplateCursor<'_> {
    /// Whether a piece has nothing but punctuation and literals that the configuration shows in plaintext.
    fn is_public(&self, piece: &str) -> bool {
        let Some(public) = &self.public else { return true };
        let rest = public.iter().fold(piece.to_owned(), |rest, literal| rest.replace(literal, " "));
        // Secret punctuation is only harmless if there is little of it.
        !rest.contains(char::is_alphanumeric) && rest.split_whitespace().all(|run| run.len() <= MAX_PUNCTUATION)
    }
}

const MAX_PUNCTUATION: usize = 3;

impl ExpressionBuilder<'_> {
    /// Converts the result of `base64encode`, if its argument uses a resource.
    pub(super) fn convert_base64(&mut self, text: &str, origins: &ValueOrigins, at: &InputPath) -> Option<Expression> {
        let (user, plain) = (self.owner.resource?, origins.encoded.as_deref()?);
        let uses = plain.references.len() + plain.parts.len();
        // Otherwise another branch of the expression uses a resource too.
        let is_only_use = uses > 0 && uses == origins.references.len() + origins.parts.len();
        let decoded = String::from_utf8(STANDARD.decode(text).ok().filter(|_| is_only_use)?).ok()?;
        let at = &mut at.clone();
        at.is_secret |= self.secrets.contains(text);
        let argument = match self.references.find_exact(user, plain, &decoded.as_str().into()) {
            Some(link) => self.add_reference(link, at),
            None if plain.references.is_empty() => self.convert_computed_string(&decoded, plain, at),
            None => return None,
        };
        Some(Expression::Base64(Box::new(argument)))
    }

    pub(super) fn convert_computed_string(&mut self, text: &str, origins: &ValueOrigins, at: &InputPath) -> Expression {
        let document = parse_json_document(text);
        let mut searched = String::new();
        match &document {
            Some(document) => collect_strings(document, &mut searched),
            None => searched.push_str(text),
        }
        let user = self.owner.resource;
        let links = user
            .map(|user| self.references.find_embedded(user, origins, &searched, document.is_none()))
            .unwrap_or_default();
        self.record_indirect_dependencies(
            origins,
            &links.iter().map(|(_, link)| link.resource).collect::<Vec<_>>(),
            at,
        );

        let (is_secret, has_secret_link) =
            (at.is_secret || self.secrets.contains(text), links.iter().any(|(_, it)| it.is_secret));
        if links.is_empty() && is_secret {
            return self.secret_expression(text, at);
        }
        // If nothing else explains why the string is secret, its literals may be the secret.
        let is_explained = has_secret_link || origins.is_sensitive;
        let mut public: Vec<_> = origins.public.iter().map(String::as_str).collect();
        public.retain(|literal| is_explained && !literal.is_empty() && !self.secrets.contains(literal));
        public.sort_by_key(|literal| Reverse(literal.len()));
        let has_links = !links.is_empty();
        let mut remainder = TemplateCursor { offset: 0, links: links.into(), public: is_secret.then_some(public) };
        let whole = match document.filter(|_| has_links || text.len() > MAX_INLINE_JSON_LENGTH) {
            Some(document) if has_public_structure(&document, &remainder) => {
                Expression::Json(Box::new(self.convert_json(&document, &mut remainder, at)))
            }
            Some(_) => {
                self.record_indirect_dependencies(origins, &[], at);
                return self.secret_expression(text, at);
            }
            None => self.convert_template(text, &mut remainder, at),
        };
        if is_secret && !has_secret_link { Expression::Secret(Box::new(whole)) } else { whole }
    }

    /// Converts the next string of the remainder.
    fn convert_template(&mut self, text: &str, remainder: &mut TemplateCursor<'_>, at: &InputPath) -> Expression {
        let (start, mut parts, mut position, mut plain) = (remainder.offset, Vec::new(), 0, at.clone());
        plain.is_secret = false;
        remainder.offset += text.len() + 1;
        loop {
            let next = remainder.links.front().filter(|(range, _)| range.start < remainder.offset).cloned();
            let piece = &text[position..next.as_ref().map_or(text.len(), |(range, _)| range.start - start)];
            if !piece.is_empty() {
                parts.push(if remainder.is_public(piece) {
                    Expression::String(piece.into())
                } else {
                    self.secret_expression(piece, at)
                });
            }
            let Some((range, link)) = next else { break };
            remainder.links.pop_front();
            parts.push(self.add_reference(link, &plain));
            position = (range.end - start).min(text.len());
        }
        if parts.len() > 1 {
            Expression::Template(parts)
        } else {
            parts.pop().unwrap_or(Expression::String(String::new()))
        }
    }

    fn convert_json(&mut self, value: &Json, remainder: &mut TemplateCursor<'_>, at: &InputPath) -> Expression {
        match value {
            Json::Array(items) => {
                Expression::List(items.iter().map(|item| self.convert_json(item, remainder, at)).collect())
            }
            Json::Object(entries) => {
                let entry = |(key, entry): (&String, _)| {
                    (key.clone(), self.convert_json(entry, remainder, &at.child(&format!(".{key}"), [])))
                };
                Expression::Map(entries.iter().map(entry).collect())
            }
            Json::String(text) => self.convert_template(text, remainder, at),
            Json::Number(number) => Expression::Number(number.as_f64().unwrap_or_default()),
            Json::Bool(flag) => Expression::Bool(*flag),
            Json::Null => Expression::Null,
        }
    }
}

fn collect_strings(value: &Json, out: &mut String) {
    match value {
        Json::String(text) => out.extend([text, "\0"]),
        Json::Array(items) => items.iter().for_each(|item| collect_strings(item, out)),
        Json::Object(entries) => entries.values().for_each(|entry| collect_strings(entry, out)),
        _ => {}
    }
}

/// Whether the program can show the keys and numbers of a document.
fn has_public_structure(value: &Json, remainder: &TemplateCursor<'_>) -> bool {
    match value {
        Json::Array(items) => items.iter().all(|item| has_public_structure(item, remainder)),
        Json::Object(entries) => {
            entries.iter().all(|(key, it)| remainder.is_public(key) && has_public_structure(it, remainder))
        }
        Json::Number(number) => remainder.is_public(&number.to_string()),
        _ => true,
    }
}
