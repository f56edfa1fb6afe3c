//! Parses the command line of `terraform` or `tofu`.

use std::collections::VecDeque;

use crate::go_flags;
use crate::unknown_syntax::UnknownSyntax;

/// The commands of Terraform 1.17 and OpenTofu 1.13.
const COMMANDS: &str = "apply cloud console destroy env fmt force-unlock get graph h help import init internal-plugin \
    login logout metadata modules output plan providers push query refresh rpcapi show stacks state taint test untaint \
    validate version workspace";

/// The flags that print help or the version, instead of running a command.
const HELP_FLAGS: [&str; 4] = ["h", "help", "v", "version"];

/// The part of a deployment that a flag of `plan` or `apply` affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlagRole {
    /// It decides which changes the plan contains.
    Changes,
    /// It affects planning, but not the plan's contents.
    Planning,
    /// It affects both planning and applying.
    Shared,
    /// Only `apply` accepts it.
    ApplyOnly,
    /// Only `plan` accepts it.
    PlanOnly,
}

/// Returns the role of a flag of `plan` or `apply`, and whether its value may be the next argument.
fn lookup_flag(name: &str) -> Option<(FlagRole, bool)> {
    Some(match name {
        "destroy" | "minimal-refresh" | "refresh" | "refresh-only" => (FlagRole::Changes, false),
        "exclude" | "exclude-file" | "invoke" | "replace" | "target" | "target-file" | "var" | "var-file" => {
            (FlagRole::Changes, true)
        }
        "allow-deferral" => (FlagRole::Planning, false),
        "lint" => (FlagRole::Planning, true),
        "compact-warnings"
        | "concise"
        | "consolidate-errors"
        | "consolidate-warnings"
        | "input"
        | "json"
        | "lock"
        | "no-color"
        | "show-sensitive" => (FlagRole::Shared, false),
        "deprecation" | "lock-timeout" | "parallelism" | "policies" | "state" => (FlagRole::Shared, true),
        "auto-approve" | "suppress-forget-errors" => (FlagRole::ApplyOnly, false),
        "backup" | "json-into" | "state-out" => (FlagRole::ApplyOnly, true),
        "detailed-exitcode" => (FlagRole::PlanOnly, false),
        "generate-config-out" | "out" => (FlagRole::PlanOnly, true),
        _ => return None,
    })
}

/// A command line of Terraform or OpenTofu, including the arguments from `TF_CLI_ARGS` variables.
#[derive(Debug)]
pub struct CommandLine {
    /// The value of `-chdir`.
    pub chdir: Option<String>,
    /// The other flags that precede the subcommand.
    global_flags: Vec<Flag>,
    /// The subcommand, such as `apply`.
    pub subcommand: String,
    /// The subcommand's flags, in order.
    pub flags: Vec<Flag>,
    /// The last argument that is not a flag.
    pub operand: Option<String>,
}

/// A flag of a [`CommandLine`].
#[derive(Debug)]
pub struct Flag {
    /// The name, without hyphens.
    pub name: String,
    /// The value, if one is given.
    pub value: Option<String>,
}

impl Flag {
    /// Parses `-name`, `--name` or `-name=value`.
    fn parse(word: &str) -> Self {
        let flag = word.trim_start_matches('-');
        match flag.split_once('=') {
            Some((name, value)) => Self { name: name.to_owned(), value: Some(value.to_owned()) },
            None => Self { name: flag.to_owned(), value: None },
        }
    }

    /// Returns `None` if neither `plan` nor `apply` is known to have this flag.
    pub fn role(&self) -> Option<FlagRole> {
        lookup_flag(&self.name).map(|(role, _)| role)
    }

    fn is_help(&self) -> bool {
        HELP_FLAGS.contains(&self.name.as_str())
    }

