//! Go-style durations: `2s`, `500ms`, `1m30s`.

use std::time::Duration;

use humantime::{DurationError, parse_duration};
use thiserror::Error;

/// The reason a duration is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum InvalidDuration {
    /// The syntax is invalid.
    #[error("expected a duration such as \"2s\", \"500ms\" or \"1m30s\"")]
    Form,
    /// A unit is missing or unsupported.
    #[error("expected a unit (ms, s, m or h) after each number")]
    Unit,
    /// The duration is zero.
    #[error("the duration must be greater than zero")]
    Zero,
    /// The duration is out of range.
    #[error("the duration is out of range")]
    TooLong,
}

/// Parses a positive duration with the units `ms`, `s`, `m` and `h`.
pub(super) fn parse(text: &str) -> Result<Duration, InvalidDuration> {
    let text = text.trim();
    let is_numeric = |c: char| c.is_ascii_digit() || c == '.';
    if !text.starts_with(is_numeric) {
        return Err(InvalidDuration::Form);
    }

    // humantime also accepts spaces and other units.
    if !text.split(is_numeric).all(|unit| ["", "ms", "s", "m", "h"].contains(&unit)) {
        return Err(InvalidDuration::Unit);
    }

    let parse_part = |part: &str| {
        parse_duration(part).map_err(|error| match error {
            DurationError::UnknownUnit { .. } => InvalidDuration::Unit,
            DurationError::NumberOverflow => InvalidDuration::TooLong,
            _ => InvalidDuration::Form,
        })
    };

    let mut total = Duration::ZERO;
    for part in text.split_inclusive('h') {
        // humantime rejects fractional hours that are not whole seconds, such as `0.333h`. Parse the number of hours as
        // seconds instead, and multiply by the seconds in an hour.
        let duration = match part.strip_suffix('h') {
            Some(hours) if hours.chars().all(is_numeric) => parse_part(&format!("{hours}s"))?.saturating_mul(3_600),
            _ => parse_part(part)?,
        };
        total = total.saturating_add(duration);
    }

    if total.is_zero() { Err(InvalidDuration::Zero) } else { Ok(total) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_go_style_durations() {
        let milliseconds = |text| parse(text).map(|time| time.as_millis());
        assert_eq!(milliseconds("2s"), Ok(2_000));
        assert_eq!(milliseconds("500ms"), Ok(500));
        assert_eq!(milliseconds("1m30s"), Ok(90_000));
        assert_eq!(milliseconds("1.5s"), Ok(1_500));
        assert_eq!(milliseconds("1h"), Ok(3_600_000));
        assert_eq!(milliseconds("0.333h1s"), Ok(1_199_800));
    }

    #[test]
    fn rejects_invalid_durations() {
        for (text, reason) in [
            ("", InvalidDuration::Form),
            ("soon", InvalidDuration::Form),
            ("-1s", InvalidDuration::Form),
            ("1 s", InvalidDuration::Unit),
            ("1.s", InvalidDuration::Form),
            ("1.2.3s", InvalidDuration::Form),
            (".5s", InvalidDuration::Form),
            ("2", InvalidDuration::Unit),
            ("2d", InvalidDuration::Unit),
            ("0s", InvalidDuration::Zero),
            ("99999999999999999999h", InvalidDuration::TooLong),
        ] {
            assert_eq!(parse(text), Err(reason), "{text:?}");
        }
    }
}
