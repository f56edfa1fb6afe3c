//! Generates `docs/reference/cli.md` from the clap definitions.

use clap::{Arg, Command, CommandFactory as _};
use denobridge_registry::Environment;

use super::CommandLine;

const INTRODUCTION: &str = "\
# CLI reference

<!-- Generated file. To update it, run: UPDATE_DOCS=1 cargo test --lib cli::reference -->

Every command accepts `--help`, and `denobridge --version` prints the version. Commands exit with 0 on success, 1 on
failure and 2 on a usage error. The exception is `denobridge run`, which forwards the exit code of its command.

| Command | Description |
|---|---|
";

fn reference() -> String {
    let mut root = CommandLine::command().disable_help_subcommand(true);
    root.build();
    let parameters = crate::bridged::parameters_command("denobridge", true, &Environment::new([], "/"));
    let mut parameters = parameters.bin_name("pulumi package add denobridge");
    parameters.build();

    let (mut index, mut sections) = (String::new(), String::new());
    for command in subcommands(&root).chain([&parameters]) {
        let name = command.get_bin_name().unwrap();
        index += &format!("| [`{name}`](#{}) | {} |\n", name.replace(' ', "-"), cell(command.get_about().unwrap()));
        sections += &section(command, 2);
    }
    format!("{INTRODUCTION}{index}{sections}")
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|command| !command.is_hide_set())
}

fn section(command: &Command, level: usize) -> String {
    let name = command.get_bin_name().unwrap();
    let about = sentence(command.get_long_about().or(command.get_about()).unwrap());
    let usage = command.clone().render_usage();
    let mut text = format!("\n{} {name}\n\n{about}\n\n```text\n{usage}\n```\n", "#".repeat(level));
    let arguments = command.get_arguments().filter(|argument| !argument.is_hide_set() && argument.get_id() != "help");
    let rows: String = arguments.map(row).collect();
    if !rows.is_empty() {
        text += &format!("\n| Argument | Description |\n|---|---|\n{rows}");
    }
    if let Some(notes) = command.get_after_long_help().or(command.get_after_help()) {
        text += &format!("\n```text\n{notes}\n```\n");
    }
    text.extend(subcommands(command).map(|command| section(command, level + 1)));
    text
}

fn row(argument: &Arg) -> String {
    let short = argument.get_short().map(|short| format!("-{short}"));
    let aliases = argument.get_visible_aliases().into_iter().flatten().map(|alias| format!("--{alias}"));
    let names: Vec<_> = [argument.to_string()].into_iter().chain(short).chain(aliases).collect();
    let mut help = cell(argument.get_long_help().or(argument.get_help()).expect("every argument has help"));
    if argument.get_action().takes_values() {
        for default in argument.get_default_values().iter().filter(|default| !default.is_empty()) {
            help += &format!(" Default: `{}`.", default.display());
        }
        for value in argument.get_possible_values().iter().filter(|value| !value.is_hide_set()) {
            help += &format!("<br>`{}`", value.get_name());
            help.extend(value.get_help().map(|help| format!(": {}", cell(help))));
        }
    }
    format!("| `{}` | {help} |\n", names.join("`, `").replace('|', "\\|"))
}

/// Restores the final period, which clap removes from short help.
fn sentence(text: impl ToString) -> String {
    format!("{}.", text.to_string().trim_end_matches('.'))
}

fn cell(text: impl ToString) -> String {
    sentence(text).replace('|', "\\|").replace('\n', " ")
}

#[test]
fn cli_reference_is_up_to_date() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/cli.md");
    let generated = reference();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(path, &generated).unwrap();
    }
    let stored = std::fs::read_to_string(path).unwrap_or_default();
    assert!(stored.lines().eq(generated.lines()), "{path} is outdated\nhint: rerun this test with UPDATE_DOCS=1");
}