    /// Formats the flag as a single argument: `-name` or `-name=value`.
    pub fn to_argument(&self) -> String {
        match &self.value {
            Some(value) => format!("-{}={value}", self.name),
            None => format!("-{}", self.name),
        }
    }

    /// Returns `true` if the flag sets input variables.
    pub fn is_variable(&self) -> bool {
        matches!(self.name.as_str(), "var" | "var-file")
    }
}

impl CommandLine {
    /// Parses a command line, reading its environment through `variable`.
    ///
    /// Returns `None` if the command only prints help or the version.
    pub fn parse(arguments: &[String], variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let GlobalArguments { chdir, flags: global_flags, rest } = GlobalArguments::parse(arguments);
        if global_flags.iter().any(|flag| flag.is_help() && flag.value.is_none()) {
            return None;
        }
        let Some((subcommand, rest)) = rest.split_first() else {
            // The variable can supply the subcommand too.
            let words = [arguments, &shlex::split(&variable("TF_CLI_ARGS")?)?].concat();
            return Self::parse(&words, (|_| None) as fn(&str) -> Option<String>);
        };

        // Terraform inserts these variables after the subcommand, in this order. The last value of a flag wins.
        let env_vars = [format!("TF_CLI_ARGS_{subcommand}"), "TF_CLI_ARGS".to_owned()];
        let mut words = VecDeque::new();
        for text in env_vars.iter().filter_map(|name| variable(name)) {
            match shlex::split(&text) {
                Some(extra_words) => words.extend(extra_words),
                // Keep text that cannot be split as a flag, so that Terraform rejects it.
                None => words.push_back(format!("-{text}")),
            }
        }
        words.extend(rest.iter().cloned());

        let mut line = Self { chdir, global_flags, subcommand: subcommand.clone(), flags: Vec::new(), operand: None };
        while let Some(word) = words.pop_front() {
            if word == "--" {
                line.operand = words.pop_front().or(line.operand);
                break;
            }
            if !is_flag(&word) {
                line.operand = Some(word);
                continue;
            }

            let mut flag = Flag::parse(&word);
            if flag.value.is_none() && flag.is_help() {
                return None;
            }
            if flag.value.is_none() && line.takes_next_word(&flag, &words) {
                flag.value = words.pop_front();
            }
            line.flags.push(flag);
        }

        Some(line)
    }

    /// Returns `true` if the first of the remaining `words` is the value of `flag`.
    fn takes_next_word(&self, flag: &Flag, words: &VecDeque<String>) -> bool {
        if let Some((_, takes_value)) = lookup_flag(&flag.name) {
            return takes_value;
        }
        let Some(next) = words.front().filter(|_| matches!(self.subcommand.as_str(), "apply" | "destroy")) else {
            return false;
        };

        // Only the last word can be a plan file. A help flag could be a value too, and the command would then apply.
        if is_flag(next) { Flag::parse(next).is_help() } else { words.len() > 1 }
    }

    /// Describes the part of the command line that leaves its subcommand in doubt, if there is one.
    pub fn unknown_syntax(&self) -> Option<UnknownSyntax> {
        if let Some(flag) = self.global_flags.iter().chain(&self.flags).find(|flag| flag.is_help()) {
            return Some(UnknownSyntax::HelpValue(format!("-{}", flag.name)));
        }
        if let Some(flag) = self.global_flags.first() {
            return Some(UnknownSyntax::GlobalFlag(format!("-{}", flag.name)));
        }

        let is_known = COMMANDS.split(' ').any(|command| command == self.subcommand);
        (!is_known).then(|| UnknownSyntax::Command(self.subcommand.clone()))
    }

    /// Returns the last value of a flag.
    pub fn value(&self, name: &str) -> Option<&str> {
        self.flags.iter().rfind(|flag| flag.name == name)?.value.as_deref()
    }

    /// Returns the `-var` and `-var-file` flags as arguments.
    pub fn variable_flags(&self) -> Vec<String> {
        self.flags.iter().filter(|flag| flag.is_variable()).map(Flag::to_argument).collect()
    }

