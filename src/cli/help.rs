//! Groups the commands in `denobridge --help` by task. clap can only list them under a single heading.

use clap::Subcommand as _;
use clap::builder::Styles;

use super::Command;

/// The headings and their commands, with the everyday ones first.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Authoring commands", &["new", "try", "check", "dev", "build"]),
    ("Setup commands", &["install", "switch", "doctor"]),
    ("Migration commands", &["import", "migrate"]),
    ("Policy commands", &["run", "integrations", "wrap"]),
    ("Debugging commands", &["serve", "replay"]),
    ("Other commands", &["cache", "contract", "completions"]),
];

/// Returns the layout of the help, in which [`command_list`] fills `{after-help}`.
pub(super) fn template() -> String {
    let header = *Styles::default().get_header();
    format!("{{about}}\n\n{{usage-heading}} {{usage}}{{after-help}}\n\n{header}Options:{header:#}\n{{options}}")
}

/// Lists each group's commands, with the descriptions from their definitions.
pub(super) fn command_list() -> String {
    let styles = Styles::default();
    let header = styles.get_header();
    let literal = styles.get_literal();

    let root = Command::augment_subcommands(clap::Command::default());
    let width = root.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or_default();

    let sections = GROUPS.map(|(heading, names)| {
        let mut section = format!("{header}{heading}:{header:#}");
        for name in names {
            let about = root.find_subcommand(name).and_then(clap::Command::get_about).cloned().unwrap_or_default();
            section += &format!("\n  {literal}{name:width$}{literal:#}  {about}");
        }
        section
    });
    sections.join("\n\n")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::Cli;

    #[test]
    fn every_command_has_one_group() {
        let root = Cli::command();
        let mut defined: Vec<_> = root.get_subcommands().map(clap::Command::get_name).collect();
        let mut grouped = GROUPS.map(|(_, names)| names).concat();

        defined.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, defined);
    }

    #[test]
    fn help_lists_groups_before_options() {
        let help = Cli::command().render_help().to_string();

        assert!(help.contains("<COMMAND>\n\nAuthoring commands:\n  new           Create a package"), "{help}");
        assert!(help.contains("completion script\n\nOptions:\n  -h, --help"), "{help}");
    }
}
