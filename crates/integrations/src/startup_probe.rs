//! Asks Terraform or OpenTofu for the arguments and the CLI configuration that a command has behind any shim.
//!
//! Both tools log these at startup, also for `-help`, which changes nothing. Only this module reads their log.

use std::collections::HashMap;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use denobridge_hosts::terraform_command::{CommandLine, chdir};

use crate::saved_plan::mute_step_outputs;

const HELP_FLAG: &str = "-help";

/// Starts the log of each run of the tool, and precedes its program and arguments.
const ARGUMENTS_PREFIX: &str = " CLI args: []string{";

/// Starts the names of the variables that add arguments. The tool logs each as `NAME value: "TEXT"`.
const VARIABLE_PREFIX: &str = "TF_CLI_ARGS";

/// Precedes each CLI configuration file.
const CONFIG_PREFIX: &str = "Loading CLI configuration from ";

/// A command that has been turned into a request for help.
pub(crate) struct StartupProbe {
    command: tokio::process::Command,
    pub(crate) subcommand: String,
}

/// What the tool reports when it starts.
pub(crate) struct Startup {
    pub(crate) line: CommandLine,
    /// The files in loading order, relative to the directory in which the tool starts.
    pub(crate) cli_config_files: Vec<PathBuf>,
    pub(crate) is_opentofu: bool,
}

impl StartupProbe {
    /// `program` has the command's environment, but no arguments.
    pub(crate) fn new(mut program: Command, arguments: &[String], subcommand: &str) -> Self {
        // Right after the subcommand, the flag cannot become a value or an operand.
        let is_subcommand = |end: &usize| CommandLine::parse(&arguments[..*end], |_| None).is_some();
        let end = (1..=arguments.len()).find(is_subcommand).unwrap_or_default();

        // A tool that rejects `-chdir DIR` would exit before it logs its variables.
        program.args(chdir(arguments).map(|dir| format!("-chdir={dir}")));
        program.args([subcommand, HELP_FLAG]).args(&arguments[end..]);

        program.env("TF_LOG", "debug").env("TF_LOG_CORE", "debug").env_remove("TF_LOG_PATH");
        program.env("CHECKPOINT_DISABLE", "1");
        mute_step_outputs(&mut program);

        let mut command = tokio::process::Command::from(program);
        command.stdin(Stdio::null()).kill_on_drop(true);
        Self { command, subcommand: subcommand.to_owned() }
    }

    /// Returns `None` if the tool reports nothing, for example because a shim redirects the log.
    pub(crate) async fn run(&mut self) -> Option<Startup> {
        let output = self.command.output().await.ok()?;

        // A shim may merge the two streams.
        let text = [output.stderr, output.stdout].concat();
        Startup::parse(&String::from_utf8_lossy(&text), &self.subcommand)
    }
}

impl Startup {
    /// Reads the last run of `subcommand`. A shim may also run other commands.
    fn parse(output: &str, subcommand: &str) -> Option<Self> {
        let runs: Vec<_> = output.split(ARGUMENTS_PREFIX).skip(1).collect();

        runs.into_iter().rev().find_map(|log| {
            let line = parse_command_line(log).filter(|line| line.subcommand == subcommand)?;
            let files = log.lines().filter_map(|line| line.split_once(CONFIG_PREFIX));

            Some(Self {
                line,
                cli_config_files: files.map(|(_, file)| file.into()).collect(),
                is_opentofu: output.contains("Usage: tofu"),
            })
        })
    }
}

fn parse_command_line(log: &str) -> Option<CommandLine> {
    let mut lines = log.lines();
    let mut arguments = go_strings(lines.next()?).into_iter().skip(1).collect::<Vec<_>>();
    arguments.retain(|word| word != HELP_FLAG);

    let mut variables = HashMap::new();
    for (label, literal) in lines.filter_map(|line| line.split_once(" value: ")) {
        if let Some(start) = label.find(VARIABLE_PREFIX) {
            variables.insert(&label[start..], go_strings(literal).concat());
        }
    }

    CommandLine::parse(&arguments, |name| variables.get(name).cloned())
}

/// Decodes the Go string literals in `text`.
fn go_strings(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut current: Option<String> = None;
    let mut characters = text.chars();

    while let Some(character) = characters.next() {
        match (character, &mut current) {
            ('"', None) => current = Some(String::new()),
            ('"', Some(_)) => words.extend(current.take()),
            ('\\', Some(word)) => word.extend(decode_escape(&mut characters)),
            (_, Some(word)) => word.push(character),
            (_, None) => {}
        }
    }
    words
}

/// Decodes the escape sequence that follows a backslash.
fn decode_escape(characters: &mut std::str::Chars<'_>) -> Option<char> {
    let digit_count = match characters.next()? {
        'n' => return Some('\n'),
        'r' => return Some('\r'),
        't' => return Some('\t'),
        'x' => 2,
        'u' => 4,
        'U' => 8,
        other => return Some(other),
    };

    let digits: String = characters.take(digit_count).collect();
    char::from_u32(u32::from_str_radix(&digits, 16).ok()?)
}

#[cfg(test)]
mod tests {
    use denobridge_hosts::terraform_command::Flag;

    use super::*;

    #[test]
    fn reads_last_run_of_subcommand() {
        let output = r#"
[INFO]  CLI args: []string{"/bin/tofu", "apply", "-help", "-target=a.earlier"}
[INFO]  CLI args: []string{"/bin/tofu", "-chdir", "apply", "apply", "-help", "-var", "a=\"x\u00a0y\""}
[INFO]  Loading CLI configuration from /home/a b/.tofurc
[INFO]  TF_CLI_ARGS value: "-lock=false"
[INFO]  TF_CLI_ARGS_apply value: "-var 'b={\"c\\d\"}'\n-exclude=a.b"
Usage: tofu [global options] apply [options] [PLAN]
[INFO]  CLI args: []string{"/bin/tofu", "output"}
[INFO]  Loading CLI configuration from other
"#;
        let startup = Startup::parse(output, "apply").unwrap();

        let flags: Vec<_> = startup.line.flags.iter().map(Flag::to_argument).collect();
        assert_eq!(flags, [r#"-var=b={"c\d"}"#, "-exclude=a.b", "-lock=false", "-var=a=\"x\u{a0}y\""]);
        assert_eq!(startup.cli_config_files, [PathBuf::from("/home/a b/.tofurc")]);
        assert!(startup.is_opentofu);
    }

    #[test]
    fn missing_log_is_no_evidence() {
        assert!(Startup::parse("Usage: terraform [global options] apply [options] [PLAN]", "apply").is_none());
    }
}