    /// Returns `true` if a boolean flag is true.
    pub fn is_set(&self, name: &str) -> bool {
        let Some(flag) = self.flags.iter().rfind(|flag| flag.name == name) else { return false };
        flag.value.as_deref().is_none_or(go_flags::is_true)
    }
}

/// Returns the value of `-chdir`, which Terraform accepts only before the subcommand.
pub fn chdir(arguments: &[String]) -> Option<String> {
    GlobalArguments::parse(arguments).chdir
}

/// The arguments that precede the subcommand.
struct GlobalArguments<'a> {
    chdir: Option<String>,
    flags: Vec<Flag>,
    /// The subcommand and its arguments.
    rest: &'a [String],
}

impl<'a> GlobalArguments<'a> {
    fn parse(arguments: &'a [String]) -> Self {
        let mut global = Self { chdir: None, flags: Vec::new(), rest: arguments };

        // Terraform skips empty arguments here.
        while let Some(word) = global.rest.first().filter(|word| word.is_empty() || word.starts_with('-')) {
            global.rest = &global.rest[1..];

            let flag = Flag::parse(word);
            if flag.name == "chdir" {
                // OpenTofu also accepts the directory as the next argument.
                global.chdir = flag.value.or_else(|| global.rest.split_off_first().cloned());
            } else if !word.is_empty() {
                global.flags.push(flag);
            }
        }
        global
    }
}

fn is_flag(word: &str) -> bool {
    word.starts_with('-') && word != "-"
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Option<CommandLine> {
        CommandLine::parse(&shlex::split(line).unwrap(), |_| None)
    }

    #[test]
    fn chdir_must_precede_subcommand() {
        for (line, expected) in [
            ("-chdir=a -chdir=b plan", Some("b")),
            ("-chdir apply plan", Some("apply")),
            ("'' --chdir a plan", Some("a")),
            ("plan -chdir=a", None),
        ] {
            let parsed = parse(line).unwrap();
            assert_eq!((parsed.chdir.as_deref(), &*parsed.subcommand), (expected, "plan"), "{line}");
        }
    }

    #[test]
    fn variable_can_supply_the_subcommand() {
        let parse_with = |text: &str| CommandLine::parse(&[], |name| (name == "TF_CLI_ARGS").then(|| text.to_owned()));

        assert_eq!(parse_with("apply -auto-approve").unwrap().subcommand, "apply");
        assert!(parse_with("-no-color").is_none());
    }

    #[test]
    fn reports_unknown_syntax() {
        for (line, expected) in [
            ("deploy", Some(UnknownSyntax::Command("deploy".into()))),
            ("-profile output apply", Some(UnknownSyntax::GlobalFlag("-profile".into()))),
            ("-- apply", Some(UnknownSyntax::GlobalFlag("-".into()))),
            ("apply -help=false", Some(UnknownSyntax::HelpValue("-help".into()))),
            ("--version=0 apply", Some(UnknownSyntax::HelpValue("-version".into()))),
            ("-chdir a state list -future", None),
        ] {
            assert_eq!(parse(line).unwrap().unknown_syntax(), expected, "{line}");
        }

        for line in ["", "-install-autocomplete", "-version", "-help apply", "apply -json -h", "init -upgrade -help"] {
            assert!(parse(line).is_none(), "{line}");
        }
    }

    #[test]
    fn only_last_word_after_unknown_flag_is_an_operand() {
        for (line, operand) in [
            ("apply -future tfplan", Some("tfplan")),
            ("apply -future value tfplan", Some("tfplan")),
            ("apply -future value -auto-approve", None),
            ("apply -future -help", None),
            ("apply -policies dir -lint all", None),
        ] {
            assert_eq!(parse(line).unwrap().operand.as_deref(), operand, "{line}");
        }
    }
}
