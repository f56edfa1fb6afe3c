//! Parses a `pulumi` command line, and derives the matching preview.

use std::path::PathBuf;

use crate::enforcement::shim;
use crate::go_flags;

/// The long flags whose value may be the next argument. The value of an unknown flag counts as an operand.
const VALUE_FLAGS: [&str; 29] = [
    "client",
    "color",
    "config",
    "config-file",
    "cwd",
    "event-log",
    "exclude",
    "exec-agent",
    "exec-kind",
    "import-file",
    "memprofilerate",
    "message",
    "otel-traces",
    "output",
    "override-env",
    "parallel",
    "plan",
    "policy-pack",
    "policy-pack-config",
    "profiling",
    "replace",
    "save-plan",
    "secrets-provider",
    "stack",
    "target",
    "target-replace",
    "tracing",
    "tracing-header",
    "verbose",
];

/// The flags without a value that may precede the subcommand.
const GLOBAL_SWITCHES: [&str; 6] =
    ["disable-integrity-checking", "emoji", "fully-qualify-stack-names", "logflow", "logtostderr", "non-interactive"];

const SHORT_FLAGS: [(char, &str); 16] = [
    ('C', "cwd"),
    ('Q', "fully-qualify-stack-names"),
    ('c', "config"),
    ('d', "debug"),
    ('e', "emoji"),
    ('f', "skip-preview"),
    ('h', "help"),
    ('j', "json"),
    ('m', "message"),
    ('p', "parallel"),
    ('r', "refresh"),
    ('s', "stack"),
    ('t', "target"),
    ('v', "verbose"),
    ('x', "exclude"),
    ('y', "yes"),
];

/// The flags that do not change the plan, and that a preview rejects or must not act on.
pub(super) const NON_PREVIEW_FLAGS: [&str; 14] = [
    "attach-debugger",
    "continue-on-error",
    "event-log",
    "expect-no-changes",
    "json",
    "neo",
    "output",
    "plan",
    "remove",
    "secrets-provider",
    "show-secrets",
    "skip-preview",
    "strict",
    "yes",
];

#[derive(Debug, Default)]
pub(super) struct PulumiArgs {
    /// The subcommand and the other arguments that are not flags.
    pub(super) operands: Vec<String>,
    /// Whether the first operand may instead be the value of an unknown flag.
    pub(super) is_ambiguous: bool,
    /// The long names of the flags, with their values.
    flags: Vec<(String, Option<String>)>,
}

impl PulumiArgs {
    pub(super) fn parse(arguments: &[String]) -> Self {
        let mut line = Self::default();
        let mut words = arguments.iter().cloned();
        while let Some(word) = words.next() {
            if word == "--" {
                line.operands.extend(words.by_ref());
            } else if let Some(flag) = word.strip_prefix("--") {
                let (name, value) = match flag.split_once('=') {
                    Some((name, value)) => (name, Some(value.to_owned())),
                    None if VALUE_FLAGS.contains(&flag) => (flag, words.next()),
                    None => (flag, None),
                };
                line.flags.push((name.to_owned(), value));
            } else if let Some(letters) = word.strip_prefix('-')
                && !letters.is_empty()
            {
                line.add_short_flags(letters, &mut words);
            } else if !word.is_empty() {
                // In `pulumi --unknown word`, the word could be either the subcommand or the flag's value.
                if line.operands.is_empty()
                    && let Some((flag, None)) = line.flags.last()
                    && !GLOBAL_SWITCHES.contains(&flag.as_str())
                {
                    line.is_ambiguous = true;
                }
                line.operands.push(word);
            }
        }

        line
    }

    /// Adds flags such as `-yf`, `-sdev`, `-s dev` and `-r=false`.
    fn add_short_flags(&mut self, letters: &str, words: &mut impl Iterator<Item = String>) {
        for (offset, letter) in letters.char_indices() {
            let name = match SHORT_FLAGS.iter().find(|(short, _)| *short == letter) {
                Some((_, long)) => (*long).to_owned(),
                None => letter.to_string(),
            };

            let rest = &letters[offset + letter.len_utf8()..];
            let value = match rest.strip_prefix('=') {
                Some(value) => Some(value.to_owned()),
                // A switch takes no value, so the remaining letters are further flags.
                None if !VALUE_FLAGS.contains(&name.as_str()) => None,
                None if rest.is_empty() => words.next(),
                None => Some(rest.to_owned()),
            };

            // A value consumes the remaining letters, so no further flags follow it.
            let has_value = value.is_some();
            self.flags.push((name, value));
            if has_value {
                return;
            }
        }
    }

    /// Returns the last value of a flag. A boolean flag without a value is `true`.
    pub(super) fn value(&self, name: &str) -> Option<&str> {
        let (_, value) = self.flags.iter().rfind(|(flag, _)| flag == name)?;
        Some(value.as_deref().unwrap_or("true"))
    }

    /// Returns the value of a flag, or of its `PULUMI_OPTION_*` variable.
    pub(super) fn option(&self, name: &str) -> Option<String> {
        self.value(name).map(str::to_owned).or_else(|| shim::original_env_var(&option_env_var(name)))
    }

    pub(super) fn is_set(&self, name: &str) -> bool {
        self.option(name).is_some_and(|value| go_flags::is_true(&value))
    }

    pub(super) fn is_destroy(&self) -> bool {
        self.operands.first().is_some_and(|subcommand| matches!(subcommand.as_str(), "destroy" | "down" | "dn"))
    }

    pub(super) fn working_dir(&self) -> PathBuf {
        std::env::current_dir().unwrap_or_default().join(self.option("cwd").unwrap_or_default())
    }

    pub(super) fn preview_flags(&self) -> impl Iterator<Item = String> {
        self.flags_except(&NON_PREVIEW_FLAGS)
    }

    /// Returns the arguments without any `--replace` flags.
    pub(super) fn without_replacements(&self) -> Vec<String> {
        self.operands.iter().cloned().chain(self.flags_except(&["replace"])).collect()
    }

    fn flags_except(&self, names: &[&str]) -> impl Iterator<Item = String> {
        self.flags.iter().filter(|(name, _)| !names.contains(&name.as_str())).map(|(name, value)| match value {
            Some(value) => format!("--{name}={value}"),
            None => format!("--{name}"),
        })
    }
}

pub(super) fn option_env_var(flag: &str) -> String {
    format!("PULUMI_OPTION_{}", flag.to_uppercase().replace('-', "_"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preview_keeps_flags_that_affect_plan() {
        for (line, operands, flags) in [
            ("-C up destroy -yf", "destroy", "--cwd=up"),
            ("up -ysdev -r=false -t a --replace b", "up", "--stack=dev --refresh=false --target=a --replace=b"),
            ("--stack preview up --plan p --event-log=e -m --help", "up", "--stack=preview --message=--help"),
            ("'' up", "up", ""),
            ("up --unknown value", "up value", "--unknown"),
        ] {
            let line = PulumiArgs::parse(&shlex::split(line).unwrap());
            assert_eq!(line.operands.join(" "), operands);
            assert_eq!(line.preview_flags().collect::<Vec<_>>().join(" "), flags);
        }
    }
}
