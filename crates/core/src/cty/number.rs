//! Exact decimal numbers.
//!
//! go-cty uses 512-bit floats and rounds to about 154 significant digits. These numbers stay exact up to
//! [`MAX_NUMBER_DIGITS`], so unmodified values round-trip.
//!
//! Infinity is rejected on input instead of when state is saved. go-cty can encode it in MessagePack, but neither the
//! Terraform language nor JSON state can represent it.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::str::FromStr;
use std::sync::Arc;

use bigdecimal::num_bigint::Sign;
use bigdecimal::{BigDecimal, ToPrimitive};
use thiserror::Error;

use crate::limits::MAX_NUMBER_DIGITS;

/// An exact number. Most are small integers and need no allocation.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Number(Repr);

#[derive(Clone, PartialEq, Eq, Hash)]
enum Repr {
    /// An integer that fits in an `i64`. It is never stored as `Big`, since equality relies on a unique representation.
    Small(i64),
    /// Any other number, normalised to have no trailing zeros.
    Big(Arc<BigDecimal>),
}

/// An error from parsing a number.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum NumberError {
    /// The text is not a decimal number.
    #[error("a number is required")]
    NotANumber,
    /// The number has too many significant digits, or more decimal places or trailing zeros than
    /// [`MAX_NUMBER_DIGITS`].
    #[error(
        "the number exceeds the limit of about 7400 significant digits, or of {MAX_NUMBER_DIGITS} decimal places or \
         trailing zeros"
    )]
    TooLong,
}

impl Number {
    fn from_decimal(decimal: BigDecimal) -> Result<Self, NumberError> {
        let (digits, scale) = decimal.as_bigint_and_scale();
        if digits.sign() == Sign::NoSign {
            return Ok(Self(Repr::Small(0)));
        }

        // Check the limit on the digits and the scale first, because normalising can expand the number.
        // A decimal digit takes just over three bits, so this slightly overestimates the number of digits.
        let estimated_digits = usize::try_from(digits.bits() / 3).unwrap_or(usize::MAX);
        if estimated_digits > MAX_NUMBER_DIGITS * 2 || scale.unsigned_abs() > MAX_NUMBER_DIGITS as u64 {
            return Err(NumberError::TooLong);
        }
        drop(digits);

        if decimal.is_integer()
            && let Some(small) = decimal.to_i64()
        {
            return Ok(Self(Repr::Small(small)));
        }

        Ok(Self(Repr::Big(Arc::new(decimal.normalized()))))
    }

    /// Converts a double to the shortest decimal that round-trips. Integers within 64 bits are exact. go-cty prints and
    /// compares doubles the same way, so the double 0.1 equals "0.1". Returns `None` for NaN and infinities.
    #[must_use]
    pub fn from_f64(value: f64) -> Option<Self> {
        if !value.is_finite() {
            return None;
        }

        // `i64::MAX as f64` rounds up to 2^63, which is out of range, so the upper comparison is strict.
        if value.fract() == 0.0 && value >= i64::MIN as f64 && value < i64::MAX as f64 {
            return Some(Self(Repr::Small(value as i64)));
        }

        // Rust prints doubles as their shortest decimal.
        format!("{value:e}").parse().ok()
    }

    /// Returns the number if it is an integer in range.
    #[must_use]
    pub fn to_i64(&self) -> Option<i64> {
        match &self.0 {
            Repr::Small(value) => Some(*value),
            Repr::Big(_) => None,
        }
    }

    /// Returns the nearest `f64`.
    #[must_use]
    pub fn to_f64(&self) -> f64 {
        match &self.0 {
            Repr::Small(value) => *value as f64,
            // The standard parser rounds correctly and overflows to infinity.
            Repr::Big(value) => value.to_scientific_notation().parse().unwrap_or(f64::NAN),
        }
    }

    /// Returns the number as an `f64`, if the conversion is exact.
    #[must_use]
    pub fn to_f64_exact(&self) -> Option<f64> {
        // A double's last binary digit is at most 2^-1074, and each binary place needs one decimal place.
        const MAX_DECIMAL_PLACES: i64 = 1074;

        let decimal = self.to_decimal();
        if decimal.fractional_digit_count() > MAX_DECIMAL_PLACES {
            return None;
        }

        let double = self.to_f64();
        let round_tripped = BigDecimal::try_from(double).ok()?;
        (round_tripped == *decimal).then_some(double)
    }

