//! The schema-independent steps of redacting a value.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Number, Value, ValueKind};
use denobridge_core::limits::MAX_DEPTH;
use denobridge_core::mask::{MASK, names_a_secret};
use serde_json::{Map, Value as Json};

use super::View;
use super::allowed::Allowed;
use super::lookup::{Lookup, unused};
use super::paths::{Step, Trail};
use super::secrets::{Reach, is_pulumi_secret, reach_of_marks};
use crate::configuration::{Dynamic, Values};

/// Doubles represent every integer up to this one exactly.
const MAXIMUM_EXACT_INTEGER: i64 = 1 << 53;

/// The result of redacting part of a value.
pub(super) enum Part {
    /// The JSON to send.
    Sent(Json),
    /// Omitted, with its path recorded as redacted or unknown.
    Absent,
}

impl Part {
    pub(super) fn or_null(self) -> Json {
        match self {
            Self::Sent(json) => json,
            Self::Absent => Json::Null,
        }
    }
}

/// Redacts one element or field.
pub(super) type Each<'e, 'p> = dyn FnMut(&mut Projection<'p>, &Value, &Allowed<'p>) -> Part + 'e;

/// The state of redacting one value for one view.
pub(super) struct Projection<'p> {
    view: View<'p>,
    known: &'p Lookup<'p>,
    trail: Trail,
    pub(super) redacted: Vec<String>,
    pub(super) unknown: Vec<String>,
}

impl<'p> Projection<'p> {
    pub(super) fn new(view: View<'p>, known: &'p Lookup<'p>) -> Self {
        Self { view, known, trail: Trail::default(), redacted: Vec::new(), unknown: Vec::new() }
    }

    /// Whether secrets with this reach are hidden from the integration.
    pub(super) fn hides(&self, reach: Reach) -> bool {
        reach >= self.hidden_from()
    }

    /// Whether dynamically typed values are hidden.
    pub(super) fn omits_dynamic(&self) -> bool {
        self.view.dynamic == Dynamic::Omit
    }

    /// Handles hidden, null and unknown values. Returns `None` if the result depends on the contents.
    pub(super) fn whole(&mut self, value: &Value) -> Option<Part> {
        let is_hidden = reach_of_marks(value.marks()).is_some_and(|reach| self.hides(reach));
        if is_hidden || is_pulumi_secret(value) || self.trail.depth() > MAX_DEPTH {
            return Some(self.redact());
        }
        match value.kind() {
            ValueKind::Null(_) => Some(Part::Sent(Json::Null)),
            ValueKind::Unknown(..) => {
                self.unknown.push(self.trail.text());
                Some(Part::Absent)
            }
            _ => None,
        }
    }

    /// Omits the current value and records its path.
    pub(super) fn redact(&mut self) -> Part {
        self.redacted.push(self.trail.text());
        Part::Absent
    }

    pub(super) fn object(&mut self, value: &Value, fill: impl FnOnce(&mut Self, &mut Map<String, Json>)) -> Part {
        if let Some(part) = self.whole(value) {
            return part;
        }
        let mut members = Map::new();
        fill(self, &mut members);
        Part::Sent(Json::Object(members))
    }

