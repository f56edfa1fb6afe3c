//! The schema-independent steps of redacting a value.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Number, Value, ValueKind};
use denobridge_core::limits::MAX_DEPTH;
use denobridge_core::mask::{MASK, names_a_secret};
use serde_json::{Map, Value as Json};

use super::View;
use super::allowlist::Allowlist;
use super::lookup::{Lookup, unique_name};
use super::paths::{PathBuilder, Step};
use super::secrets::{Reach, is_pulumi_secret, marks_reach};
use crate::configuration::{Dynamic, Values};

/// Doubles represent every integer up to this one exactly.
const MAX_EXACT_INTEGER: i64 = 1 << 53;

/// The result of redacting part of a value.
pub(super) enum Projected {
    /// The JSON to send.
    Visible(Json),
    /// Omitted, with its path recorded as redacted or unknown.
    Omitted,
}

impl Projected {
    pub(super) fn or_null(self) -> Json {
        match self {
            Self::Visible(json) => json,
            Self::Omitted => Json::Null,
        }
    }
}

/// Redacts one element or field.
pub(super) type Visitor<'e, 'p> = dyn FnMut(&mut Projection<'p>, &Value, &Allowlist<'p>) -> Projected + 'e;

/// The state of redacting one value for one view.
pub(super) struct Projection<'p> {
    view: View<'p>,
    known: &'p Lookup<'p>,
    trail: PathBuilder,
    pub(super) redacted: Vec<String>,
    pub(super) unknown: Vec<String>,
}

impl<'p> Projection<'p> {
    pub(super) fn new(view: View<'p>, known: &'p Lookup<'p>) -> Self {
        Self { view, known, trail: PathBuilder::default(), redacted: Vec::new(), unknown: Vec::new() }
    }

    /// Whether secrets with this reach are hidden from the integration.
    pub(super) fn hides(&self, reach: Reach) -> bool {
        reach >= self.min_hidden_reach()
    }

    /// Whether dynamically typed values are hidden.
    pub(super) fn omits_dynamic(&self) -> bool {
        self.view.dynamic == Dynamic::Omit
    }

    /// Handles hidden, null and unknown values. Returns `None` if the result depends on the contents.
    pub(super) fn try_shortcut(&mut self, value: &Value) -> Option<Projected> {
        let is_hidden = marks_reach(value.marks()).is_some_and(|reach| self.hides(reach));
        if is_hidden || is_pulumi_secret(value) || self.trail.depth() > MAX_DEPTH {
            return Some(self.redact());
        }
        match value.kind() {
            ValueKind::Null(_) => Some(Projected::Visible(Json::Null)),
            ValueKind::Unknown(..) => {
                self.unknown.push(self.trail.text());
                Some(Projected::Omitted)
            }
            _ => None,
        }
    }

    /// Omits the current value and records its path.
    pub(super) fn redact(&mut self) -> Projected {
        self.redacted.push(self.trail.text());
        Projected::Omitted
    }

    pub(super) fn project_object(
        &mut self,
        value: &Value,
        fill: impl FnOnce(&mut Self, &mut Map<String, Json>),
    ) -> Projected {
        if let Some(part) = self.try_shortcut(value) {
            return part;
        }
        let mut members = Map::new();
        fill(self, &mut members);
        Projected::Visible(Json::Object(members))
    }

