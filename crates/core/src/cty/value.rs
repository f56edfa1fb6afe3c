//! Values: known, null or unknown, always with a type.

use std::collections::BTreeMap;
use std::sync::Arc;

use unicode_normalization::{UnicodeNormalization, is_nfc};

use super::{Marks, Number, ObjectType, PathStep, Refinement, Type, set};

/// A value with its marks. Cloning costs at most two reference counts.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Value {
    kind: ValueKind,
    marks: Marks,
}

/// The content of a value.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum ValueKind {
    /// A typed null.
    Null(Type),
    /// Unknown until apply, with a type and optional refinement.
    Unknown(Type, Option<Arc<Refinement>>),
    /// A bool.
    Bool(bool),
    /// A number.
    Number(Number),
    /// Text in normalisation form C.
    String(Arc<str>),
    /// Elements with their common type.
    List(Type, Arc<Vec<Value>>),
    /// Elements in canonical order without duplicates, with their common type.
    Set(Type, Arc<Vec<Value>>),
    /// Elements by key, with their common type.
    Map(Type, Arc<BTreeMap<Arc<str>, Value>>),
    /// Attributes by name.
    Object(Arc<BTreeMap<Arc<str>, Value>>),
    /// Elements, each with a type of its own.
    Tuple(Arc<Vec<Value>>),
}

impl From<ValueKind> for Value {
    fn from(kind: ValueKind) -> Self {
        Self { kind, marks: Marks::NONE }
    }
}

impl Value {
    /// Creates a null value of type `ty`.
    #[must_use]
    pub fn null(ty: Type) -> Self {
        ValueKind::Null(ty).into()
    }

    /// Creates an unknown value of type `ty` without refinements.
    #[must_use]
    pub fn unknown(ty: Type) -> Self {
        ValueKind::Unknown(ty, None).into()
    }

    /// Creates an unknown value of type `ty`, with the refinements that apply to that type.
    ///
    /// As in go-cty, the result is canonical: if only one value is possible, that value is returned, and a list of
    /// known length becomes a list of unknown elements.
    #[must_use]
    pub fn unknown_refined(ty: Type, refinement: Refinement) -> Self {
        let refinement = refinement.restrict_to(&ty);
        if let Some(value) = refinement.single_value(&ty) {
            return value;
        }

        if refinement.is_empty() {
            return Self::unknown(ty);
        }
        ValueKind::Unknown(ty, Some(Arc::new(refinement))).into()
    }

    /// Creates a string value, normalised to NFC as Terraform requires.
    #[must_use]
    pub fn string(text: impl AsRef<str>) -> Self {
        let text = text.as_ref();
        ValueKind::String(normalize(text)).into()
    }

    /// Creates a boolean value.
    #[must_use]
    pub fn bool(value: bool) -> Self {
        ValueKind::Bool(value).into()
    }

    /// Creates a number value.
    #[must_use]
    pub fn number(value: impl Into<Number>) -> Self {
        ValueKind::Number(value.into()).into()
    }

    /// Creates a list. The caller must ensure that each item conforms to the `element` type.
    #[must_use]
    pub fn list(element: Type, items: impl IntoIterator<Item = Value>) -> Self {
        ValueKind::List(element, Arc::new(items.into_iter().collect())).into()
    }

    /// Creates a sorted, deduplicated set. As in go-cty, element marks move to the whole set, because an element's
    /// position reveals information about its value.
    #[must_use]
    pub fn set(element: Type, items: impl IntoIterator<Item = Value>) -> Self {
        let mut marks = Marks::NONE;
        let items: Vec<Value> = items
            .into_iter()
            .map(|item| {
                marks = marks.union(item.marks_deep());
                item.without_marks_deep()
            })
            .collect();

        Self { kind: ValueKind::Set(element, Arc::new(set::canonicalize(items))), marks }
    }

    /// Creates a map, normalising its keys to NFC.
    #[must_use]
    pub fn map<K: AsRef<str>>(element: Type, entries: impl IntoIterator<Item = (K, Value)>) -> Self {
        let entries = entries.into_iter().map(|(key, value)| (normalize(key.as_ref()), value)).collect();
        ValueKind::Map(element, Arc::new(entries)).into()
    }

