//! Reduces the schemas of all versions to the types that an attribute can have.

mod default;
mod fields;
mod pairs;
mod reader;
mod secrets;

use std::borrow::Cow;
use std::collections::HashSet;

use serde_json::Value as Json;

pub(crate) use self::fields::{Field, Fields, Variants};

#[derive(Clone, Debug, Default)]
pub(crate) struct Schema<'d> {
    pub kind: Kind<'d>,
    /// Whether the value can be `null`.
    pub is_nullable: bool,
    /// For a discriminator's field, the value that selects the first variant.
    pub selector: Option<&'d str>,
    /// For a list in a query or a form, the text that joins its items. Without one, its name is repeated.
    pub separator: Option<&'static str>,
    /// Whether the value is secret whatever its name and type.
    is_secret: bool,
    /// Whether the context shows that the value can be a secret, as that of a variable can.
    is_secret_value: bool,
    /// Whether the value is a name that the user chooses, which is never guessed to be secret.
    is_name: bool,
    /// Whether plans hide the value only because of its position. It keeps its default and its examples.
    pub is_concealed: bool,
    /// Whether the value is a secret that the server may issue if the create omits it.
    pub is_issued: bool,
    /// Whether `sources` has the schemas of several variants.
    is_union: bool,
    /// The schema objects that describe the value, the most specific first.
    sources: Vec<&'d Json>,
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Kind<'d> {
    #[default]
    Any,
    /// A value that is recursive, nested too deeply or defined in an unavailable file.
    Truncated,
    String,
    Integer,
    Number,
    Boolean,
    Enum(Vec<Cow<'d, str>>),
    Array(Box<Schema<'d>>),
    Map(Box<Schema<'d>>),
    Object(Fields<'d>),
}

impl<'d> Schema<'d> {
    pub(crate) fn of(kind: Kind<'d>) -> Self {
        Self { kind, ..Self::default() }
    }

    /// Sets the separator of each field that is a list.
    pub(crate) fn with_separators(mut self, separator_of: impl Fn(&str) -> Option<&'static str>) -> Self {
        if let Kind::Object(fields) = &mut self.kind {
            for field in fields.iter_mut().filter(|field| matches!(field.schema.kind, Kind::Array(_))) {
                field.schema.separator = separator_of(field.name);
            }
        }
        self
    }

    /// The value of a keyword, or null.
    pub(crate) fn keyword(&self, name: &str) -> &'d Json {
        self.sources.iter().find_map(|source| source.get(name)).unwrap_or(&Json::Null)
    }

    pub(crate) fn is(&self, keyword: &str) -> bool {
        *self.keyword(keyword) == true
    }

    pub(crate) fn text(&self, keyword: &str) -> &'d str {
        self.keyword(keyword).as_str().unwrap_or_default()
    }

    pub(crate) fn fields(&self) -> &[Field<'d>] {
        match &self.kind {
            Kind::Object(fields) => fields,
            _ => &[],
        }
    }

    /// The fields of the objects inside any lists and maps.
    pub(crate) fn innermost_fields_mut(&mut self) -> Vec<&mut Field<'d>> {
        match &mut self.kind {
            Kind::Array(element) | Kind::Map(element) => element.innermost_fields_mut(),
            Kind::Object(fields) => fields.iter_mut().collect(),
            _ => Vec::new(),
        }
    }

    pub(crate) fn field(&self, name: &str) -> Option<&Field<'d>> {
        match &self.kind {
            Kind::Object(fields) => fields.named(name),
            _ => None,
        }
    }

    pub(crate) fn element(&self) -> Option<&Self> {
        match &self.kind {
            Kind::Array(element) | Kind::Map(element) => Some(element),
            _ => None,
        }
    }

    /// The schema of the values inside any lists and maps.
    pub(crate) fn innermost(&self) -> &Self {
        self.element().map_or(self, Self::innermost)
    }

    pub(crate) fn is_scalar(&self) -> bool {
        matches!(self.kind, Kind::String | Kind::Integer | Kind::Number | Kind::Boolean | Kind::Enum(_))
    }

    pub(crate) fn rejects_null(&self) -> bool {
        !self.is_nullable && !matches!(self.kind, Kind::Any | Kind::Truncated)
    }

    /// Whether the value is a file, which no attribute can hold.
    pub(crate) fn is_file(&self) -> bool {
        let is_file = self.text("type") == "file" || self.text("format") == "binary";
        is_file || self.element().is_some_and(Self::is_file)
    }

    /// Combines two schemas into a schema for the values that match both, as in `allOf`.
    fn intersect(mut self, other: Self) -> Self {
        let other_kind = self.absorb(other);
        self.kind = match (self.kind, other_kind) {
            (Kind::Object(left), Kind::Object(right)) => Kind::Object(left.merge(right, Self::intersect)),
            (Kind::Array(left), Kind::Array(right)) => Kind::Array(Box::new(left.intersect(*right))),
            (kind, Kind::Any) | (Kind::Any | Kind::Truncated, kind) => kind,
            (Kind::Map(_), kind @ (Kind::Object(_) | Kind::Truncated)) | (Kind::String, kind @ Kind::Enum(_)) => kind,
            (kind, _) => kind,
        };
        self
    }

    /// Combines two schemas into a schema that accepts the values of either. Two objects merge their fields.
    fn unite(mut self, other: Self) -> Self {
        self.is_union = true;

        let other_kind = self.absorb(other);
        self.kind = match (self.kind, other_kind) {
            (Kind::Object(left), Kind::Object(right)) => Kind::Object(left.unite(right)),
            (Kind::Enum(left), Kind::Enum(right)) => Kind::Enum(distinct(left.into_iter().chain(right))),
            (Kind::Array(left), Kind::Array(right)) => Kind::Array(Box::new(left.unite(*right))),
            (Kind::Map(left), Kind::Map(right)) => Kind::Map(Box::new(left.unite(*right))),
            (Kind::String | Kind::Enum(_), Kind::String | Kind::Enum(_)) => Kind::String,
            (Kind::Integer, Kind::Integer) => Kind::Integer,
            (Kind::Integer | Kind::Number, Kind::Integer | Kind::Number) => Kind::Number,
            (Kind::Boolean, Kind::Boolean) => Kind::Boolean,
            (Kind::Truncated, _) | (_, Kind::Truncated) => Kind::Truncated,
            _ => Kind::Any,
        };
        self
    }

    /// Takes over the keywords and flags of another schema, and returns its type.
    fn absorb(&mut self, other: Self) -> Kind<'d> {
        self.is_nullable |= other.is_nullable;
        self.is_secret |= other.is_secret;
        self.is_secret_value |= other.is_secret_value;
        self.is_union |= other.is_union;
        self.selector = self.selector.or(other.selector);
        self.separator = self.separator.or(other.separator);
        self.sources.extend(other.sources);
        other.kind
    }
}

fn distinct<'d>(members: impl IntoIterator<Item = Cow<'d, str>>) -> Vec<Cow<'d, str>> {
    let mut seen = HashSet::new();
    members.into_iter().filter(|member| seen.insert(member.clone())).collect()
}