    /// Adds a field that a schema or type declares.
    pub(super) fn attribute_member(
        &mut self,
        members: &mut Map<String, Json>,
        name: &str,
        allowed: &Allowed<'p>,
        part: impl FnOnce(&mut Self, &Allowed<'p>) -> Part,
    ) {
        let allowed = allowed.attribute(name);
        let sent = self.within(Step::Attribute(name), |projection| {
            if allowed.is_nothing() { projection.redact() } else { part(projection, &allowed) }
        });
        if let Part::Sent(json) = sent {
            members.insert(name.to_owned(), json);
        }
    }

    /// Redacts a list or tuple, preserving indices.
    pub(super) fn items(&mut self, items: &[Value], allowed: &Allowed<'p>, each: &mut Each<'_, 'p>) -> Part {
        let place =
            |(at, item)| self.within(Step::position(at), |projection| each(projection, item, allowed)).or_null();
        Part::Sent(items.iter().enumerate().map(place).collect())
    }

    /// Redacts a set, dropping omitted elements.
    pub(super) fn set(&mut self, items: &[Value], allowed: &Allowed<'p>, each: &mut Each<'_, 'p>) -> Part {
        let mut sent = Vec::with_capacity(items.len());
        for item in items {
            let noted = (self.redacted.len(), self.unknown.len());
            let part = self.within(Step::position(sent.len()), |projection| each(projection, item, allowed));
            match part {
                Part::Sent(json) => sent.push(json),
                Part::Absent => {
                    let nowhere = self.within(Step::Element, |projection| projection.trail.text());
                    for (paths, length) in [(&mut self.redacted, noted.0), (&mut self.unknown, noted.1)] {
                        if paths.len() > length {
                            paths.truncate(length);
                            paths.extend((paths.last() != Some(&nowhere)).then(|| nowhere.clone()));
                        }
                    }
                }
            }
        }
        Part::Sent(Json::Array(sent))
    }

    /// Redacts a map. If `is_open`, a key's name can mark its value as a secret.
    pub(super) fn entries(
        &mut self,
        entries: &BTreeMap<Arc<str>, Value>,
        allowed: &Allowed<'p>,
        is_open: bool,
        each: &mut Each<'_, 'p>,
    ) -> Part {
        let mut members = Map::new();
        let mut hides_any = false;
        for (key, value) in entries {
            let allowed = allowed.key(key);
            if allowed.is_nothing() || (!allowed.is_whole() && is_leaf(value)) {
                hides_any = true;
                continue;
            }
            self.open_member(&mut members, (key, |name| Step::Key(name)), is_open, |projection| {
                each(projection, value, &allowed)
            });
        }
        if hides_any {
            // Record the map's path, because the keys of hidden elements are hidden too.
            self.redacted.push(self.trail.text());
        }
        Part::Sent(Json::Object(members))
    }

    /// The attributes of an object that no schema describes.
    pub(super) fn open_object(
        &mut self,
        attributes: &BTreeMap<Arc<str>, Value>,
        allowed: &Allowed<'p>,
        each: &mut Each<'_, 'p>,
    ) -> Part {
        let mut members = Map::new();
        for (name, value) in attributes {
            let allowed = allowed.attribute(name);
            self.open_member(&mut members, (name, |name| Step::Attribute(name)), true, |projection| {
                if allowed.is_nothing() { projection.redact() } else { each(projection, value, &allowed) }
            });
        }
        Part::Sent(Json::Object(members))
    }

    /// Adds a field whose name is data, and may itself be a secret.
    fn open_member(
        &mut self,
        members: &mut Map<String, Json>,
        (name, step): (&str, fn(&str) -> Step<'_>),
        is_open: bool,
        part: impl FnOnce(&mut Self) -> Part,
    ) {
        let scrubbed = if is_open { self.known.scrub_name(name) } else { self.known.scrub_key(name) };
        let is_secret = scrubbed != name && self.known.has_secret(name, self.hidden_from());
        let shown = if is_secret { unused(members, MASK.to_owned()) } else { name.to_owned() };
        let sent = self.within(step(&shown), |projection| {
            let is_named_secret = is_open && projection.view.values != Values::Full && names_a_secret(name);
            if is_named_secret { projection.redact() } else { part(projection) }
        });
        if let Part::Sent(json) = sent {
            members.insert(shown, json);
        }
    }

    /// Redacts a primitive.
    pub(super) fn leaf(&mut self, value: &Value, allowed: &Allowed<'p>) -> Part {
        if !allowed.is_whole() {
            return self.redact();
        }
        match value.kind() {
            ValueKind::Bool(value) => Part::Sent(Json::Bool(*value)),
            ValueKind::Number(number) if self.known.is_secret(&number.to_string(), self.hidden_from()) => self.redact(),
            ValueKind::Number(number) => Part::Sent(number_json(number)),
            ValueKind::String(text) if self.known.has_secret(text, self.hidden_from()) => {
                self.redacted.push(self.trail.text());
                Part::Sent(MASK.into())
            }
            ValueKind::String(text) => Part::Sent((&**text).into()),
            // Collections and unknown values are handled earlier.
            _ => self.redact(),
        }
    }

    fn hidden_from(&self) -> Reach {
        if self.view.values == Values::Full { Reach::Nobody } else { Reach::Full }
    }

    fn within<T>(&mut self, step: Step<'_>, then: impl FnOnce(&mut Self) -> T) -> T {
        let length = self.trail.enter(step);
        let result = then(self);
        self.trail.leave(length);
        result
    }
}

fn is_leaf(value: &Value) -> bool {
    !matches!(
        value.kind(),
        ValueKind::List(..) | ValueKind::Set(..) | ValueKind::Map(..) | ValueKind::Object(_) | ValueKind::Tuple(_)
    )
}

/// Encodes a number, as a string if a double would lose precision.
fn number_json(number: &Number) -> Json {
    let text = number.to_string();
    let is_exact = match number.to_i64() {
        Some(integer) => integer.unsigned_abs() <= MAXIMUM_EXACT_INTEGER.unsigned_abs(),
        None => text.contains('.') && Number::from_f64(number.to_f64()).as_ref() == Some(number),
    };
    if is_exact { serde_json::from_str(&text).unwrap_or(Json::String(text)) } else { Json::String(text) }
}
