//! The table of schema keywords: the type of each one's value, and the places where it acts.
//!
//! A keyword gets a warning in every place that its row does not list, so a new place is never silent.

use serde_json::Value as Json;

use self::Position::{Branch, Dynamic, Element, Field, Nested, Root};
use self::Section::{Functions, OtherInputs, Outputs, Props, Results, Settings, WriteOnly};
use super::equality::EqualityRule;
use crate::package::sdk::EXACT_TYPES;

pub(super) const COMPUTED: &str = "x-computed";
pub(super) const DEFAULT_FUNCTION: &str = "x-default-function";
pub(super) const EQUALITY: &str = "x-equality";
pub(super) const REPLACES: &str = "x-replaces";
pub(super) const STABLE: &str = "x-stable";
pub(in crate::package) const CONTENTS: &str = "x-contents";
pub(in crate::package) const RENAMED_FROM: &str = "x-renamed-from";
pub(in crate::package) const RESET: &str = "x-reset";
pub(in crate::package) const UNREADABLE: &str = "x-unreadable";
pub(in crate::package) const CREATE_FIRST: &str = "x-create-first";
pub(in crate::package) const KEEP_NAMES: &str = "x-keep-names";
pub(in crate::package) const CREATE_ONLY: &str = "x-create-only";
pub(in crate::package) const ENVIRONMENT: &str = "x-env";

/// The role of a schema in a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::package) enum Section {
    Props,
    WriteOnly,
    Outputs,
    /// The inputs of a data source, an ephemeral resource, an action or `list`.
    OtherInputs,
    /// The result of a data source or an ephemeral resource.
    Results,
    Settings,
    Functions,
}

/// The position of a value in a schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::package) enum Position {
    Root,
    Field,
    Nested,
    /// A field inside a dynamic value, which has no Terraform attribute.
    Dynamic,
    Element,
    Branch,
}

pub(in crate::package) const SECTIONS: &[Section] =
    &[Props, WriteOnly, Outputs, OtherInputs, Results, Settings, Functions];
pub(in crate::package) const POSITIONS: &[Position] = &[Root, Field, Nested, Dynamic, Element, Branch];

const OBJECTS: &[Section] = &[Props, WriteOnly, Outputs, OtherInputs, Results, Settings];
const INPUTS: &[Section] = &[Props, WriteOnly, OtherInputs, Settings];
const RESOURCE: &[Section] = &[Props, WriteOnly, Outputs];
const REUSING: &[Section] = &[Outputs, OtherInputs, Results, Functions];
const ATTRIBUTES: &[Position] = &[Field, Nested];
const FIELDS: &[Position] = &[Field, Nested, Dynamic];
const VALUES: &[Position] = &[Field, Nested, Dynamic, Element, Branch];

/// Each of the positions in each of the sections.
pub(in crate::package) type Places = (&'static [Section], &'static [Position]);

const EVERYWHERE: Places = (SECTIONS, POSITIONS);
/// The places of a resource's fields when an author reuses its schema.
const REUSED: Places = (REUSING, VALUES);
/// Like [`REUSED`], for a keyword on the props object itself.
const REUSED_ROOT: Places = (REUSING, POSITIONS);

/// The type of a keyword's value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::package) enum ValueType {
    Any,
    Boolean,
    String,
    BooleanOrString,
    Names,
    Contents,
    Equality,
}

/// A row of the table.
pub(in crate::package) struct Keyword {
    pub name: &'static str,
    pub value: ValueType,
    /// The places where the keyword has an effect.
    pub acts: &'static [Places],
    /// The other places where the keyword gets no warning.
    pub quiet: &'static [Places],
}

const fn row(name: &'static str, value: ValueType, acts: &'static [Places], quiet: &'static [Places]) -> Keyword {
    Keyword { name, value, acts, quiet }
}

const DEPRECATABLE: &[Places] = &[(OBJECTS, ATTRIBUTES), (&[Props, OtherInputs], &[Root])];

