//! Parses `renewAt`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use denobridge_core::Diagnostic;
use denobridge_core::hinted::Hinted;
use serde_json::Value as Json;

use crate::client::ScriptCall;
use crate::client::response::{InvalidResponse, Response, type_mismatch};

/// The minimum renewal interval. Terraform would renew in a tight loop if the time were in the past.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// Timestamps from this value up are read as milliseconds, which the Go provider's examples use. In seconds, this value
/// is in the year 5138.
const MILLISECONDS_THRESHOLD: f64 = 1e11;

/// Returns the renewal time in a response, with a warning if it is in milliseconds.
pub(super) fn renewal_time(
    call: &ScriptCall<'_>,
    response: &Response,
) -> Result<(Option<SystemTime>, Option<Diagnostic>), InvalidResponse> {
    let Some(json) = response.get("renewAt") else { return Ok((None, None)) };
    let number = json.as_f64().ok_or_else(|| type_mismatch("renewAt", "a Unix timestamp in seconds", json))?;

    let renew_at = parse_timestamp(json, SystemTime::now());
    if number < MILLISECONDS_THRESHOLD {
        return Ok((renew_at, None));
    }

    let method = call.method.name();
    let message = format!("returned `renewAt: {json}` from \"{method}\". The value was interpreted as milliseconds.");
    let mut warning = call
        .contract_violation(Hinted::new(message).or_hint("return `renewAt` as a Unix timestamp in seconds").spaced());
    warning.severity = denobridge_core::Severity::Warning;
    warning.summary = "`renewAt` is in milliseconds".to_owned();
    Ok((renew_at, Some(warning)))
}

/// Converts a Unix timestamp to a time at least `MIN_INTERVAL` after `now`.
///
/// Returns `None`, which disables renewal, if the timestamp is out of range.
fn parse_timestamp(json: &Json, now: SystemTime) -> Option<SystemTime> {
    let number = json.as_f64()?;
    let seconds = if number >= MILLISECONDS_THRESHOLD { number / 1000.0 } else { number };

    let since_epoch = Duration::try_from_secs_f64(seconds.max(0.0)).ok()?;
    let time = UNIX_EPOCH.checked_add(since_epoch)?;
    Some(time.max(now + MIN_INTERVAL))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn converts_renewal_timestamps() {
        let now = UNIX_EPOCH + Duration::from_secs(1_735_894_800);
        let after = |seconds| Some(now + Duration::from_secs(seconds));
        assert_eq!(parse_timestamp(&json!(1_735_894_860), now), after(60));
        assert_eq!(parse_timestamp(&json!(1_735_894_860_000_i64), now), after(60));
        assert_eq!(
            parse_timestamp(&json!(1_735_894_860.5), now),
            after(60).map(|time| time + Duration::from_millis(500))
        );
        for past in [json!(0), json!(-5), json!(1_735_894_800)] {
            assert_eq!(parse_timestamp(&past, now), after(1), "{past}");
        }
        assert_eq!(parse_timestamp(&json!(1e300), now), None);
    }
}
