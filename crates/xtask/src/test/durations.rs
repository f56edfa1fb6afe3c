//! Reads the duration of each test from the output of its suite.

use std::time::Duration;

/// Returns the test that a line reports, with its duration.
pub(super) fn parse(line: &str) -> Option<(String, Duration)> {
    let (name, duration) = rust(line).or_else(|| deno(line)).or_else(|| listed(line))?;

    // Deno writes `1m5s`, and the others `65.00s`.
    Some((name.to_owned(), humantime::parse_duration(duration).ok()?))
}

/// Splits `test NAME ... ok <0.004s>`.
fn rust(line: &str) -> Option<(&str, &str)> {
    line.strip_prefix("test ")?.strip_suffix('>')?.rsplit_once(" ... ok <")
}

/// Splits `NAME ... ok (4ms)`. The steps of a test are indented, and their test includes them.
fn deno(line: &str) -> Option<(&str, &str)> {
    line.strip_suffix(')').filter(|line| !line.starts_with(' '))?.rsplit_once(" ... ok (")
}

/// Splits `47.30s call NAME`, which pytest and the harness of the end-to-end cases print after the last test.
fn listed(line: &str) -> Option<(&str, &str)> {
    let (duration, name) = line.split_once(" call ")?;
    Some((name.trim_start(), duration))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_each_runner() {
        let read = |line| parse(line).map(|(name, duration)| (name, duration.as_millis()));

        assert_eq!(read("test a::b ... ok <1.250s>"), Some(("a::b".to_owned(), 1250)));
        assert_eq!(read("retries (twice) ... ok (1m5s)"), Some(("retries (twice)".to_owned(), 65_000)));
        assert_eq!(read("47.30s call     a.py::test_b[c d]"), Some(("a.py::test_b[c d]".to_owned(), 47_300)));

        for other in ["test a::b ... ok", "  a step ... ok (4ms)", "the first call failed"] {
            assert_eq!(read(other), None, "{other}");
        }
    }
}
