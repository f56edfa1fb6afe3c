//! Encodes unknown values as extensions, with refinements in the body.

use super::decode::read_number;
use super::reader::{Extension, Reader};
use super::writer::Writer;
use crate::cty::error::TraversalError;
use crate::cty::value::normalize;
use crate::cty::{Number, Refinement, Type, Value};
use crate::limits::{MAX_REFINEMENT_BYTES, MAX_REFINEMENT_PREFIX_BYTES};

/// The extension code of an unknown value with refinements. An unrefined unknown value has code 0.
const REFINED_UNKNOWN_CODE: i8 = 12;

/// The keys of the map in a refined unknown.
mod key {
    pub(super) const NULLNESS: u64 = 1;
    pub(super) const STRING_PREFIX: u64 = 2;
    pub(super) const NUMBER_MIN: u64 = 3;
    pub(super) const NUMBER_MAX: u64 = 4;
    pub(super) const LENGTH_MIN: u64 = 5;
    pub(super) const LENGTH_MAX: u64 = 6;
}

/// Reads an unknown value. Unrecognized keys are ignored, which only makes the refinement less precise.
pub(super) fn decode(extension: &Extension<'_>, ty: &Type) -> Result<Value, TraversalError> {
    // The body of an unknown value without refinements is at most one placeholder byte.
    if extension.body.len() <= 1 {
        return Ok(Value::unknown(ty.clone()));
    }

    if extension.code != REFINED_UNKNOWN_CODE {
        return Err(TraversalError::new(format!("unsupported MessagePack extension code {}", extension.code)));
    }
    if extension.body.len() > MAX_REFINEMENT_BYTES {
        let message = format!("the refinement of an unknown value exceeds {MAX_REFINEMENT_BYTES} bytes");
        return Err(TraversalError::new(message));
    }

    let mut reader = Reader::new(extension.body);
    let length = reader.read_map_len(INVALID_REFINEMENT_MESSAGE)?;

    let mut refinement = Refinement::default();
    let mut is_null = false;
    for _ in 0..length {
        match read_integer(&mut reader)? {
            key::NULLNESS => {
                if reader.read_bool().map_err(invalid_refinement)? {
                    is_null = true;
                } else {
                    refinement.not_null = true;
                }
            }
            key::STRING_PREFIX if *ty == Type::String => {
                refinement.string_prefix = Some(normalize(reader.read_str(INVALID_REFINEMENT_MESSAGE)?));
            }
            key::NUMBER_MIN if *ty == Type::Number => refinement.number_min = Some(read_bound(&mut reader)?),
            key::NUMBER_MAX if *ty == Type::Number => refinement.number_max = Some(read_bound(&mut reader)?),
            key::LENGTH_MIN if ty.is_collection() => refinement.length_min = Some(read_integer(&mut reader)?),
            key::LENGTH_MAX if ty.is_collection() => refinement.length_max = Some(read_integer(&mut reader)?),
            // The key is recognized but does not apply to this type, such as a string prefix on a number.
            key::STRING_PREFIX..=key::LENGTH_MAX if *ty != Type::Dynamic => {
                return Err(TraversalError::new(format!("invalid refinement for an unknown value of type {ty}")));
            }
            // Ignore refinements of untyped values and keys from later versions.
            _ => return Ok(Value::unknown_refined(ty.clone(), refinement)),
        }
    }

    // An unknown value that is certain to be null is a known null.
    if is_null {
        if refinement.not_null {
            return Err(contradictory_refinement());
        }
        return Ok(Value::null(ty.clone()));
    }

    if refinement.excludes_all() {
        return Err(contradictory_refinement());
    }
    Ok(Value::unknown_refined(ty.clone(), refinement))
}

const INVALID_REFINEMENT_MESSAGE: &str = "the refinement of an unknown value is invalid";

fn invalid_refinement(_: TraversalError) -> TraversalError {
    TraversalError::new(INVALID_REFINEMENT_MESSAGE)
}

fn contradictory_refinement() -> TraversalError {
    TraversalError::new("the unknown value has conflicting refinements")
}

fn read_integer(reader: &mut Reader<'_>) -> Result<u64, TraversalError> {
    let integer = read_number(reader).map_err(invalid_refinement)?;
    integer
        .to_i64()
        .and_then(|integer| u64::try_from(integer).ok())
        .ok_or_else(|| TraversalError::new(INVALID_REFINEMENT_MESSAGE))
}

fn read_bound(reader: &mut Reader<'_>) -> Result<(Number, bool), TraversalError> {
    // A bound is encoded as a `[number, inclusive]` pair.
    if reader.read_array_len(INVALID_REFINEMENT_MESSAGE)? != 2 {
        return Err(TraversalError::new(INVALID_REFINEMENT_MESSAGE));
    }

    let bound = read_number(reader).map_err(invalid_refinement)?;
    let inclusive = reader.read_bool().map_err(invalid_refinement)?;
    Ok((bound, inclusive))
}

/// Writes an unknown value without refinements, which has extension code 0 and one placeholder byte as its body.
fn encode_unrefined(out: &mut Writer) {
    out.write_extension(0, &[0]);
}

/// Writes an unknown value.
pub(super) fn encode(refinement: Option<&Refinement>, out: &mut Writer) {
    let Some(refinement) = refinement else { return encode_unrefined(out) };

    // The map header contains the number of entries, so buffer and count the entries first.
    let mut body = Writer::default();
    let mut entries = 0;
    let mut write_key = |key: u64, body: &mut Writer| {
        entries += 1;
        body.write_uint(key);
    };

    if refinement.not_null {
        write_key(key::NULLNESS, &mut body);
        body.write_bool(false);
    }

    if let Some(prefix) = &refinement.string_prefix {
        write_key(key::STRING_PREFIX, &mut body);
        body.write_str(truncate_prefix(prefix));
    }

    for (key, bound) in [(key::NUMBER_MIN, &refinement.number_min), (key::NUMBER_MAX, &refinement.number_max)] {
        if let Some((bound, inclusive)) = bound {
            // A numeric bound is encoded as a `[number, inclusive]` pair.
            write_key(key, &mut body);
            body.write_array_len(2);
            super::encode::write_number(bound, &mut body);
            body.write_bool(*inclusive);
        }
    }

    for (key, bound) in [(key::LENGTH_MIN, refinement.length_min), (key::LENGTH_MAX, refinement.length_max)] {
        if let Some(bound) = bound {
            write_key(key, &mut body);
            body.write_uint(bound);
        }
    }

    // Decoders reject an oversized body, so drop the refinement. Only bounds with thousands of digits get here.
    if entries == 0 || body.bytes.as_slice().len() >= MAX_REFINEMENT_BYTES {
        return encode_unrefined(out);
    }

    let mut map = Writer::default();
    map.write_map_len(entries);
    map.bytes.as_mut_vec().extend_from_slice(body.bytes.as_slice());
    out.write_extension(REFINED_UNKNOWN_CODE, map.bytes.as_slice());
}

/// Truncates a long prefix. Also drops the last character, which could combine with the next one.
fn truncate_prefix(prefix: &str) -> &str {
    if prefix.len() <= MAX_REFINEMENT_PREFIX_BYTES {
        return prefix;
    }

    let end = (0..MAX_REFINEMENT_PREFIX_BYTES).rev().find(|end| prefix.is_char_boundary(*end)).unwrap_or(0);
    let mut characters = prefix[..end].chars();
    characters.next_back();
    characters.as_str()
}
