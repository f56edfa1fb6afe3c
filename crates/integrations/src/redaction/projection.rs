//! The schema-independent steps of redacting a value.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Number, Value, ValueKind};
use denobridge_core::limits::MAX_DEPTH;
use denobridge_core::mask::{MASK, names_a_secret};
use serde_json::{Map, Value as Json};

use super::View;
use super::allowlist::Allowlist;
use super::arguments::NamePath;
use super::known_secrets::leaf_text;
use super::lookup::{SecretLookup, unique_name};
use super::paths::{PathBuilder, PathSegment};
use super::secrets::{SecrecyLevel, is_pulumi_secret, marks_secrecy};
use crate::configuration::{DynamicMode, ValueMode};

/// The limit up to which a double represents every integer exactly.
const MAX_EXACT_INTEGER: i64 = 1 << 53;

/// The result of redacting part of a value.
pub(super) enum ProjectedValue {
    /// The JSON to send.
    Visible(Json),
    /// The value is omitted, and its path is recorded as redacted or unknown.
    Omitted,
}

impl ProjectedValue {
    pub(super) fn or_null(self) -> Json {
        match self {
            Self::Visible(json) => json,
            Self::Omitted => Json::Null,
        }
    }
}

/// Redacts one element or field.
pub(super) type ProjectFn<'e, 'p> = dyn FnMut(&mut Projection<'p>, &Value, &Allowlist<'p>) -> ProjectedValue + 'e;

/// The state of redacting one value for one view.
pub(super) struct Projection<'p> {
    view: View<'p>,
    known: &'p SecretLookup<'p>,
    path: PathBuilder,
    names: NamePath,
    pub(super) redacted: Vec<String>,
    pub(super) unknown: Vec<String>,
}

impl<'p> Projection<'p> {
    pub(super) fn new(view: View<'p>, known: &'p SecretLookup<'p>) -> Self {
        Self {
            view,
            known,
            path: PathBuilder::default(),
            names: NamePath::default(),
            redacted: Vec::new(),
            unknown: Vec::new(),
        }
    }

    /// Returns `true` if secrets at this level are hidden from the integration.
    pub(super) fn hides(&self, level: SecrecyLevel) -> bool {
        level >= self.view.min_hidden_level()
    }

    /// Returns `true` if dynamically typed values are hidden.
    pub(super) fn omits_dynamic(&self) -> bool {
        self.view.dynamic == DynamicMode::Omit
    }

    /// Handles hidden, null and unknown values. Returns `None` if the result depends on the contents.
    pub(super) fn project_trivial(&mut self, value: &Value) -> Option<ProjectedValue> {
        let is_hidden = marks_secrecy(value.marks()).is_some_and(|level| self.hides(level));
        if is_hidden || is_pulumi_secret(value) || self.path.depth() > MAX_DEPTH {
            return Some(self.redact());
        }

        match value.kind() {
            ValueKind::Null(_) => Some(ProjectedValue::Visible(Json::Null)),
            ValueKind::Unknown(..) => {
                self.unknown.push(self.path.text());
                Some(ProjectedValue::Omitted)
            }
            _ => None,
        }
    }

    /// Omits the current value and records its path.
    pub(super) fn redact(&mut self) -> ProjectedValue {
        self.redacted.push(self.path.text());
        ProjectedValue::Omitted
    }

    pub(super) fn project_object(
        &mut self,
        value: &Value,
        fill: impl FnOnce(&mut Self, &mut Map<String, Json>),
    ) -> ProjectedValue {
        if let Some(projected) = self.project_trivial(value) {
            return projected;
        }

        let mut fields = Map::new();
        fill(self, &mut fields);
        ProjectedValue::Visible(Json::Object(fields))
    }