    /// Returns the double to send in MessagePack. Returns `None` for integers and for numbers that no double represents
    /// exactly.
    #[must_use]
    pub fn to_wire_f64(&self) -> Option<f64> {
        if self.is_integer() { None } else { self.to_f64_exact() }
    }

    /// Returns the number as a `BigDecimal`.
    fn to_decimal(&self) -> Cow<'_, BigDecimal> {
        match &self.0 {
            Repr::Small(value) => Cow::Owned(BigDecimal::from(*value)),
            Repr::Big(value) => Cow::Borrowed(value),
        }
    }

    /// Splits the number into `(negative, digits, point)`, such that its magnitude is `0.{digits} × 10^point`.
    ///
    /// The digits have no trailing zeros.
    pub(super) fn decimal_parts(&self) -> (bool, String, i64) {
        let (integer, scale) = self.to_decimal().as_bigint_and_exponent();
        let negative = integer.sign() == Sign::Minus;
        let digits = integer.magnitude().to_string();
        let point = digits.len() as i64 - scale;
        (negative, digits.trim_end_matches('0').to_owned(), point)
    }

    /// Returns `true` if the number has no fractional part.
    #[must_use]
    pub fn is_integer(&self) -> bool {
        match &self.0 {
            Repr::Small(_) => true,
            Repr::Big(value) => value.is_integer(),
        }
    }
}

impl FromStr for Number {
    type Err = NumberError;

    /// Parses a decimal with an optional sign, fraction and exponent: `-1.5e3`, `.5`, `5.`. As in go-cty, other bases,
    /// separators and spaces are invalid. Unlike go-cty, this also rejects `Inf`.
    fn from_str(text: &str) -> Result<Self, NumberError> {
        if let Ok(small) = text.parse::<i64>() {
            return Ok(Self(Repr::Small(small)));
        }

        if !is_decimal(text) {
            return Err(NumberError::NotANumber);
        }

        // Parsing takes quadratic time, so check the length first.
        if text.len() > MAX_NUMBER_DIGITS * 2 {
            return Err(NumberError::TooLong);
        }

        // Only an exponent that overflows 64 bits can fail here.
        Self::from_decimal(BigDecimal::from_str(text).map_err(|_| NumberError::TooLong)?)
    }
}

/// Returns `true` if `text` consists of an optional sign, digits with at most one point, and an optional exponent.
///
/// The `BigDecimal` parser is more lenient. For example, it accepts underscores between digits.
fn is_decimal(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let (mantissa, exponent) = match unsigned.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, Some(exponent.strip_prefix(['+', '-']).unwrap_or(exponent))),
        None => (unsigned, None),
    };
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));

    let all_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    all_digits(whole)
        && all_digits(fraction)
        && !(whole.is_empty() && fraction.is_empty())
        && exponent.is_none_or(|exponent| !exponent.is_empty() && all_digits(exponent))
}

impl From<i64> for Number {
    fn from(value: i64) -> Self {
        Self(Repr::Small(value))
    }
}

impl From<i32> for Number {
    fn from(value: i32) -> Self {
        Self(Repr::Small(value.into()))
    }
}

impl From<u64> for Number {
    fn from(value: u64) -> Self {
        match i64::try_from(value) {
            Ok(small) => Self(Repr::Small(small)),
            Err(_) => Self(Repr::Big(Arc::new(BigDecimal::from(value).normalized()))),
        }
    }
}

impl Ord for Number {
    fn cmp(&self, other: &Self) -> Ordering {
        match (&self.0, &other.0) {
            (Repr::Small(left), Repr::Small(right)) => left.cmp(right),
            (Repr::Small(left), Repr::Big(right)) => BigDecimal::from(*left).cmp(right),
            (Repr::Big(left), Repr::Small(right)) => (**left).cmp(&BigDecimal::from(*right)),
            (Repr::Big(left), Repr::Big(right)) => left.cmp(right),
        }
    }
}

