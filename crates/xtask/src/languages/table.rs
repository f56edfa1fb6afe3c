//! The results table in `sdk-gen/languages.md`.

use std::fmt::Write as _;

use anyhow::{Context, Result, bail};

use super::Language;
use super::checks::{CheckOutcome, PackageResults};
use crate::project::Project;

const DOC_PATH: &str = "sdk-gen/languages.md";
/// The table is between these lines.
const BEGIN_MARKER: &str = "<!-- Written by `cargo xtask languages --update`. -->\n";
const END_MARKER: &str = "<!-- End of what is written. -->\n";

/// Shows the table.
pub(super) fn print(results: &[PackageResults<'_>]) -> Result<()> {
    println!("{}", render(results));
    print_failures(results)
}

/// Compares the results with the documented table, or updates the table.
pub(super) fn check_or_update(project: &Project, results: &[PackageResults<'_>], update: bool) -> Result<()> {
    print(results)?;

    let path = project.path(DOC_PATH);
    let document = std::fs::read_to_string(&path).with_context(|| format!("failed to read {DOC_PATH}"))?;
    let (head, rest) =
        document.split_once(BEGIN_MARKER).with_context(|| format!("{DOC_PATH} is missing the table's start marker"))?;
    let (_, tail) =
        rest.split_once(END_MARKER).with_context(|| format!("{DOC_PATH} is missing the table's end marker"))?;

    let updated = format!("{head}{BEGIN_MARKER}\n{}\n{END_MARKER}{tail}", render(results));
    if update {
        return std::fs::write(&path, updated).with_context(|| format!("failed to write {DOC_PATH}"));
    }
    if updated != document {
        bail!("the table in {DOC_PATH} is out of date\nhint: run `cargo xtask languages --update`");
    }
    Ok(())
}

fn render(results: &[PackageResults<'_>]) -> String {
    let mut table = "| package | resources | functions | types | TypeScript | Python | Go | Java | YAML |\n\
                     |---|---|---|---|---|---|---|---|---|\n"
        .to_owned();

    for PackageResults { package, outcomes } in results {
        let cells: Vec<String> =
            Language::ALL.iter().filter_map(|language| outcomes.get(language).map(format_cell)).collect();
        let cells = cells.join(" | ");
        let _ = writeln!(
            table,
            "| `{}` | {} | {} | {} | {cells} |",
            package.name, package.resources, package.functions, package.types
        );
    }
    table
}

fn format_cell(outcome: &CheckOutcome) -> String {
    match outcome {
        CheckOutcome::Compiles => "compiles".to_owned(),
        CheckOutcome::Generated => "written".to_owned(),
        CheckOutcome::Rejected(_) => "**refused**".to_owned(),
        CheckOutcome::Errors(errors) => format!("**{} errors**", errors.len()),
    }
}

/// Prints the failures. The table comparison decides whether they are expected.
fn print_failures(results: &[PackageResults<'_>]) -> Result<()> {
    const MAX_ERRORS_PER_SDK: usize = 20;

    let mut failures = 0;
    for PackageResults { package, outcomes } in results {
        for (language, outcome) in outcomes {
            let lines = match outcome {
                CheckOutcome::Rejected(message) => vec![message.clone()],
                CheckOutcome::Errors(errors) => errors.iter().take(MAX_ERRORS_PER_SDK).cloned().collect(),
                CheckOutcome::Compiles | CheckOutcome::Generated => continue,
            };
            failures += 1;
            println!("\n== {} in {}\n{}", package.name, language.name(), lines.join("\n"));
        }
    }

    println!("{failures} SDKs failed; failures listed in the table are expected");
    Ok(())
}
