//! Conversions between Terraform values and SQLite values.

use denobridge_core::cty::{Number, Type, Value, ValueKind};
use rusqlite::types::Value as Cell;

use crate::database::DatabaseError;

/// Converts a value to a SQLite cell.
///
/// # Errors
/// Fails if SQLite cannot store the value. The error names `column`.
pub(crate) fn to_cell(column: &str, value: &Value) -> Result<Cell, DatabaseError> {
    let refused = |what: &str| DatabaseError::Refused(format!("column \"{column}\" cannot store {what}"));

    match value.kind() {
        ValueKind::Null(_) => Ok(Cell::Null),
        ValueKind::String(text) => Ok(Cell::Text(text.to_string())),
        ValueKind::Bool(flag) => Ok(Cell::Integer(i64::from(*flag))),
        ValueKind::Number(number) => {
            number_to_cell(number).ok_or_else(|| refused("an integer larger than 64 bits; pass it as a string"))
        }
        ValueKind::Unknown(..) => Err(refused("an unknown value")),
        _ => Err(refused("a list or an object; encode it with jsonencode")),
    }
}

/// Returns `None` if the number is too large for SQLite.
fn number_to_cell(number: &Number) -> Option<Cell> {
    if let Some(integer) = number.to_i64() {
        return Some(Cell::Integer(integer));
    }
    if let Some(double) = number.to_f64_exact() {
        return Some(Cell::Real(double));
    }

    // Accept the nearest double for decimals such as 0.1.
    let double = number.to_f64();
    let nearest = Number::from_f64(double)?;
    if nearest.to_string() != number.to_string() && number.is_integer() {
        return None;
    }

    Some(Cell::Real(double))
}

/// Converts a cell to a value. Returns `written` if it is equivalent to the cell, because SQLite has no booleans and
/// converts strings to numbers according to the column type.
pub(crate) fn from_cell(stored: &Cell, written: Option<&Value>) -> Value {
    if let Some(written) = written
        && let Ok(cell) = to_cell("", written)
        && format_cell(&cell) == format_cell(stored)
    {
        return written.clone();
    }

    match stored {
        Cell::Integer(integer) => Value::number(*integer),
        Cell::Real(double) => match Number::from_f64(*double) {
            Some(number) => Value::number(number),
            None => Value::string(double.to_string()),
        },
        Cell::Null | Cell::Text(_) | Cell::Blob(_) => {
            format_cell(stored).map_or(Value::null(Type::Dynamic), Value::string)
        }
    }
}

/// Formats a cell as a string. Blobs are hex-encoded, and null returns `None`.
pub(crate) fn format_cell(stored: &Cell) -> Option<String> {
    match stored {
        Cell::Null => None,
        Cell::Integer(integer) => Some(integer.to_string()),
        Cell::Real(double) => Some(double.to_string()),
        Cell::Text(text) => Some(text.clone()),
        Cell::Blob(bytes) => Some(hex::encode(bytes)),
    }
}
