//! The summary of what a migration would do, which is printed before anything is written.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use denobridge_core::mask::{MASK, Secrets};

use crate::console::{Console, format_list};
use crate::{Error, Options, Result};

/// A resource that can move.
pub(crate) struct ReportRow {
    /// Whether the destination already has this resource, with the same state.
    is_moved: bool,
    source: String,
    destination: String,
    /// The resource's status and lifecycle options, in the destination's terms.
    options: Vec<&'static str>,
}

impl ReportRow {
    /// Creates a row with the options that are paired with `true`.
    pub(crate) fn new(
        is_moved: bool,
        source: impl ToString,
        destination: impl ToString,
        options: impl IntoIterator<Item = (bool, &'static str)>,
    ) -> Self {
        let options = options.into_iter().filter_map(|(is_set, option)| is_set.then_some(option)).collect();
        Self { is_moved, source: source.to_string(), destination: destination.to_string(), options }
    }
}

#[derive(Default)]
pub(crate) struct MigrationReport {
    pub rows: Vec<ReportRow>,
    /// Resources that cannot move, with the reasons.
    pub blocked: Vec<(String, Error)>,
    /// Resources that the source does not manage.
    pub skipped: Vec<String>,
    /// The variables of the generated code, with descriptions.
    pub variables: Vec<String>,
    /// Paragraphs that explain the variables.
    pub notes: Vec<String>,
    /// The arguments with a constant that also occurs in a secret. It is often an ordinary word in secret JSON.
    pub shared_constants: BTreeSet<String>,
    /// The parts of the source that the generated code lacks, by their kind.
    dropped: BTreeMap<String, BTreeSet<String>>,
    /// The behavior that the destination cannot reproduce, each with the resources that lose it.
    losses: BTreeMap<String, BTreeSet<String>>,
    /// The arguments that the generated code replaces with their current values, each with the inputs (such as
    /// variables) whose changes no longer affect it.
    frozen: BTreeMap<String, BTreeSet<Arc<str>>>,
    /// Other things to review.
    pub warnings: BTreeSet<String>,
    /// Warnings that are shared between resources, each with the resources that it applies to.
    pub affected: BTreeMap<String, BTreeSet<String>>,
}

impl MigrationReport {
    pub(crate) fn add_blocked(&mut self, resource: impl ToString, reason: Error) {
        self.blocked.push((resource.to_string(), reason));
    }

    pub(crate) fn add_frozen(&mut self, argument: String, inputs: &BTreeSet<Arc<str>>) {
        self.frozen.entry(argument).or_default().extend(inputs.iter().cloned());
    }

    pub(crate) fn add_dropped(&mut self, kind: &str, subject: impl ToString) {
        self.dropped.entry(kind.to_owned()).or_default().insert(subject.to_string());
    }

    /// Adds behavior that a moving resource loses. Nothing is written until the user accepts that.
    pub(crate) fn add_loss(&mut self, behavior: impl ToString, resource: impl ToString) {
        self.losses.entry(behavior.to_string()).or_default().insert(resource.to_string());
    }

    /// Adds the findings of code generation from another report.
    pub(crate) fn add_findings(&mut self, other: Self) {
        self.notes.extend(other.notes);
        self.shared_constants.extend(other.shared_constants);
        self.frozen.extend(other.frozen);
        self.dropped.extend(other.dropped);
        self.affected.extend(other.affected);
    }

    pub(crate) fn redact_messages(&mut self, secrets: &Secrets) {
        self.warnings = self.warnings.iter().map(|warning| self.redact(warning, secrets)).collect();
        for (_, reason) in &mut self.blocked {
            reason.message = secrets.mask(&reason.message).into_owned();
        }
    }

    fn frozen_lines(&self, console: &Console) -> impl Iterator<Item = String> {
        self.frozen.iter().map(|(argument, inputs)| {
            let names = inputs.iter().map(|name| redact_input(name, &console.secrets)).collect::<Vec<_>>().join(", ");
            if names.is_empty() { argument.clone() } else { format!("{argument} ({names})") }
        })
    }

    pub(crate) fn warn(&mut self, warning: impl Into<String>) {
        self.warnings.insert(warning.into());
    }

    /// Adds a warning that is printed once, with all resources that it applies to.
    pub(crate) fn warn_for_resource(&mut self, resource: impl ToString, warning: String) {
        self.affected.entry(warning).or_default().insert(resource.to_string());
    }

    pub(crate) fn render(&self, console: &Console) -> String {
        let moved = self.rows.iter().filter(|row| row.is_moved).count();
        let pending = self.rows.len() - moved;
        let totals = format!("{pending} to move, {moved} already moved, {} cannot move.", self.blocked.len());

        let sections = [
            (!self.rows.is_empty()).then(|| self.render_table()),
            format_list("Cannot move:", self.grouped_reasons(console)),
            format_list("Skipped:", &self.skipped),
            format_list("Variables in generated code:", &self.variables),
            (!self.notes.is_empty()).then(|| self.notes.join("\n")),
            format_list("Constants that stay in the code, and share text with a secret:", &self.shared_constants),
            format_list("Frozen arguments, with the inputs that they no longer follow:", self.frozen_lines(console)),
            format_list("Not carried over:", grouped_lines(&self.dropped)),
            format_list("Behavior that these resources lose:", grouped_lines(&self.losses)),
            format_list("Warnings:", self.warnings.iter().cloned().chain(grouped_lines(&self.affected))),
            Some(totals),
        ];
        sections.into_iter().flatten().collect::<Vec<_>>().join("\n\n")
    }

