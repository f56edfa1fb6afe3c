//! Provider functions for building SQL in a configuration.

use denobridge_core::cty::Type;
use denobridge_framework::prelude::*;

use crate::database::quote_name;

/// Quotes an SQL identifier
#[function]
pub(crate) fn quote_identifier(
    /// A table or column name.
    name: &str,
) -> Result<String, FunctionFailure> {
    quote_argument(0, name)
}

/// Builds a SELECT statement for a table
#[function]
pub(crate) fn select(
    /// Name of the table.
    table: &str,
    /// Columns to select. Selects all columns if omitted.
    columns: &[String],
) -> Result<String, FunctionFailure> {
    let table = quote_argument(0, table)?;
    if columns.is_empty() {
        return Ok(format!("SELECT * FROM {table}"));
    }

    let mut quoted_columns = Vec::new();
    for (index, column) in columns.iter().enumerate() {
        // The table is argument 0.
        quoted_columns.push(quote_argument(index + 1, column)?);
    }

    Ok(format!("SELECT {} FROM {table}", quoted_columns.join(", ")))
}

/// Parses an SQL literal
#[function]
pub(crate) fn parse_literal(
    /// A number, a single-quoted string, TRUE, FALSE or NULL.
    literal: &str,
) -> Result<Value, FunctionFailure> {
    let text = literal.trim();

    if let Some(inner) = text.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\'')) {
        // Quotes inside a literal are doubled.
        if inner.replace("''", "").contains('\'') {
            return Err(FunctionFailure::argument(0, "unescaped quote in string literal"));
        }
        return Ok(Value::string(inner.replace("''", "'")));
    }

    match text.to_ascii_uppercase().as_str() {
        "NULL" => Ok(Value::null(Type::Dynamic)),
        "TRUE" => Ok(Value::bool(true)),
        "FALSE" => Ok(Value::bool(false)),
        _ => match text.parse::<Number>() {
            Ok(number) => Ok(Value::number(number)),
            Err(_) => Err(FunctionFailure::argument(
                0,
                "invalid SQL literal: expected a number, a quoted string, TRUE, FALSE or NULL",
            )),
        },
    }
}

/// Quotes an identifier, or returns an error for the argument at `index`.
fn quote_argument(index: usize, name: &str) -> Result<String, FunctionFailure> {
    if name.is_empty() {
        return Err(FunctionFailure::argument(index, "a name cannot be empty"));
    }
    if name.contains('\0') {
        return Err(FunctionFailure::argument(index, "a name cannot contain a NUL character"));
    }

    Ok(quote_name(name))
}
