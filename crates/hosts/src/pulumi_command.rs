//! Parses the command line of `pulumi`.

use std::path::PathBuf;

use crate::go_flags;
use crate::unknown_syntax::UnknownSyntax;

/// The commands of Pulumi 3.200 to 3.284, apart from those of [`Subcommand`].
const OTHER_COMMANDS: &str = "__complete about agent ai api cancel completion config console convert convert-trace create \
    delivery deployment do env events gen-completion gen-markdown generate-cli-spec help import insights install login \
    logout logs neo new notifications org package plugin policy project replay-events schema setup skill stack state \
    template version view-trace whoami";

/// The global and deployment flags whose value may be the next argument. The value of an unknown flag counts as an operand.
const VALUE_FLAGS: &str = "client coherence-window color config config-file cwd event-log exclude exec-agent exec-kind \
    import-file language memprofilerate message otel-metrics otel-traces output override-env parallel plan policy-pack \
    policy-pack-config profiling remote-agent-pool-id remote-env remote-env-secret remote-executor-image \
    remote-executor-image-password remote-executor-image-username remote-git-auth-access-token remote-git-auth-password \
    remote-git-auth-ssh-private-key remote-git-auth-ssh-private-key-path remote-git-auth-username remote-git-branch \
    remote-git-commit remote-git-repo-dir remote-pre-run-command replace save-plan secrets-provider stack target \
    target-replace tracing tracing-header verbose";

/// The other flags of `up`, `preview` and `destroy`.
const DEPLOYMENT_SWITCHES: &str = "attach-debugger config-path continue-on-error copilot debug diff exclude-dependents \
    exclude-protected expect-no-changes help ignore-protect json neo neo-task-on-failure preview-only refresh remote \
    remote-inherit-settings remote-skip-install-dependencies remove run-program show-config show-full-output \
    show-policy-exceptions show-policy-remediations show-reads show-replacement-steps show-sames show-secrets \
    skip-config-validation skip-plugin-pre-install skip-preview strict suppress-outputs suppress-permalink \
    suppress-progress suppress-stream-logs target-dependents urns yes";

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

/// A subcommand that runs a deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subcommand {
    /// `pulumi preview`.
    Preview,
    /// `pulumi up`.
    Up,
    /// `pulumi watch`.
    Watch,
    /// `pulumi refresh`.
    Refresh,
    /// `pulumi destroy`.
    Destroy,
}

impl Subcommand {
    fn from_name(name: &str) -> Option<Self> {
        match name {
            "preview" | "pre" => Some(Self::Preview),
            "up" | "update" => Some(Self::Up),
            "watch" => Some(Self::Watch),
            "refresh" => Some(Self::Refresh),
            "destroy" | "down" | "dn" => Some(Self::Destroy),
            _ => None,
        }
    }
}

/// A command line of Pulumi, including the flags from `PULUMI_OPTION_*` variables.
#[derive(Debug)]
pub struct CommandLine {
    /// The subcommand and the other arguments that are not flags.
    pub operands: Vec<String>,
    /// Whether the first operand may instead be the value of an unknown flag.
    pub is_ambiguous: bool,
    /// The long names of the flags, with their values.
    flags: Vec<(String, Option<String>)>,
    /// The number of flags before the first operand.
    global_flag_count: usize,
    variable: fn(&str) -> Option<String>,
}

