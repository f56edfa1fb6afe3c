//! The report of a workload: a table of medians, followed by the targets.

use std::fmt;

use anyhow::Result;

use crate::samples::Samples;

/// How much a measurement varies between runs.
const GUARD_TOLERANCE_PERCENT: f64 = 20.0;

pub(crate) struct Table {
    title: String,
    /// The measurement that each column shows.
    paths: Vec<String>,
    /// The first row holds the headings, and the first cell of each row holds its name.
    rows: Vec<Vec<String>>,
    targets: Vec<Target>,
}

struct Target {
    name: String,
    measured: f64,
    limit: f64,
}

impl Table {
    /// Creates a table. Each column has a heading and a path for [`Samples::median`].
    pub(crate) fn new(title: &str, columns: &[(&str, &str)]) -> Self {
        // The first column holds the row names and has no heading.
        let mut headings = vec![String::new()];
        let mut paths = Vec::new();
        for &(heading, path) in columns {
            headings.push(heading.to_owned());
            paths.push(path.to_owned());
        }

        Self { title: title.to_owned(), paths, rows: vec![headings], targets: Vec::new() }
    }

    pub(crate) fn add_row(&mut self, name: &str, samples: &Samples) -> Result<()> {
        self.add_nested_row(name, samples, "")
    }

    /// Adds a row for the measurements in the object `part`.
    pub(crate) fn add_nested_row(&mut self, name: &str, samples: &Samples, part: &str) -> Result<()> {
        let mut row = vec![name.to_owned()];
        for path in &self.paths {
            let full_path = format!("{part}/{path}");
            let median = samples.median(full_path.trim_start_matches('/'))?;
            row.push(format_rounded(median));
        }

        self.rows.push(row);
        Ok(())
    }

    /// Adds a value that must not exceed `limit`.
    pub(crate) fn add_target(&mut self, name: &str, measured: f64, limit: f64) {
        self.targets.push(Target { name: name.to_owned(), measured, limit });
    }

    /// Adds a ratio for which denobridge is behind its peer. It must not grow beyond the `recorded` one.
    pub(crate) fn add_guard(&mut self, name: &str, measured: f64, recorded: f64) {
        let limit = (recorded * (100.0 + GUARD_TOLERANCE_PERCENT)).round() / 100.0;
        self.add_target(&format!("{name} (guard)"), measured, limit);
    }

    /// Returns the number of missed targets.
    pub(crate) fn missed_count(&self) -> usize {
        self.targets.iter().filter(|target| !target.is_met()).count()
    }
}

impl Target {
    fn is_met(&self) -> bool {
        self.measured <= self.limit
    }
}

/// Formats a value with about three significant digits.
fn format_rounded(value: f64) -> String {
    let decimals = match value {
        _ if value.fract() == 0.0 => 0,
        ..1.0 => 3,
        1.0..10.0 => 2,
        10.0..100.0 => 1,
        _ => 0,
    };
    format!("{value:.decimals$}")
}

impl fmt::Display for Table {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "{}", self.title)?;

        for row in &self.rows {
            for (index, cell) in row.iter().enumerate() {
                let width = self.rows.iter().map(|row| row[index].chars().count()).max().unwrap_or(0);
                if index == 0 {
                    write!(out, "{cell:width$}")?;
                } else {
                    write!(out, "  {cell:>width$}")?;
                }
            }
            writeln!(out)?;
        }

        for target in &self.targets {
            let Target { name, measured, limit } = target;
            let verdict = if target.is_met() { "met" } else { "MISSED" };
            writeln!(out, "{name}: {}, target at most {limit}: {verdict}", format_rounded(*measured))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn aligns_columns_and_checks_targets() {
        let samples = Samples(vec![json!({"cpu": 1, "read": {"cpu": 22.54}})]);
        let mut table = Table::new("Title", &[("CPU", "cpu")]);
        table.add_row("start", &samples).unwrap();
        table.add_nested_row("read", &samples, "read").unwrap();
        table.add_target("CPU", 0.0421, 0.05);
        table.add_target("memory", 3.0, 1.0);
        let expected = "Title\n        CPU\nstart     1\nread   22.5\n\
                        CPU: 0.042, target at most 0.05: met\nmemory: 3, target at most 1: MISSED\n";
        assert_eq!(table.to_string(), expected);
        assert_eq!(table.missed_count(), 1);
    }

    #[test]
    fn guard_tolerates_only_noise() {
        let mut table = Table::new("", &[]);
        table.add_guard("noisy", 1.8, 1.5);
        table.add_guard("slower", 1.9, 1.5);
        assert_eq!(table.missed_count(), 1);
    }

    #[test]
    fn undefined_ratio_misses_target() {
        let mut table = Table::new("", &[]);
        table.add_target("ratio", f64::NAN, 1.0);
        assert_eq!(table.missed_count(), 1);
    }
}