    /// Creates an object from its attributes.
    #[must_use]
    pub fn object<N: Into<Arc<str>>>(attributes: impl IntoIterator<Item = (N, Value)>) -> Self {
        let attributes = attributes.into_iter().map(|(name, value)| (name.into(), value)).collect();
        ValueKind::Object(Arc::new(attributes)).into()
    }

    /// Creates a tuple from its elements.
    #[must_use]
    pub fn tuple(items: impl IntoIterator<Item = Value>) -> Self {
        ValueKind::Tuple(Arc::new(items.into_iter().collect())).into()
    }

    /// Returns the content.
    #[must_use]
    pub fn kind(&self) -> &ValueKind {
        &self.kind
    }

    /// Unwraps the content, dropping the top-level marks.
    #[must_use]
    pub fn into_kind(self) -> ValueKind {
        self.kind
    }

    /// Returns the top-level marks, excluding those of nested values.
    #[must_use]
    pub fn marks(&self) -> Marks {
        self.marks
    }

    /// Adds `marks`.
    #[must_use]
    pub fn with_marks(mut self, marks: Marks) -> Self {
        self.marks = self.marks.union(marks);
        self
    }

    /// Returns the union of the marks of this value and all nested values.
    #[must_use]
    pub fn marks_deep(&self) -> Marks {
        self.children().fold(self.marks, |marks, child| marks.union(child.marks_deep()))
    }

    /// Removes all marks recursively.
    #[must_use]
    pub fn without_marks_deep(self) -> Self {
        if self.marks_deep().is_empty() {
            return self;
        }

        let kind = match self.kind {
            ValueKind::List(ty, items) => ValueKind::List(ty, Arc::new(unmark_elements(&items))),
            ValueKind::Tuple(items) => ValueKind::Tuple(Arc::new(unmark_elements(&items))),
            ValueKind::Map(ty, entries) => ValueKind::Map(ty, Arc::new(unmark_entries(&entries))),
            ValueKind::Object(attributes) => ValueKind::Object(Arc::new(unmark_entries(&attributes))),
            // Set elements have no marks, because `Value::set` moves them to the set itself.
            other => other,
        };
        Self { kind, marks: Marks::NONE }
    }

    /// Returns the type of the value, computed from its parts for objects and tuples.
    #[must_use]
    pub fn ty(&self) -> Type {
        match &self.kind {
            ValueKind::Null(ty) | ValueKind::Unknown(ty, _) => ty.clone(),
            ValueKind::Bool(_) => Type::Bool,
            ValueKind::Number(_) => Type::Number,
            ValueKind::String(_) => Type::String,
            ValueKind::List(element, _) => Type::list(element.clone()),
            ValueKind::Set(element, _) => Type::set(element.clone()),
            ValueKind::Map(element, _) => Type::map(element.clone()),
            ValueKind::Object(attributes) => Type::Object(Arc::new(ObjectType {
                attributes: attributes.iter().map(|(name, value)| (Arc::clone(name), value.ty())).collect(),
                optional: Default::default(),
            })),
            ValueKind::Tuple(items) => Type::tuple(items.iter().map(Value::ty)),
        }
    }

    /// Returns `true` if the value itself is null.
    #[must_use]
    pub fn is_null(&self) -> bool {
        matches!(self.kind, ValueKind::Null(_))
    }

    /// Returns `true` if the value itself is known (null counts as known).
    #[must_use]
    pub fn is_known(&self) -> bool {
        !matches!(self.kind, ValueKind::Unknown(..))
    }

    /// Returns `true` if the value and all its parts are known.
    #[must_use]
    pub fn is_wholly_known(&self) -> bool {
        self.is_known() && self.children().all(Value::is_wholly_known)
    }

    /// Returns the text of a known string.
    #[must_use]
    pub fn as_str(&self) -> Option<&str> {
        match &self.kind {
            ValueKind::String(text) => Some(text),
            _ => None,
        }
    }

    /// Returns the value of a known bool.
    #[must_use]
    pub fn as_bool(&self) -> Option<bool> {
        match &self.kind {
            ValueKind::Bool(value) => Some(*value),
            _ => None,
        }
    }

    /// Returns the value of a known number.
    #[must_use]
    pub fn as_number(&self) -> Option<&Number> {
        match &self.kind {
            ValueKind::Number(value) => Some(value),
            _ => None,
        }
    }

