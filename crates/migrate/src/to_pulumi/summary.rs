//! Completes the summary of a migration to Pulumi, and saves it in the project.

use std::path::Path;

use denobridge_core::mask::Secrets;
use denobridge_process::files::write_atomically;

use super::dropped::{report_dropped_checks, report_unapplied};
use super::private_files;
use super::program::GeneratedProgram;
use super::source::SourceWorkspace;
use crate::console::{Console, format_list};
use crate::program::Language;
use crate::report::MigrationReport;
use crate::rollback::Rollback;
use crate::{Error, Result};

pub(super) const SUMMARY_FILE: &str = "migration-summary.txt";

const NO_REPOSITORY_NOTE: &str = "\
No data file or variable file counts as committed, because Git cannot read a repository in the project's folder.
To keep their values readable, commit the files, and check that `git status` works in that folder.";

/// Adds the findings that concern the whole configuration or the whole program.
pub(super) fn complete_report(
    report: &mut MigrationReport,
    source: &SourceWorkspace<'_>,
    generated: &GeneratedProgram,
    language: &Language,
) {
    report_dropped_checks(&source.configuration, report);
    report_unapplied(source, report);

    for (name, file) in &source.variables.undecided {
        let warning = format!(
            "{} may override these variables, so their uses may be frozen; name the files that you use with --var-file",
            file.file_name().unwrap_or_default().display()
        );
        report.warn_for_resource(format!("var.{name}"), warning);
    }
    if let Language::Other(name) = language {
        report.warn(format!("code generation for {name} is untested; only the rehearsal checks the result"));
    }

    report.variables = generated.variables.iter().map(ToString::to_string).collect();
    if source.evaluation.lacks_repository {
        report.notes.push(NO_REPOSITORY_NOTE.to_owned());
    }
    report.notes.extend(private_files::describe(&source.evaluation, &generated.variables));
    if generated.variables.iter().any(|variable| variable.is_secret) {
        report.notes.push(format!(
            "A key is encrypted if its value is secret or is not committed.\n\
             To make one plaintext, run\n\
             `pulumi config get KEY | pulumi config set --plaintext KEY`, and {}.",
            language.plaintext_edit()
        ));
    }
    if !generated.program.guards.is_empty() {
        let note = "If you change a key that has a `-frozen` copy, the program stops and names the values to update.";
        report.notes.push(note.to_owned());
    }
}

/// Returns the section that precedes the report. Other stacks would read these outputs without noticing their age.
pub(super) fn frozen_outputs(generated: &GeneratedProgram) -> Option<String> {
    let title = "Frozen outputs, which keep their old values when these resources change. Rewrite them in the program:";
    format_list(title, &generated.frozen_outputs)
}

/// Returns the summary for the project.
pub(super) fn render(
    report: &mut MigrationReport,
    generated: &GeneratedProgram,
    stack: &str,
    console: &Console,
) -> String {
    // A provider's message can quote any value.
    let mut encrypted = Secrets::default();
    for variable in generated.variables.iter().filter(|variable| variable.is_secret) {
        encrypted.add_text(variable.value.as_deref().unwrap_or_default());
    }
    report.redact_messages(&encrypted.long());

    let outputs = frozen_outputs(generated).map(|section| section + "\n\n").unwrap_or_default();
    format!("Migration to the stack {stack}\n\n{outputs}{}", report.render(console))
}

/// Adds the summary of this run to those of earlier stages.
pub(super) fn save(summary: &str, project: &Path, rollback: &mut Rollback) -> Result<()> {
    let path = project.join(SUMMARY_FILE);
    let earlier = if path.exists() { std::fs::read_to_string(&path) } else { Ok(String::new()) };
    let earlier = earlier.map_err(Error::io("read", &path))?;
    if earlier.contains(summary) {
        return Ok(());
    }

    let separator = if earlier.is_empty() { "" } else { "\n" };
    rollback.track(&path)?;
    write_atomically(&path, format!("{earlier}{separator}{summary}\n").as_bytes()).map_err(Error::io("write", &path))
}
