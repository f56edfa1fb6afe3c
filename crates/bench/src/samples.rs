//! Repeated measurements and their medians.

use std::process::Command;

use anyhow::{Context, Result};
use serde_json::Value;
use xtask::process;

/// The measurements of one case: a JSON object for each round.
#[derive(Default)]
pub(crate) struct Samples(pub Vec<Value>);

impl Samples {
    /// Measures each case `rounds` times. The cases alternate, so that background load affects all of them equally.
    pub(crate) fn collect<C, const N: usize>(
        rounds: usize,
        cases: &[C; N],
        mut measure: impl FnMut(&C) -> Result<Value>,
    ) -> Result<[Self; N]> {
        let mut samples = std::array::from_fn(|_| Self::default());
        for _ in 0..rounds {
            for (case, Self(values)) in cases.iter().zip(&mut samples) {
                values.push(measure(case)?);
            }
        }
        Ok(samples)
    }

    /// Returns the median of the number at `path`, such as `create/cpu_us`.
    pub(crate) fn median(&self, path: &str) -> Result<f64> {
        let pointer = format!("/{path}");
        let mut values = self
            .0
            .iter()
            .map(|round| round.pointer(&pointer)?.as_f64())
            .collect::<Option<Vec<_>>>()
            .filter(|values| !values.is_empty())
            .with_context(|| format!("{path} was not measured"))?;
        values.sort_unstable_by(f64::total_cmp);

        let lower = values[(values.len() - 1) / 2];
        let upper = values[values.len() / 2];
        Ok(f64::midpoint(lower, upper))
    }

    /// Returns the median at `path`, divided by that of `baseline`.
    pub(crate) fn ratio(&self, baseline: &Self, path: &str) -> Result<f64> {
        Ok(self.median(path)? / baseline.median(path)?)
    }
}

/// Runs a program that prints its measurements as JSON.
pub(crate) fn capture_json(command: &mut Command) -> Result<Value> {
    let output = process::capture(command)?.into_stdout()?;
    serde_json::from_str(&output).with_context(|| format!("`{}` printed invalid JSON", process::command_line(command)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::Samples;

    #[test]
    fn alternates_cases_and_ignores_outliers() {
        let mut values = [3, 30, 1, 10, 900, 20, 2, 40].into_iter();
        let [first, second] = Samples::collect(4, &[(); 2], |()| Ok(json!({"read": {"cpu": values.next()}}))).unwrap();
        assert_eq!(first.median("read/cpu").unwrap(), 2.5);
        assert_eq!(second.ratio(&first, "read/cpu").unwrap(), 10.0);
    }

    #[test]
    fn rejects_missing_measurement() {
        assert!(Samples(vec![json!({"cpu": 1}), json!({})]).median("cpu").is_err());
        assert!(Samples::default().median("cpu").is_err());
    }
}