    /// Adds a field that a schema or type declares.
    pub(super) fn add_declared_field(
        &mut self,
        members: &mut Map<String, Json>,
        name: &str,
        allowed: &Allowlist<'p>,
        part: impl FnOnce(&mut Self, &Allowlist<'p>) -> Projected,
    ) {
        let allowed = allowed.attribute(name);
        let sent = self.with_step(Step::Attribute(name), |projection| {
            if allowed.is_hidden() { projection.redact() } else { part(projection, &allowed) }
        });
        if let Projected::Visible(json) = sent {
            members.insert(name.to_owned(), json);
        }
    }

    /// Redacts a list or tuple, preserving indices.
    pub(super) fn project_list(
        &mut self,
        items: &[Value],
        allowed: &Allowlist<'p>,
        each: &mut Visitor<'_, 'p>,
    ) -> Projected {
        let place =
            |(at, item)| self.with_step(Step::from_index(at), |projection| each(projection, item, allowed)).or_null();
        Projected::Visible(items.iter().enumerate().map(place).collect())
    }

    /// Redacts a set, dropping omitted elements.
    pub(super) fn project_set(
        &mut self,
        items: &[Value],
        allowed: &Allowlist<'p>,
        each: &mut Visitor<'_, 'p>,
    ) -> Projected {
        let mut sent = Vec::with_capacity(items.len());
        for item in items {
            let noted = (self.redacted.len(), self.unknown.len());
            let part = self.with_step(Step::from_index(sent.len()), |projection| each(projection, item, allowed));
            match part {
                Projected::Visible(json) => sent.push(json),
                Projected::Omitted => {
                    let nowhere = self.with_step(Step::Element, |projection| projection.trail.text());
                    for (paths, length) in [(&mut self.redacted, noted.0), (&mut self.unknown, noted.1)] {
                        if paths.len() > length {
                            paths.truncate(length);
                            paths.extend((paths.last() != Some(&nowhere)).then(|| nowhere.clone()));
                        }
                    }
                }
            }
        }
        Projected::Visible(Json::Array(sent))
    }

    /// Redacts a map. If `is_open`, a key's name can mark its value as a secret.
    pub(super) fn project_map(
        &mut self,
        entries: &BTreeMap<Arc<str>, Value>,
        allowed: &Allowlist<'p>,
        is_open: bool,
        each: &mut Visitor<'_, 'p>,
    ) -> Projected {
        let mut members = Map::new();
        let mut hides_any = false;
        for (key, value) in entries {
            let allowed = allowed.key(key);
            if allowed.is_hidden() || (!allowed.is_fully_visible() && is_leaf(value)) {
                hides_any = true;
                continue;
            }
            self.add_dynamic_field(&mut members, (key, |name| Step::Key(name)), is_open, |projection| {
                each(projection, value, &allowed)
            });
        }
        if hides_any {
            // Record the map's path, because the keys of hidden elements are hidden too.
            self.redacted.push(self.trail.text());
        }
        Projected::Visible(Json::Object(members))
    }

    /// The attributes of an object that no schema describes.
    pub(super) fn project_dynamic_object(
        &mut self,
        attributes: &BTreeMap<Arc<str>, Value>,
        allowed: &Allowlist<'p>,
        each: &mut Visitor<'_, 'p>,
    ) -> Projected {
        let mut members = Map::new();
        for (name, value) in attributes {
            let allowed = allowed.attribute(name);
            self.add_dynamic_field(&mut members, (name, |name| Step::Attribute(name)), true, |projection| {
                if allowed.is_hidden() { projection.redact() } else { each(projection, value, &allowed) }
            });
        }
        Projected::Visible(Json::Object(members))
    }

    /// Adds a field whose name is data, and may itself be a secret.
    fn add_dynamic_field(
        &mut self,
        members: &mut Map<String, Json>,
        (name, step): (&str, fn(&str) -> Step<'_>),
        is_open: bool,
        part: impl FnOnce(&mut Self) -> Projected,
    ) {
        let scrubbed = if is_open { self.known.scrub_name(name) } else { self.known.scrub_key(name) };
        let is_secret = scrubbed != name && self.known.has_secret(name, self.min_hidden_reach());
        let shown = if is_secret { unique_name(members, MASK.to_owned()) } else { name.to_owned() };
        let sent = self.with_step(step(&shown), |projection| {
            let is_named_secret = is_open && projection.view.values != Values::Full && names_a_secret(name);
            if is_named_secret { projection.redact() } else { part(projection) }
        });
        if let Projected::Visible(json) = sent {
            members.insert(shown, json);
        }
    }

    /// Redacts a primitive.
    pub(super) fn project_leaf(&mut self, value: &Value, allowed: &Allowlist<'p>) -> Projected {
        if !allowed.is_fully_visible() {
            return self.redact();
        }
        match value.kind() {
            ValueKind::Bool(value) => Projected::Visible(Json::Bool(*value)),
            ValueKind::Number(number) if self.known.is_secret(&number.to_string(), self.min_hidden_reach()) => {
                self.redact()
            }
            ValueKind::Number(number) => Projected::Visible(number_to_json(number)),
            ValueKind::String(text) if self.known.has_secret(text, self.min_hidden_reach()) => {
                self.redacted.push(self.trail.text());
                Projected::Visible(MASK.into())
            }
            ValueKind::String(text) => Projected::Visible((&**text).into()),
            // Collections and unknown values are handled earlier.
            _ => self.redact(),
        }
    }

    fn min_hidden_reach(&self) -> Reach {
        if self.view.values == Values::Full { Reach::Nobody } else { Reach::Full }
    }

    fn with_step<T>(&mut self, step: Step<'_>, then: impl FnOnce(&mut Self) -> T) -> T {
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
fn number_to_json(number: &Number) -> Json {
    let text = number.to_string();
    let is_exact = match number.to_i64() {
        Some(integer) => integer.unsigned_abs() <= MAX_EXACT_INTEGER.unsigned_abs(),
        None => text.contains('.') && Number::from_f64(number.to_f64()).as_ref() == Some(number),
    };
    if is_exact { serde_json::from_str(&text).unwrap_or(Json::String(text)) } else { Json::String(text) }
}
