//! Parses the arguments of `terraform` or `tofu`, and finds the plan file in them.

use crate::go_flags;

/// Flags of `plan` and `apply` whose value may be the next argument.
const VALUE_FLAGS: [&str; 17] = [
    "backup",
    "deprecation",
    "exclude",
    "exclude-file",
    "generate-config-out",
    "invoke",
    "json-into",
    "lock-timeout",
    "out",
    "parallelism",
    "replace",
    "state",
    "state-out",
    "target",
    "target-file",
    "var",
    "var-file",
];

/// How a command uses a plan file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PlanUsage {
    /// `plan -out=FILE`
    Writes,
    /// `apply FILE`
    Applies,
}

/// The arguments that are needed to read a command's plan file.
pub(super) struct PlanArgs {
    pub(super) usage: PlanUsage,
    pub(super) file: String,
    pub(super) chdir: Option<String>,
    /// The `-var` and `-var-file` flags.
    pub(super) variables: Vec<String>,
}

impl PlanArgs {
    /// Parses a command line, reading its environment through `variable`.
    ///
    /// Returns `None` if the command neither writes nor applies a plan file.
    pub(super) fn parse(arguments: &[String], variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let line = CommandLine::parse(arguments, variable)?;
        let (usage, file) = match line.subcommand.as_str() {
            "plan" => (PlanUsage::Writes, line.value("out")?),
            "apply" | "destroy" => (PlanUsage::Applies, line.operand.as_deref()?),
            _ => return None,
        };
        if file.is_empty() {
            return None;
        }

        let variables = line.flags.iter().filter(|flag| flag.is_variable()).map(Flag::to_argument).collect();
        Some(Self { usage, file: file.to_owned(), chdir: line.chdir.clone(), variables })
    }
}

/// A command line of Terraform or OpenTofu, including the arguments from `TF_CLI_ARGS` variables.
#[derive(Debug)]
pub(crate) struct CommandLine {
    /// The value of `-chdir`.
    pub(crate) chdir: Option<String>,
    /// The subcommand, such as `apply`.
    pub(crate) subcommand: String,
    /// The subcommand's flags, in order.
    pub(crate) flags: Vec<Flag>,
    /// The last argument that is not a flag.
    pub(crate) operand: Option<String>,
}

/// A flag of a [`CommandLine`].
#[derive(Debug)]
pub(crate) struct Flag {
    /// The name, without hyphens.
    pub(crate) name: String,
    /// The value, if one is given.
    pub(crate) value: Option<String>,
}

impl Flag {
    /// Formats the flag as a single argument: `-name` or `-name=value`.
    #[must_use]
    pub(crate) fn to_argument(&self) -> String {
        match &self.value {
            Some(value) => format!("-{}={value}", self.name),
            None => format!("-{}", self.name),
        }
    }

    /// Returns `true` if the flag sets input variables.
    #[must_use]
    pub(crate) fn is_variable(&self) -> bool {
        matches!(self.name.as_str(), "var" | "var-file")
    }
}

impl CommandLine {
    /// Parses a command line, reading its environment through `variable`.
    ///
    /// Returns `None` if the command only prints help or the version.
    pub(crate) fn parse(arguments: &[String], variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        // Terraform skips empty arguments before the subcommand.
        let subcommand_index = arguments.iter().position(|word| !word.is_empty() && !word.starts_with('-'))?;
        let (global, rest) = arguments.split_at(subcommand_index);
        let (subcommand, rest) = rest.split_first()?;

        // Terraform inserts these variables after the subcommand, in this order. The last value of a flag wins.
        let env_vars = [format!("TF_CLI_ARGS_{subcommand}"), "TF_CLI_ARGS".to_owned()];
        let mut words: Vec<_> = global.iter().filter(|word| !word.is_empty()).cloned().collect();
        for text in env_vars.iter().filter_map(|name| variable(name)) {
            match shlex::split(&text) {
                Some(extra_words) => words.extend(extra_words),
                // Keep text that cannot be split as a flag, so that Terraform rejects it.
                None => words.push(format!("-{text}")),
            }
        }

        let mut words = words.into_iter().chain(rest.iter().cloned());
        let mut line = Self { chdir: None, subcommand: subcommand.clone(), flags: Vec::new(), operand: None };
        while let Some(word) = words.next() {
            if word == "--" {
                line.operand = words.next().or(line.operand);
                break;
            }
            if word == "-" || !word.starts_with('-') {
                line.operand = Some(word);
                continue;
            }

            let flag = word.trim_start_matches('-');
            let (name, value) = match flag.split_once('=') {
                Some((name, value)) => (name, Some(value.to_owned())),
                None if VALUE_FLAGS.contains(&flag) => (flag, words.next()),
                None => (flag, None),
            };

            match name {
                "h" | "help" | "v" | "version" => return None,
                "chdir" => line.chdir = value,
                _ => line.flags.push(Flag { name: name.to_owned(), value }),
            }
        }

        Some(line)
    }

    /// Returns the last value of a flag.
    #[must_use]
    pub(crate) fn value(&self, name: &str) -> Option<&str> {
        self.flags.iter().rfind(|flag| flag.name == name)?.value.as_deref()
    }

    /// Returns `true` if a boolean flag is true.
    #[must_use]
    pub(crate) fn is_set(&self, name: &str) -> bool {
        let Some(flag) = self.flags.iter().rfind(|flag| flag.name == name) else { return false };
        flag.value.as_deref().is_none_or(go_flags::is_true)
    }
}