    /// Returns the elements of a known list, set or tuple.
    #[must_use]
    pub fn as_elements(&self) -> Option<&[Value]> {
        match &self.kind {
            ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items) => Some(items),
            _ => None,
        }
    }

    /// Returns the entries of a known map or the attributes of a known object.
    #[must_use]
    pub fn as_entries(&self) -> Option<&BTreeMap<Arc<str>, Value>> {
        match &self.kind {
            ValueKind::Map(_, entries) | ValueKind::Object(entries) => Some(entries),
            _ => None,
        }
    }

    /// Returns an attribute of a known object.
    #[must_use]
    pub fn attribute(&self, name: &str) -> Option<&Value> {
        match &self.kind {
            ValueKind::Object(attributes) => attributes.get(name),
            _ => None,
        }
    }

    /// Sets one attribute of an object. Other values are returned unchanged.
    #[must_use]
    pub fn with_attribute(self, name: impl Into<Arc<str>>, value: Value) -> Self {
        match self.kind {
            ValueKind::Object(mut attributes) => {
                Arc::make_mut(&mut attributes).insert(name.into(), value);
                Self { kind: ValueKind::Object(attributes), marks: self.marks }
            }
            kind => Self { kind, marks: self.marks },
        }
    }

    /// Iterates over the direct children of a known collection or structure. Other values have none.
    pub fn children(&self) -> Box<dyn Iterator<Item = &Value> + '_> {
        match &self.kind {
            ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items) => Box::new(items.iter()),
            ValueKind::Map(_, entries) | ValueKind::Object(entries) => Box::new(entries.values()),
            _ => Box::new(std::iter::empty()),
        }
    }

    /// Returns the child at `step`, if any.
    #[must_use]
    pub fn step(&self, step: &PathStep) -> Option<&Value> {
        match (step, &self.kind) {
            (PathStep::Attribute(name), ValueKind::Object(attributes)) => attributes.get(name),
            (PathStep::Key(key), ValueKind::Map(_, entries)) => entries.get(key),
            (PathStep::Index(index), ValueKind::List(_, items) | ValueKind::Tuple(items)) => {
                usize::try_from(*index).ok().and_then(|index| items.get(index))
            }
            (PathStep::Element(element), ValueKind::Set(_, items)) => items.iter().find(|item| *item == &**element),
            _ => None,
        }
    }
}

/// Normalises a string to NFC, avoiding an extra copy if it is already normalised.
pub(super) fn normalize(text: &str) -> Arc<str> {
    if is_nfc(text) { Arc::from(text) } else { Arc::from(text.nfc().collect::<String>()) }
}

fn unmark_elements(items: &[Value]) -> Vec<Value> {
    items.iter().cloned().map(Value::without_marks_deep).collect()
}

fn unmark_entries(entries: &BTreeMap<Arc<str>, Value>) -> BTreeMap<Arc<str>, Value> {
    entries.iter().map(|(key, value)| (Arc::clone(key), value.clone().without_marks_deep())).collect()
}

impl std::fmt::Debug for Value {
    /// Formats the value compactly for logs and test failures. Marked values are redacted.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if !self.marks.is_empty() {
            return f.write_str("(sensitive)");
        }

        match &self.kind {
            ValueKind::Null(ty) => write!(f, "null({ty})"),
            ValueKind::Unknown(ty, None) => write!(f, "unknown({ty})"),
            ValueKind::Unknown(ty, Some(refinement)) => write!(f, "unknown({ty}, {refinement:?})"),
            ValueKind::Bool(value) => write!(f, "{value}"),
            ValueKind::Number(value) => write!(f, "{value}"),
            ValueKind::String(text) => write!(f, "{text:?}"),
            ValueKind::List(_, items) => {
                f.write_str("list")?;
                f.debug_list().entries(items.iter()).finish()
            }
            ValueKind::Set(_, items) => {
                f.write_str("set")?;
                f.debug_list().entries(items.iter()).finish()
            }
            ValueKind::Tuple(items) => f.debug_list().entries(items.iter()).finish(),
            ValueKind::Map(_, entries) => {
                f.write_str("map")?;
                f.debug_map().entries(entries.iter()).finish()
            }
            ValueKind::Object(entries) => f.debug_map().entries(entries.iter()).finish(),
        }
    }
}
