//! Configuration in TOML.

use denobridge_core::syntax_hints;
use toml::Spanned;
use toml::de::{DeInteger, DeTable, DeValue};

use super::document::{Depth, LineIndex, Table, TableEntry, Value, ValueKind};
use super::error::{ConfigurationErrorKind, ErrorCollector};

/// Parses a TOML document.
pub(super) fn parse(text: &str, errors: &mut ErrorCollector) -> Option<Table> {
    let lines = LineIndex::new(text);
    match DeTable::parse(text) {
        Ok(table) => Some(read_table(table.get_ref(), &lines, Depth::ROOT, errors)),
        Err(error) => {
            let line = lines.line_at(error.span().map_or(0, |span| span.start));
            let message = error.message().trim().replace('\n', "; ") + &syntax_hints::hint(text, line);
            errors.add(line, ConfigurationErrorKind::Syntax(message));
            None
        }
    }
}

fn read_table(table: &DeTable<'_>, lines: &LineIndex, depth: Depth, errors: &mut ErrorCollector) -> Table {
    let mut result = Table::default();
    for (key, value) in table {
        let line = lines.line_at(key.span().start);
        let value = read_value(value, lines, depth, errors);
        result.insert(TableEntry { key: key.get_ref().to_string(), line, value }, errors);
    }

    // Restore the source order, since the parser sorts keys by name.
    result.entries.sort_by_key(|entry| entry.line);
    result
}

fn read_value(value: &Spanned<DeValue<'_>>, lines: &LineIndex, depth: Depth, errors: &mut ErrorCollector) -> Value {
    let line = lines.line_at(value.span().start);
    let Some(depth) = depth.descend(line, errors) else { return Value { line, kind: ValueKind::Invalid } };

    let kind = match value.get_ref() {
        DeValue::String(text) => ValueKind::String(text.to_string()),
        DeValue::Integer(integer) => read_number(integer_to_json(integer), integer.as_str(), line, errors),
        DeValue::Float(float) => {
            let number = float.as_str().parse().ok().and_then(serde_json::Number::from_f64);
            read_number(number, float.as_str(), line, errors)
        }
        DeValue::Boolean(flag) => ValueKind::Bool(*flag),
        // Settings are sent as JSON, which has no date type.
        DeValue::Datetime(time) => ValueKind::String(time.to_string()),
        DeValue::Array(values) => {
            ValueKind::List(values.iter().map(|value| read_value(value, lines, depth, errors)).collect())
        }
        DeValue::Table(table) => ValueKind::Table(read_table(table, lines, depth, errors)),
    };

    Value { line, kind }
}

fn integer_to_json(integer: &DeInteger<'_>) -> Option<serde_json::Number> {
    i64::from_str_radix(integer.as_str(), integer.radix()).ok().map(Into::into)
}

fn read_number(number: Option<serde_json::Number>, text: &str, line: usize, errors: &mut ErrorCollector) -> ValueKind {
    match number {
        Some(number) => ValueKind::Number(number),
        None => {
            let message = format!("the number {text} cannot be represented in JSON");
            errors.add(line, ConfigurationErrorKind::Syntax(message));
            ValueKind::Invalid
        }
    }
}