    /// Prints the report, and returns whether the migration should go on to write.
    pub(crate) fn print_summary(&self, options: &Options, console: &Console) -> Result<bool> {
        console.print(&self.render(console));

        if !options.write {
            console.print("Nothing was written. Pass --write to move the resources.");
            return Ok(false);
        }

        let blocked = self.blocked.len();
        if blocked > 0 && !options.partial {
            let error = Error::new("nothing was written, because some resources cannot move");
            return Err(error.hint("resolve the problems above, or pass --partial to move only the other resources"));
        }
        if blocked > 0 && self.rows.is_empty() {
            return Err(Error::new("nothing was written, because no resource can move"));
        }

        if !self.losses.is_empty() && !options.overrides.accept_losses {
            let error = Error::new("nothing was written, because some resources would lose the behavior listed above");
            return Err(error.hint("replace that behavior, or pass --accept-losses to move the resources without it"));
        }

        Ok(!self.rows.is_empty())
    }

    /// Groups the blocked resources by reason, and formats each group as `resources: reason`.
    fn grouped_reasons(&self, console: &Console) -> impl Iterator<Item = String> {
        let mut by_reason = BTreeMap::<_, Vec<_>>::new();
        for (resource, reason) in &self.blocked {
            by_reason.entry(reason.to_string()).or_default().push(resource.as_str());
        }

        by_reason
            .into_iter()
            .map(|(reason, resources)| format!("{}: {}", resources.join(", "), self.redact(&reason, &console.secrets)))
    }

    /// Redacts a message, except for the addresses that the report lists anyway.
    fn redact(&self, message: &str, secrets: &Secrets) -> String {
        let mut redacted = secrets.mask(message).into_owned();
        if redacted == message {
            return redacted;
        }

        let blocked = self.blocked.iter().map(|(address, _)| address);
        for address in self.rows.iter().map(|row| &row.source).chain(blocked) {
            let masked = secrets.mask(address);
            if masked != MASK && message.contains(address) {
                redacted = redacted.replace(&*masked, address);
            }
        }
        redacted
    }

    fn render_table(&self) -> String {
        let mut table = vec![["ACTION", "SOURCE", "DESTINATION", "OPTIONS"].map(str::to_owned)];
        for row in &self.rows {
            let action = if row.is_moved { "moved" } else { "move" };
            table.push([action.to_owned(), row.source.clone(), row.destination.clone(), row.options.join(", ")]);
        }
        format_table(&table)
    }
}

/// Redacts the name of an input. A reference starts with identifiers from the code, which only match a password such
/// as `vault` or `postgres` by chance. Its keys can hold any value.
pub(crate) fn redact_input(name: &str, secrets: &Secrets) -> String {
    let (reference, keys) = name.split_at(name.find('[').unwrap_or(name.len()));
    let redacted = secrets.mask(name);

    // A secret that extends into the keys must be redacted as a whole.
    let keys = secrets.mask(keys);
    if redacted != format!("{}{keys}", secrets.mask(reference)) {
        return redacted.into_owned();
    }
    format!("{}{keys}", secrets.mask_key(reference))
}

fn grouped_lines(groups: &BTreeMap<String, BTreeSet<String>>) -> impl Iterator<Item = String> {
    groups.iter().map(|(label, subjects)| format!("{label}: {}", Vec::from_iter(subjects.clone()).join(", ")))
}

/// Formats `rows` as a table with aligned columns.
pub(crate) fn format_table(rows: &[[String; 4]]) -> String {
    let widths: [usize; 4] =
        std::array::from_fn(|column| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0));
    let [first_width, second_width, third_width, _] = widths;

    let mut lines = Vec::new();
    for [first, second, third, last] in rows {
        let line = format!("{first:first_width$}  {second:second_width$}  {third:third_width$}  {last}");
        lines.push(line.trim_end().to_owned());
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weak_passwords_leave_addresses_readable() {
        let mut console = Console::new();
        for secret in ["vault", "postgres", "s3cr3tT0ken"] {
            console.secrets.add_text(secret);
        }

        let inputs = ["postgresql_role.app", "var.users.s3cr3tT0ken", r#"vault_mount.kvv2["vault"]"#];
        let mut report = MigrationReport::default();
        report.add_frozen("a.b.c".into(), &inputs.map(Arc::from).into());
        report.add_blocked("vault_mount.old", Error::new("the password vault is invalid"));
        report.add_blocked("a.b", Error::new("depends on vault_mount.old"));

        let summary = report.render(&console);
        for expected in [
            r#"(postgresql_role.app, var.users.(sensitive), vault_mount.kvv2["(sensitive)"])"#,
            "the password (sensitive) is invalid",
            "depends on vault_mount.old",
        ] {
            assert!(summary.contains(expected), "{summary}");
        }
    }
}
