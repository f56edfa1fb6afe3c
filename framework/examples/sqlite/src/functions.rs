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
    let columns = columns.iter().zip(1..).map(|(column, index)| quote_argument(index, column));
    let columns = columns.collect::<Result<Vec<_>, _>>()?;
    let columns = if columns.is_empty() { "*".to_owned() } else { columns.join(", ") };
    Ok(format!("SELECT {columns} FROM {table}"))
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
    match name {
        "" => Err(FunctionFailure::argument(index, "a name cannot be empty")),
        name if name.contains('\0') => Err(FunctionFailure::argument(index, "a name cannot contain a NUL character")),
        name => Ok(quote_name(name)),
    }
}
