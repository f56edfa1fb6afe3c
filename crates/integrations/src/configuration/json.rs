//! Configuration in JSON.

use denobridge_core::syntax_hints;
use jsonc_parser::ast::{Object, Value as Ast};
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};

use super::document::{Depth, LineIndex, Table, TableEntry, Value, ValueKind};
use super::error::{ConfigurationErrorKind, ErrorCollector};

/// Standard JSON with comments and trailing commas.
const PARSE_OPTIONS: ParseOptions = ParseOptions {
    allow_comments: true,
    allow_loose_object_property_names: false,
    allow_trailing_commas: true,
    allow_missing_commas: false,
    allow_single_quoted_strings: false,
    allow_hexadecimal_numbers: false,
    allow_unary_plus_numbers: false,
    allow_bare_decimal_point_numbers: false,
    allow_non_finite_numbers: false,
    allow_extended_string_escapes: false,
};

/// Parses a JSON document.
pub(super) fn parse(text: &str, errors: &mut ErrorCollector) -> Option<Table> {
    let parsed = match parse_to_ast(text, &CollectOptions::default(), &PARSE_OPTIONS) {
        Ok(parsed) => parsed,
        Err(error) => {
            let message = error.kind().to_string() + syntax_hints::fence_hint(text);
            errors.add(error.line_display(), ConfigurationErrorKind::Syntax(message));
            return None;
        }
    };
    let Some(value) = parsed.value else {
        errors.add(1, ConfigurationErrorKind::Syntax("the file is empty".to_owned()));
        return None;
    };

    let lines = LineIndex::new(text);
    let Ast::Object(object) = &value else {
        let line = lines.line_at(value.range().start);
        let found = read_value(&value, &lines, Depth::ROOT, errors).type_name();
        errors.add(line, ConfigurationErrorKind::Type { what: "the file".to_owned(), expected: "an object", found });
        return None;
    };

    Some(read_object(object, &lines, Depth::ROOT, errors))
}

fn read_object(object: &Object<'_>, lines: &LineIndex, depth: Depth, errors: &mut ErrorCollector) -> Table {
    let mut table = Table::default();
    for property in &object.properties {
        let key = property.name.as_str().to_owned();
        let line = lines.line_at(property.start());
        let value = read_value(&property.value, lines, depth, errors);
        table.insert(TableEntry { key, line, value }, errors);
    }
    table
}

fn read_value(value: &Ast<'_>, lines: &LineIndex, depth: Depth, errors: &mut ErrorCollector) -> Value {
    let line = lines.line_at(value.range().start);
    let Some(depth) = depth.descend(line, errors) else { return Value { line, kind: ValueKind::Invalid } };

    let kind = match value {
        Ast::StringLit(text) => ValueKind::String(text.value.to_string()),
        Ast::NumberLit(number) => read_number(number.value, line, errors),
        Ast::BooleanLit(flag) => ValueKind::Bool(flag.value),
        Ast::Object(object) => ValueKind::Table(read_object(object, lines, depth, errors)),
        Ast::Array(array) => {
            ValueKind::List(array.elements.iter().map(|value| read_value(value, lines, depth, errors)).collect())
        }
        Ast::NullKeyword(_) => ValueKind::Null,
    };

    Value { line, kind }
}

fn read_number(text: &str, line: usize, errors: &mut ErrorCollector) -> ValueKind {
    match text.parse() {
        Ok(number) => ValueKind::Number(number),
        Err(_) => {
            errors.add(line, ConfigurationErrorKind::Syntax(format!("invalid JSON number {text}")));
            ValueKind::Invalid
        }
    }
}
