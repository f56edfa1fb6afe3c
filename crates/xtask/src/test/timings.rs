//! Records how long each step of a run takes, for the table at the end of `.ci/run`.

use std::cmp::Reverse;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

/// The number of tests that the table lists.
pub(crate) const LISTED_TEST_COUNT: usize = 30;

/// The durations of steps, and of the parts within each step.
#[derive(Default)]
pub(super) struct Timings(Vec<Row>);

struct Row {
    name: String,
    duration: Duration,
    parts: Timings,
}

impl Timings {
    pub(super) fn add(&mut self, name: &str, duration: Duration) {
        self.0.push(Row { name: name.to_owned(), duration, parts: Self::default() });
    }

    pub(super) fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// Adds a row with the longest of `tests` as its parts.
    pub(super) fn add_longest_tests(&mut self, tests: impl IntoIterator<Item = (String, Duration)>) {
        let rows = tests.into_iter().map(|(name, duration)| Row { name, duration, parts: Self::default() });
        let mut longest: Vec<Row> = rows.collect();
        longest.sort_by_key(|row| Reverse(row.duration));
        longest.truncate(LISTED_TEST_COUNT);

        let name = format!("the {} longest tests", longest.len());
        let duration = longest.iter().map(|row| row.duration).sum();
        self.0.push(Row { name, duration, parts: Self(longest) });
    }

    /// Runs `action`, and records its duration.
    pub(super) fn measure<T>(&mut self, name: &str, action: impl FnOnce() -> T) -> T {
        let started = Instant::now();
        let result = action();

        self.add(name, started.elapsed());
        result
    }

    /// Runs a step under a heading. `action` records the step's parts, which may overlap.
    pub(super) fn step<T>(&mut self, name: &str, action: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        println!("\n== {name}");
        let started = Instant::now();

        let mut parts = Self::default();
        let result = action(&mut parts)?;
        parts.0.sort_by_key(|part| Reverse(part.duration));

        let duration = started.elapsed();
        println!("== {name} took {} s", duration.as_secs());
        self.0.push(Row { name: name.to_owned(), duration, parts });

        Ok(result)
    }

    /// Writes the table to `path`.
    pub(super) fn save(&self, path: &Path) -> Result<()> {
        let mut table = String::new();
        self.write_rows(&mut table, "  ")?;

        fs::create_dir_all(path.parent().unwrap_or(path))?;
        fs::write(path, table).with_context(|| format!("failed to write {}", path.display()))
    }

    fn write_rows(&self, table: &mut String, indent: &str) -> std::fmt::Result {
        for Row { name, duration, parts } in &self.0 {
            writeln!(table, "{:>5.0} s{indent}{name}", duration.as_secs_f64())?;
            parts.write_rows(table, &format!("{indent}  "))?;
        }

        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_the_longest_part_first() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("timings/default.txt");

        let mut timings = Timings::default();
        let add_parts = |parts: &mut Timings| {
            parts.add("short", Duration::from_secs(2));
            parts.add("long", Duration::from_secs(120));
            Ok(())
        };
        timings.step("tests", add_parts).unwrap();
        timings.save(&path).unwrap();

        let table = fs::read_to_string(path).unwrap();
        assert!(table.ends_with(" s  tests\n  120 s    long\n    2 s    short\n"), "{table}");
    }

    #[test]
    fn lists_only_the_longest_tests() {
        let mut timings = Timings::default();
        timings.add_longest_tests((1..=40).map(|seconds| (format!("test{seconds}"), Duration::from_secs(seconds))));

        let mut table = String::new();
        timings.write_rows(&mut table, " ").unwrap();

        assert!(table.starts_with("  765 s the 30 longest tests\n   40 s   test40\n"), "{table}");
        assert!(table.ends_with("   11 s   test11\n"), "{table}");
    }
}