    /// Adds a field that a schema or type declares.
    pub(super) fn add_declared_field(
        &mut self,
        fields: &mut Map<String, Json>,
        name: &str,
        allowed: &Allowlist<'p>,
        project: impl FnOnce(&mut Self, &Allowlist<'p>) -> ProjectedValue,
    ) {
        let allowed = allowed.for_attribute(name);
        let projected = self.with_segment(PathSegment::Attribute(name), |projection| {
            if allowed.is_hidden() { projection.redact() } else { project(projection, &allowed) }
        });

        if let ProjectedValue::Visible(json) = projected {
            fields.insert(name.to_owned(), json);
        }
    }

    /// Redacts a list or tuple, preserving indices.
    pub(super) fn project_list(
        &mut self,
        items: &[Value],
        allowed: &Allowlist<'p>,
        project_item: &mut ProjectFn<'_, 'p>,
    ) -> ProjectedValue {
        let mut elements = Vec::with_capacity(items.len());
        for (index, item) in items.iter().enumerate() {
            let segment = PathSegment::from_index(index);
            let projected = self.with_segment(segment, |projection| project_item(projection, item, allowed));
            elements.push(projected.or_null());
        }

        ProjectedValue::Visible(Json::Array(elements))
    }

    /// Redacts a set, dropping omitted elements.
    pub(super) fn project_set(
        &mut self,
        items: &[Value],
        allowed: &Allowlist<'p>,
        project_item: &mut ProjectFn<'_, 'p>,
    ) -> ProjectedValue {
        let mut visible = Vec::with_capacity(items.len());

        for item in items {
            let redacted_before = self.redacted.len();
            let unknown_before = self.unknown.len();

            let segment = PathSegment::from_index(visible.len());
            match self.with_segment(segment, |projection| project_item(projection, item, allowed)) {
                ProjectedValue::Visible(json) => visible.push(json),
                ProjectedValue::Omitted => {
                    // An omitted element has no index, so its paths would refer to the next element.
                    let element_path = self.with_segment(PathSegment::Element, |projection| projection.path.text());
                    collapse_paths(&mut self.redacted, redacted_before, &element_path);
                    collapse_paths(&mut self.unknown, unknown_before, &element_path);
                }
            }
        }

        ProjectedValue::Visible(Json::Array(visible))
    }

    /// Redacts a map. In a map without a schema, a key such as `password` marks its value as a secret.
    pub(super) fn project_map(
        &mut self,
        entries: &BTreeMap<Arc<str>, Value>,
        allowed: &Allowlist<'p>,
        is_schemaless: bool,
        project_item: &mut ProjectFn<'_, 'p>,
    ) -> ProjectedValue {
        let mut fields = Map::new();
        let mut has_hidden_elements = false;

        for (key, value) in entries {
            // The allowlist can expose part of a collection, but a leaf is sent only if it is allowed as a whole.
            let allowed = allowed.for_key(key);
            if allowed.is_hidden() || (!allowed.is_fully_visible() && is_leaf(value)) {
                has_hidden_elements = true;
                continue;
            }

            self.add_dynamic_field(
                &mut fields,
                key,
                |name| PathSegment::Key(name),
                is_schemaless,
                |projection| project_item(projection, value, &allowed),
            );
        }

        if has_hidden_elements {
            self.record_hidden_keys();
        }
        ProjectedValue::Visible(Json::Object(fields))
    }

    /// Redacts the attributes of an object that has no schema.
    pub(super) fn project_dynamic_object(
        &mut self,
        attributes: &BTreeMap<Arc<str>, Value>,
        allowed: &Allowlist<'p>,
        project_item: &mut ProjectFn<'_, 'p>,
    ) -> ProjectedValue {
        let is_schemaless = true;
        let mut fields = Map::new();

        for (name, value) in attributes {
            let allowed = allowed.for_attribute(name);
            self.add_dynamic_field(
                &mut fields,
                name,
                |name| PathSegment::Attribute(name),
                is_schemaless,
                |projection| {
                    if allowed.is_hidden() { projection.redact() } else { project_item(projection, value, &allowed) }
                },
            );
        }

        ProjectedValue::Visible(Json::Object(fields))
    }

    /// Adds a field whose name comes from the value rather than from a schema, and may therefore contain a secret.
    fn add_dynamic_field(
        &mut self,
        fields: &mut Map<String, Json>,
        name: &str,
        to_segment: fn(&str) -> PathSegment<'_>,
        is_schemaless: bool,
        project: impl FnOnce(&mut Self) -> ProjectedValue,
    ) {
        // Mask the name itself if it contains a secret that is hidden from this integration.
        let scrubbed_name = if is_schemaless { self.known.scrub_name(name) } else { self.known.scrub_key(name) };
        let name_contains_secret = scrubbed_name != name && self.known.hides_string(name, self.view.min_hidden_level());
        let visible_name = if name_contains_secret { unique_name(fields, MASK.to_owned()) } else { name.to_owned() };
        if name_contains_secret {
            self.record_hidden_keys();
        }

        // Without a schema, a name such as `password` suggests that the value is a secret.
        let projected = self.with_segment(to_segment(&visible_name), |projection| {
            let hides_value = is_schemaless && projection.view.values != ValueMode::Full && names_a_secret(name);
            if hides_value { projection.redact() } else { project(projection) }
        });

        if let ProjectedValue::Visible(json) = projected {
            fields.insert(visible_name, json);
        }
    }

    /// Redacts a primitive.
    pub(super) fn project_leaf(&mut self, value: &Value, allowed: &Allowlist<'p>) -> ProjectedValue {
        if !allowed.is_fully_visible() {
            return self.redact();
        }

        let level = self.view.min_hidden_level();
        let is_revealed = || self.known.reveals_argument(&self.names, &leaf_text(value), level);

        match value.kind() {
            ValueKind::Bool(value) => ProjectedValue::Visible(Json::Bool(*value)),
            ValueKind::Number(number) if self.known.hides_number(&number.to_string(), level) && !is_revealed() => {
                self.redact()
            }
            ValueKind::Number(number) => ProjectedValue::Visible(number_to_json(number)),
            ValueKind::String(text) if self.known.hides_string(text, level) && !is_revealed() => {
                self.redacted.push(self.path.text());
                ProjectedValue::Visible(MASK.into())
            }
            ValueKind::String(text) => ProjectedValue::Visible((&**text).into()),
            // Collections and unknown values are handled earlier.
            _ => self.redact(),
        }
    }

    /// Records the path of a map or object that is sent without some of its keys.
    fn record_hidden_keys(&mut self) {
        let path = self.path.text();
        if !self.redacted.contains(&path) {
            self.redacted.push(path);
        }
    }

    fn with_segment<T>(&mut self, segment: PathSegment<'_>, visit: impl FnOnce(&mut Self) -> T) -> T {
        let parent_length = self.path.push(segment);
        let result = if let PathSegment::Attribute(name) | PathSegment::Key(name) = segment {
            self.names.push(name);
            let result = visit(self);
            self.names.pop();
            result
        } else {
            visit(self)
        };

        self.path.pop(parent_length);
        result
    }
}

/// Replaces the paths from index `start` onwards, if there are any, with a single `replacement`.
fn collapse_paths(paths: &mut Vec<String>, start: usize, replacement: &str) {
    if paths.len() <= start {
        return;
    }

    paths.truncate(start);
    if paths.last().is_none_or(|last| last != replacement) {
        paths.push(replacement.to_owned());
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

    if is_exact && let Ok(json) = serde_json::from_str(&text) {
        return json;
    }
    Json::String(text)
}
