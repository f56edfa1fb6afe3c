//! Parses the command line of `terraform` or `tofu`.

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

/// A command line of Terraform or OpenTofu, including the arguments from `TF_CLI_ARGS` variables.
#[derive(Debug)]
pub struct CommandLine {
    /// The value of `-chdir`.
    pub chdir: Option<String>,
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
        let subcommand_index = arguments.iter().position(|word| !is_global(word))?;
        let (global, rest) = arguments.split_at(subcommand_index);
        let (subcommand, rest) = rest.split_first()?;

        // Terraform inserts these variables after the subcommand, in this order. The last value of a flag wins.
        let env_vars = [format!("TF_CLI_ARGS_{subcommand}"), "TF_CLI_ARGS".to_owned()];
        let mut words: Vec<_> =
            global.iter().filter(|word| !word.is_empty() && chdir_value(word).is_none()).cloned().collect();
        for text in env_vars.iter().filter_map(|name| variable(name)) {
            match shlex::split(&text) {
                Some(extra_words) => words.extend(extra_words),
                // Keep text that cannot be split as a flag, so that Terraform rejects it.
                None => words.push(format!("-{text}")),
            }
        }

        let mut words = words.into_iter().chain(rest.iter().cloned());
        let chdir = chdir(global).map(str::to_owned);
        let mut line = Self { chdir, subcommand: subcommand.clone(), flags: Vec::new(), operand: None };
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
                _ => line.flags.push(Flag { name: name.to_owned(), value }),
            }
        }

        Some(line)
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
pub fn chdir(arguments: &[String]) -> Option<&str> {
    arguments.iter().take_while(|word| is_global(word)).filter_map(|word| chdir_value(word)).last()
}

fn chdir_value(word: &str) -> Option<&str> {
    word.trim_start_matches('-').strip_prefix("chdir=")
}

/// Returns `true` if a word can precede the subcommand. Terraform skips empty arguments there.
fn is_global(word: &str) -> bool {
    word.is_empty() || word.starts_with('-')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chdir_must_precede_subcommand() {
        for (line, expected) in [("-chdir=a -chdir=b plan", Some("b")), ("plan -chdir=a", None)] {
            let parsed = CommandLine::parse(&shlex::split(line).unwrap(), |_| None).unwrap();
            assert_eq!(parsed.chdir.as_deref(), expected, "{line}");
        }
    }
}