impl PartialOrd for Number {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl std::fmt::Display for Number {
    /// Prints all digits without an exponent, as Terraform does for numbers that fit no integer or double.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.0 {
            Repr::Small(value) => write!(f, "{value}"),
            Repr::Big(value) => f.write_str(&value.to_plain_string()),
        }
    }
}

impl std::fmt::Debug for Number {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn number(text: &str) -> Number {
        text.parse().unwrap()
    }

    #[test]
    fn equivalent_literals_are_equal() {
        for (text, plain) in [
            ("1", "1"),
            ("+1.0", "1"),
            ("-0", "0"),
            ("0e99999999", "0"),
            ("100e-2", "1"),
            (".5", "0.5"),
            ("5.", "5"),
            ("1E3", "1000"),
            ("1e+20", "100000000000000000000"),
            ("-1.50e-3", "-0.0015"),
            ("9223372036854775808", "9223372036854775808"),
        ] {
            assert_eq!(number(text), number(plain), "{text}");
            assert_eq!(number(text).to_string(), plain);
        }
    }

    #[test]
    fn rejects_invalid_literals() {
        for text in
            ["", " 1", "1 ", "1_000", "0x10", "Inf", "-inf", "NaN", "1e", "1e+", ".", "-", "+-1", "1.2.3", "1p3", "١"]
        {
            assert_eq!(text.parse::<Number>(), Err(NumberError::NotANumber), "{text:?}");
        }
    }

    /// go-cty would round it to 512 bits.
    #[test]
    fn preserves_high_precision() {
        let digits = "1234567890".repeat(20);
        assert_eq!(number(&digits).to_string(), digits);
        let fraction = format!("0.{}1", "0".repeat(300));
        assert_eq!(number(&fraction).to_string(), fraction);
        assert_ne!(number(&digits), number(&format!("{digits}.1")));
    }

    #[test]
    fn rejects_oversized_numbers() {
        for text in ["1e5000", "1e-5000", "1e999999999999", "-1e99999999999999999999", &"9".repeat(100_000)] {
            assert_eq!(text.parse::<Number>(), Err(NumberError::TooLong));
        }
        assert_eq!(number("1e4000").to_string().len(), 4001);
    }

    #[test]
    fn error_states_digit_limit() {
        assert_eq!(number(&"9".repeat(7390)).to_string().len(), 7390);

        let error = "9".repeat(7410).parse::<Number>().unwrap_err();
        assert!(error.to_string().contains("about 7400 significant digits"), "{error}");
    }

    #[test]
    fn from_f64_uses_shortest_decimal() {
        let from = |double: f64| Number::from_f64(double).map(|number| number.to_string());
        assert_eq!(from(0.1).as_deref(), Some("0.1"));
        assert_eq!(from(-1e21).as_deref(), Some("-1000000000000000000000"));
        assert_eq!(from(9_007_199_254_740_994.0).as_deref(), Some("9007199254740994"));
        assert_eq!(from(4_611_686_018_427_387_904.0).as_deref(), Some("4611686018427387904"));
        assert_eq!(from(f64::NAN), None);
        assert_eq!(from(f64::NEG_INFINITY), None);
        assert_eq!(from(f64::MAX).map(|text| text.parse()), Some(Ok(f64::MAX)));
        assert_eq!(number("1e400").to_f64(), f64::INFINITY);
    }

    #[test]
    fn to_f64_exact_rejects_lossy_values() {
        assert_eq!(number("0.5").to_f64_exact(), Some(0.5));
        assert_eq!(number("0.1").to_f64_exact(), None);
        assert_eq!(number("9007199254740993").to_f64_exact(), None);
        assert_eq!(number("1e-2000").to_f64_exact(), None);
        assert_eq!(number("1e400").to_f64_exact(), None);
    }

    #[test]
    fn orders_by_value() {
        let mut numbers: Vec<Number> = ["1e20", "0.5", "-3", "1e-9", "9223372036854775808", "2"].map(number).into();
        numbers.sort();
        let sorted: Vec<String> = numbers.iter().map(Number::to_string).collect();
        assert_eq!(sorted, ["-3", "0.000000001", "0.5", "2", "9223372036854775808", "100000000000000000000"]);
    }
}