pub(in crate::package) const KEYWORDS: &[Keyword] = &[
    row("description", ValueType::String, &[(OBJECTS, ATTRIBUTES)], &[EVERYWHERE]),
    row("default", ValueType::Any, &[(INPUTS, FIELDS)], &[EVERYWHERE]),
    row("deprecated", ValueType::Boolean, DEPRECATABLE, &[REUSED_ROOT]),
    row("x-deprecated", ValueType::BooleanOrString, DEPRECATABLE, &[REUSED_ROOT]),
    row("x-sensitive", ValueType::Boolean, &[EVERYWHERE], &[]),
    row(REPLACES, ValueType::Boolean, &[(&[Props], VALUES), (&[Settings], ATTRIBUTES)], &[REUSED]),
    row(COMPUTED, ValueType::Boolean, &[(&[Props], &[Field, Nested, Dynamic, Branch])], &[REUSED]),
    row(RESET, ValueType::Any, &[(&[Props], ATTRIBUTES)], &[REUSED]),
    row(STABLE, ValueType::Boolean, &[(&[Props], VALUES), (&[Outputs], &[Field, Nested, Branch])], &[REUSED]),
    row(EQUALITY, ValueType::Equality, &[(&[Props, Outputs], VALUES)], &[REUSED]),
    row(UNREADABLE, ValueType::Boolean, &[(&[Props, Outputs], VALUES)], &[REUSED, (&[WriteOnly], VALUES)]),
    row(CONTENTS, ValueType::Contents, &[(&[Props], &[Field])], &[REUSED]),
    row(RENAMED_FROM, ValueType::Names, &[(&[Props, Outputs], FIELDS)], &[REUSED, (&[WriteOnly], FIELDS)]),
    row(ENVIRONMENT, ValueType::String, &[(&[Settings], &[Field])], &[]),
    row("x-autonamed", ValueType::Boolean, &[(&[Props], &[Field])], &[REUSED]),
    row(EXACT_TYPES, ValueType::Boolean, &[(INPUTS, &[Root, Field, Nested, Dynamic, Element])], &[REUSED_ROOT]),
    row(KEEP_NAMES, ValueType::Boolean, &[(OBJECTS, FIELDS), (&[Functions], &[Root])], &[REUSED]),
    row(CREATE_FIRST, ValueType::Boolean, &[(&[Props], &[Root])], &[REUSED_ROOT]),
    row(CREATE_ONLY, ValueType::Boolean, &[(&[Props, WriteOnly], ATTRIBUTES)], &[REUSED]),
    row("x-keep-when-removed", ValueType::Boolean, &[(&[Props, WriteOnly], VALUES)], &[REUSED]),
    row("x-variant-field", ValueType::Boolean, &[(RESOURCE, FIELDS)], &[REUSED]),
    row("x-api-name", ValueType::String, &[(RESOURCE, FIELDS)], &[REUSED]),
];

impl Keyword {
    /// Returns `true` if the keyword acts or stays quiet in a place.
    pub(crate) fn is_allowed(&self, section: Section, position: Position) -> bool {
        let mut places = self.acts.iter().chain(self.quiet);
        places.any(|(sections, positions)| sections.contains(&section) && positions.contains(&position))
    }
}

/// Describes places for a hint or for the manual.
pub(in crate::package) fn describe_places(places: &[Places]) -> String {
    let describe = |&(sections, positions): &Places| {
        let sections = match sections {
            SECTIONS => "every schema".to_owned(),
            OBJECTS => "every schema except a function's".to_owned(),
            _ => Vec::from_iter(sections.iter().map(|section| section.label())).join(", "),
        };
        let positions = match positions {
            POSITIONS => "anywhere".to_owned(),
            VALUES => "below the root".to_owned(),
            FIELDS => "any field".to_owned(),
            _ => Vec::from_iter(positions.iter().map(|position| position.label())).join(", "),
        };
        format!("{sections} ({positions})")
    };
    Vec::from_iter(places.iter().map(describe)).join("; ")
}

impl Section {
    fn label(self) -> &'static str {
        match self {
            Props => "stored props",
            WriteOnly => "write-only props",
            Outputs => "outputs",
            OtherInputs => "other inputs",
            Results => "results",
            Settings => "provider settings",
            Functions => "functions",
        }
    }
}

impl Position {
    fn label(self) -> &'static str {
        match self {
            Root => "root object",
            Field => "top-level field",
            Nested => "nested attribute",
            Dynamic => "field of a dynamic value",
            Element => "element",
            Branch => "union branch",
        }
    }
}

impl ValueType {
    /// Returns a hint if `value` does not have this type.
    pub(super) fn check(self, value: &Json) -> Option<String> {
        let (is_valid, expected) = match self {
            Self::Any => return None,
            Self::Equality => return check_equality(value),
            Self::Boolean => (value.is_boolean(), "`true` or `false`"),
            Self::String => (value.is_string(), "a string"),
            Self::BooleanOrString => (value.is_boolean() || value.is_string(), "`true` or a message"),
            Self::Names => (parse_names(value).is_some(), "a name or a list of names"),
            Self::Contents => {
                (value == false || parse_contents(value).is_some(), "`true` or `{ exclude: [PATTERN, …] }`")
            }
        };
        (!is_valid).then(|| format!("its value must be {expected}"))
    }
}

/// Returns a hint unless each rule in `value` names a built-in comparison or a script function.
fn check_equality(value: &Json) -> Option<String> {
    let is_rule =
        |rule: &Json| rule.as_str().and_then(EqualityRule::from_name).is_some() || rule["function"].is_string();
    let invalid = as_list(value).iter().find(|rule| !is_rule(rule))?;

    let names = EqualityRule::ALL.map(|(name, _)| format!("{name:?}")).join(", ");
    Some(format!("{invalid} is not an equality rule; use {names} or a function"))
}

/// Returns the items of an array, or any other value as a single item.
pub(super) fn as_list(value: &Json) -> &[Json] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}

/// Returns the patterns that a value of `x-contents` excludes, or `None` if it is `false` or invalid.
pub(in crate::package) fn parse_contents(value: &Json) -> Option<Vec<String>> {
    if value == true {
        return Some(Vec::new());
    }
    serde_json::from_value(value.get("exclude")?.clone()).ok()
}

/// Parses one name or a list of names. Returns `None` for any other value.
pub(in crate::package) fn parse_names(value: &Json) -> Option<Vec<String>> {
    as_list(value).iter().map(|name| name.as_str().map(str::to_owned)).collect()
}
