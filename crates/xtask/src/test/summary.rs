//! Prints the durations, failures and counts at the end of a run.

use std::cmp::Reverse;

use anyhow::{Result, ensure};

use super::jobs::FinishedJob;

/// The number of suites whose durations are printed.
const SLOWEST_SUITE_COUNT: usize = 10;

/// The start of the closing line of Rust's test harness, Deno and pytest.
const CLOSING_LINE_PREFIXES: [&str; 4] = ["test result: ", "ok | ", "FAILED | ", "="];

/// Prints the output of failed suites last, so that a truncated log still shows it. Fails if any suite failed.
pub(super) fn print(mut finished: Vec<FinishedJob>, omitted: &str) -> Result<()> {
    finished.sort_by_key(|job| Reverse(job.duration));
    println!("\nslowest suites (suites overlap):");
    for job in finished.iter().take(SLOWEST_SUITE_COUNT) {
        println!("{:>7.1} s  {}", job.duration.as_secs_f64(), job.name);
    }

    let mut failed = Vec::new();
    for job in &finished {
        if let Err(error) = &job.result {
            println!("\n-- output of {}\n{}{error:#}", job.name, job.output);
            failed.push(job.name.as_str());
        }
    }

    let total = |outcome: &str| finished.iter().map(|job| count(&job.output, outcome)).sum::<usize>();
    println!("\n{} passed, {} failed", total("passed"), total("failed") + total("error"));
    println!("not run: {omitted}");

    ensure!(failed.is_empty(), "test suites failed: {}", failed.join(", "));
    Ok(())
}

/// Adds up the numbers that precede `outcome` in the closing lines of a suite's output.
fn count(output: &str, outcome: &str) -> usize {
    let is_closing = |line: &&str| CLOSING_LINE_PREFIXES.iter().any(|prefix| line.starts_with(prefix));
    let words: Vec<&str> = output.lines().filter(is_closing).flat_map(str::split_whitespace).collect();

    words.windows(2).filter(|pair| pair[1].starts_with(outcome)).filter_map(|pair| pair[0].parse::<usize>().ok()).sum()
}

#[cfg(test)]
mod tests {
    use super::count;

    #[test]
    fn counts_the_tests_of_each_runner() {
        let output = "test result: FAILED. 1 passed; 2 failed; 0 ignored\n\
                      FAILED | 10 passed (7 steps) | 20 failed (3s)\n\
                      ==== 200 failed, 100 passed, 5 deselected in 9s ====\n\
                      a test printed that 1000 passed\n";

        assert_eq!(count(output, "passed"), 111);
        assert_eq!(count(output, "failed"), 222);
    }
}
