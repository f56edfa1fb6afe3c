//! A format-independent syntax tree with line numbers.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Map, Number, Value as Json};

use super::error::{ConfigurationErrorKind, ErrorCollector};
use super::{hcl, json, toml};

/// The maximum nesting depth, which prevents stack overflows. The parsers also have their own limits.
const MAX_DEPTH: usize = 64;

/// A value and its line number.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Value {
    /// The one-based line number.
    pub(super) line: usize,
    pub(super) kind: ValueKind,
}

/// The type and content of a value.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum ValueKind {
    Null,
    /// An invalid value whose error is already recorded.
    Invalid,
    Bool(bool),
    Number(Number),
    String(String),
    List(Vec<Value>),
    Table(Table),
}

/// A table of keys and values. The entries are in source order if the format preserves it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Table {
    pub(super) entries: Vec<TableEntry>,
    /// The line of each key in `entries`.
    key_lines: BTreeMap<String, usize>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct TableEntry {
    pub(super) key: String,
    /// The line of the key.
    pub(super) line: usize,
    pub(super) value: Value,
}

/// The supported file formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FileFormat {
    Toml,
    Json,
    Hcl,
}

impl FileFormat {
    /// The formats by extension, in search order.
    pub(super) const ALL: [(&'static str, Self); 3] = [("toml", Self::Toml), ("json", Self::Json), ("hcl", Self::Hcl)];

    /// Selects a format by file extension.
    pub(super) fn from_path(path: &Path) -> Option<Self> {
        let extension = path.extension()?.to_str()?;
        Self::ALL.iter().find(|(name, _)| extension.eq_ignore_ascii_case(name)).map(|(_, syntax)| *syntax)
    }

    /// Parses a file. Returns `None` on a syntax error.
    pub(super) fn parse(self, text: &str, errors: &mut ErrorCollector) -> Option<Table> {
        match self {
            Self::Toml => toml::parse(text, errors),
            Self::Json => json::parse(text, errors),
            Self::Hcl => hcl::parse(text, errors),
        }
    }
}

impl Value {
    /// Converts to JSON. Null table entries are omitted.
    pub(super) fn to_json(&self) -> Json {
        match &self.kind {
            ValueKind::Null | ValueKind::Invalid => Json::Null,
            ValueKind::Bool(flag) => Json::Bool(*flag),
            ValueKind::Number(number) => Json::Number(number.clone()),
            ValueKind::String(text) => Json::String(text.clone()),
            ValueKind::List(values) => values.iter().map(Self::to_json).collect(),
            ValueKind::Table(table) => Json::Object(table.to_json()),
        }
    }

    /// Returns the type name for error messages.
    pub(super) fn type_name(&self) -> &'static str {
        match self.kind {
            ValueKind::Null | ValueKind::Invalid => "null",
            ValueKind::Bool(_) => "a boolean",
            ValueKind::Number(_) => "a number",
            ValueKind::String(_) => "a string",
            ValueKind::List(_) => "a list",
            ValueKind::Table(_) => "a table",
        }
    }
}

impl Table {
    /// Converts the entries to JSON.
    pub(super) fn to_json(&self) -> Map<String, Json> {
        self.entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json())).collect()
    }

    /// Adds an entry, or records a duplicate key error.
    pub(super) fn insert(&mut self, entry: TableEntry, errors: &mut ErrorCollector) {
        if let Some(&first) = self.key_lines.get(&entry.key) {
            let key = entry.key.clone();
            errors.add(entry.line, ConfigurationErrorKind::Repeated { key, first });
            return;
        }

        // In JSON and HCL, null means unset.
        if entry.value.kind != ValueKind::Null {
            self.key_lines.insert(entry.key.clone(), entry.line);
            self.entries.push(entry);
        }
    }
}

/// Maps byte offsets to line numbers.
pub(super) struct LineIndex {
    line_breaks: Vec<usize>,
}

impl LineIndex {
    pub(super) fn new(text: &str) -> Self {
        Self { line_breaks: text.match_indices('\n').map(|(offset, _)| offset).collect() }
    }

    /// Returns the one-based line that contains `offset`.
    pub(super) fn line_at(&self, offset: usize) -> usize {
        self.line_breaks.partition_point(|line_break| *line_break < offset) + 1
    }
}

/// The current nesting depth.
#[derive(Clone, Copy)]
pub(super) struct Depth(usize);

impl Depth {
    pub(super) const ROOT: Self = Self(0);

    /// Descends one level, or records an error at the depth limit.
    pub(super) fn descend(self, line: usize, errors: &mut ErrorCollector) -> Option<Self> {
        if self.0 == MAX_DEPTH {
            errors.add(line, ConfigurationErrorKind::TooDeep { limit: MAX_DEPTH });
            return None;
        }
        Some(Self(self.0 + 1))
    }
}
