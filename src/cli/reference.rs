//! Generates `docs/reference/cli.md` from the clap definitions.

use clap::{Arg, Command, CommandFactory as _};
use denobridge_registry::Environment;

use super::Cli;

const INTRODUCTION: &str = "\
# CLI reference

<!-- Generated file. To update it, run: cargo xtask generate cli_reference -->

Every command accepts `--help`, and `denobridge --version` prints the version. Commands exit with 0 on success, 1 on
failure and 2 on a usage error. The exception is `denobridge run`, which forwards the exit code of its command.

| Command | Description |
|---|---|
";

fn render_reference() -> String {
    let mut root = Cli::command().disable_help_subcommand(true);
    root.build();

    let mut parameters = denobridge_bridge::parameters_command("denobridge", true, &Environment::new([], "/"))
        .bin_name("pulumi package add denobridge");
    parameters.build();

    let mut index = String::new();
    let mut sections = String::new();
    for command in visible_subcommands(&root).chain([&parameters]) {
        let name = command.get_bin_name().unwrap();
        let anchor = name.replace(' ', "-");
        let about = escape_cell(command.get_about().unwrap());

        index += &format!("| [`{name}`](#{anchor}) | {about} |\n");
        sections += &render_section(command, 2);
    }

    format!("{INTRODUCTION}{index}{sections}")
}

fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|command| !command.is_hide_set())
}

fn render_section(command: &Command, level: usize) -> String {
    let name = command.get_bin_name().unwrap();
    let about = ensure_period(command.get_long_about().or(command.get_about()).unwrap());
    let usage = command.clone().render_usage();
    let mut text = format!("\n{} {name}\n\n{about}\n\n```text\n{usage}\n```\n", "#".repeat(level));

    let rows: String = command
        .get_arguments()
        .filter(|argument| !argument.is_hide_set() && argument.get_id() != "help")
        .map(render_row)
        .collect();
    if !rows.is_empty() {
        text += &format!("\n| Argument | Description |\n|---|---|\n{rows}");
    }

    if let Some(notes) = command.get_after_long_help().or(command.get_after_help()) {
        text += &format!("\n```text\n{notes}\n```\n");
    }

    for subcommand in visible_subcommands(command) {
        text += &render_section(subcommand, level + 1);
    }
    text
}

fn render_row(argument: &Arg) -> String {
    let mut names = vec![argument.to_string()];
    if let Some(short) = argument.get_short() {
        names.push(format!("-{short}"));
    }
    for alias in argument.get_visible_aliases().unwrap_or_default() {
        names.push(format!("--{alias}"));
    }

    let mut help = escape_cell(argument.get_long_help().or(argument.get_help()).expect("every argument has help"));
    if argument.get_action().takes_values() {
        for default in argument.get_default_values().iter().filter(|default| !default.is_empty()) {
            help += &format!(" Default: `{}`.", default.display());
        }
        for value in argument.get_possible_values().iter().filter(|value| !value.is_hide_set()) {
            help += &format!("<br>`{}`", value.get_name());
            if let Some(value_help) = value.get_help() {
                help += &format!(": {}", escape_cell(value_help));
            }
        }
    }

    format!("| `{}` | {help} |\n", names.join("`, `").replace('|', "\\|"))
}

/// Restores the final period, which clap removes from short help.
fn ensure_period(text: impl ToString) -> String {
    format!("{}.", text.to_string().trim_end_matches('.'))
}

fn escape_cell(text: impl ToString) -> String {
    ensure_period(text).replace('|', "\\|").replace('\n', " ")
}

#[test]
fn cli_reference_is_up_to_date() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/cli.md");
    let generated = render_reference();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(path, &generated).unwrap();
    }

    let stored = std::fs::read_to_string(path).unwrap_or_default();
    assert!(stored.lines().eq(generated.lines()), "{path} is outdated; run `cargo xtask generate cli_reference`");
}