impl CommandLine {
    /// Parses a command line, reading its environment through `variable`.
    pub fn parse(arguments: &[String], variable: fn(&str) -> Option<String>) -> Self {
        let mut line =
            Self { operands: Vec::new(), is_ambiguous: false, flags: Vec::new(), global_flag_count: 0, variable };
        let mut words = arguments.iter().cloned();
        while let Some(word) = words.next() {
            if line.operands.is_empty() {
                line.global_flag_count = line.flags.len();
            }

            if word == "--" {
                line.operands.extend(words.by_ref());
            } else if let Some(flag) = word.strip_prefix("--") {
                let (name, value) = match flag.split_once('=') {
                    Some((name, value)) => (name, Some(value.to_owned())),
                    None if is_listed(VALUE_FLAGS, flag) => (flag, words.next()),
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
                None if !is_listed(VALUE_FLAGS, &name) => None,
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

    /// Describes the part of the command line that leaves its effect in doubt, if there is one.
    pub fn unknown_syntax(&self) -> Option<UnknownSyntax> {
        let command = self.operands.first()?;
        if self.flags.iter().any(|(name, value)| name == "help" && value.is_some()) {
            return Some(UnknownSyntax::HelpValue("--help".to_owned()));
        }

        let (global_flags, own_flags) = self.flags.split_at(self.global_flag_count);
        if let Some(flag) = find_unknown_flag(global_flags) {
            return Some(UnknownSyntax::GlobalFlag(flag));
        }

        match Subcommand::from_name(command) {
            Some(Subcommand::Up | Subcommand::Destroy) => {
                find_unknown_flag(own_flags).map(UnknownSyntax::DeploymentFlag)
            }
            None if !is_listed(OTHER_COMMANDS, command) => Some(UnknownSyntax::Command(command.clone())),
            _ => None,
        }
    }

    /// Returns the last value of a flag. A boolean flag without a value is `true`.
    pub fn value(&self, name: &str) -> Option<&str> {
        let (_, value) = self.flags.iter().rfind(|(flag, _)| flag == name)?;
        Some(value.as_deref().unwrap_or("true"))
    }

    /// Returns the value of a flag, or of its `PULUMI_OPTION_*` variable.
    pub fn option(&self, name: &str) -> Option<String> {
        self.value(name).map(str::to_owned).or_else(|| self.variable_value(name))
    }

    /// Returns the values of a repeatable flag. Those from its variable come first.
    pub fn values(&self, name: &str) -> Vec<String> {
        let mut values = self.variable_value(name).map(|record| split_record(&record)).unwrap_or_default();
        values.extend(self.flags.iter().filter(|(flag, _)| flag == name).filter_map(|(_, value)| value.clone()));
        values
    }

    /// Returns `true` if a boolean flag is true.
    pub fn is_set(&self, name: &str) -> bool {
        let Some(value) = self.option(name) else { return false };

        // The variable of a boolean flag has its own syntax. `--refresh` is a string flag that Pulumi parses later.
        if self.value(name).is_none() && name != "refresh" {
            return value == "1" || value.eq_ignore_ascii_case("true");
        }
        go_flags::is_true(&value)
    }

    fn variable_value(&self, name: &str) -> Option<String> {
        (self.variable)(&option_env_var(name)).filter(|value| !value.is_empty())
    }

    /// Returns the subcommand, if it runs a deployment.
    pub fn subcommand(&self) -> Option<Subcommand> {
        self.subcommand_candidates().find_map(Subcommand::from_name)
    }

    /// Returns the operands that may be the subcommand: only the first, unless the command line is ambiguous.
    pub fn subcommand_candidates(&self) -> impl Iterator<Item = &str> {
        let count = if self.is_ambiguous { self.operands.len() } else { 1 };
        self.operands.iter().take(count).map(String::as_str)
    }

    /// Returns `true` if the command destroys the stack's resources.
    pub fn is_destroy(&self) -> bool {
        self.subcommand() == Some(Subcommand::Destroy)
    }

    /// Returns the folder in which the command runs.
    pub fn working_dir(&self) -> PathBuf {
        std::env::current_dir().unwrap_or_default().join(self.option("cwd").unwrap_or_default())
    }

    /// Returns the arguments without any `--replace` flags.
    pub fn without_replacements(&self) -> Vec<String> {
        self.operands.iter().cloned().chain(self.flags_except(&["replace"])).collect()
    }

    /// Formats all flags but the named ones as arguments.
    pub fn flags_except(&self, names: &[&str]) -> impl Iterator<Item = String> {
        self.flags.iter().filter(|(name, _)| !names.contains(&name.as_str())).map(|(name, value)| match value {
            Some(value) => format!("--{name}={value}"),
            None => format!("--{name}"),
        })
    }
}

fn is_listed(list: &str, name: &str) -> bool {
    list.split(' ').any(|listed| listed == name)
}

fn find_unknown_flag(flags: &[(String, Option<String>)]) -> Option<String> {
    let is_known = |name: &str| {
        is_listed(VALUE_FLAGS, name) || is_listed(DEPLOYMENT_SWITCHES, name) || GLOBAL_SWITCHES.contains(&name)
    };
    flags.iter().find(|(name, _)| !is_known(name)).map(|(name, _)| format!("--{name}"))
}

/// Returns the name of the environment variable that sets `flag`.
pub fn option_env_var(flag: &str) -> String {
    format!("PULUMI_OPTION_{}", flag.to_uppercase().replace('-', "_"))
}

/// Splits a CSV record, in which quotes protect commas and `""` stands for a quote.
fn split_record(record: &str) -> Vec<String> {
    let mut is_quoted = false;
    let fields = record.split(|character| {
        is_quoted ^= character == '"';
        character == ',' && !is_quoted
    });

    let unquote = |field: &str| Some(field.strip_prefix('"')?.strip_suffix('"')?.replace("\"\"", "\""));
    fields.map(|field| unquote(field).unwrap_or_else(|| field.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variable_holds_list_of_values() {
        let line = CommandLine::parse(&["up".into(), "-ytd".into()], |_| Some(r#"a,"b,c""#.into()));
        assert_eq!(line.values("target"), ["a", "b,c", "d"]);
    }

    #[test]
    fn reports_unknown_syntax() {
        for (line, expected) in [
            ("deploy", Some(UnknownSyntax::Command("deploy".into()))),
            ("--profile=a whoami", Some(UnknownSyntax::GlobalFlag("--profile".into()))),
            ("--version=false up", Some(UnknownSyntax::GlobalFlag("--version".into()))),
            ("up --help=false", Some(UnknownSyntax::HelpValue("--help".into()))),
            ("dn --future --help", Some(UnknownSyntax::DeploymentFlag("--future".into()))),
            ("--otel-metrics file://a -s dev up -yr --coherence-window w", None),
            ("preview --future", None),
            ("stack export --version 3", None),
            ("--version", None),
        ] {
            let parsed = CommandLine::parse(&shlex::split(line).unwrap(), |_| None);
            assert_eq!(parsed.unknown_syntax(), expected, "{line}");
        }
    }

    #[test]
    fn parses_booleans_as_pulumi_does() {
        assert!(!CommandLine::parse(&["--refresh=F".into()], |_| Some("1".into())).is_set("refresh"));
        assert!(CommandLine::parse(&[], |_| Some("tRue".into())).is_set("json"));
        assert!(!CommandLine::parse(&[], |_| Some("t".into())).is_set("json"));
    }
}
