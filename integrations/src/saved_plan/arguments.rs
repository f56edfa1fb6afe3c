//! Finds the plan file in the arguments of `terraform` or `tofu`.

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
pub(crate) enum Usage {
    /// `plan -out=FILE`
    Writes,
    /// `apply FILE`
    Applies,
}

/// The arguments that are needed to read a command's plan file.
pub(super) struct Arguments {
    pub(super) usage: Usage,
    pub(super) file: String,
    pub(super) chdir: Option<String>,
    /// The `-var` and `-var-file` flags.
    pub(super) variables: Vec<String>,
}

impl Arguments {
    /// Returns `None` if the command neither writes nor applies a plan file. `variable` reads the command's environment.
    pub(super) fn parse(arguments: &[String], variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let (global, rest) = arguments.split_at(arguments.iter().position(|word| !word.starts_with('-'))?);
        let (subcommand, rest) = rest.split_first()?;
        let usage = match subcommand.as_str() {
            "plan" => Usage::Writes,
            "apply" => Usage::Applies,
            _ => return None,
        };
        // Terraform inserts these after the subcommand, in this order. The last `-out` wins.
        let inserted = [format!("TF_CLI_ARGS_{subcommand}"), "TF_CLI_ARGS".to_owned()];
        let inserted = inserted.iter().filter_map(|name| shlex::split(&variable(name)?)).flatten();
        let mut words = global.iter().cloned().chain(inserted).chain(rest.iter().cloned());

        let (mut out, mut operand, mut chdir, mut variables) = (None, None, None, Vec::new());
        while let Some(word) = words.next() {
            if word == "--" {
                operand = words.next().or(operand);
                break;
            }
            if word == "-" || !word.starts_with('-') {
                operand = Some(word);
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
                "chdir" => chdir = value,
                "out" => out = value,
                "var" | "var-file" => variables.extend(value.map(|value| format!("-{name}={value}"))),
                _ => {}
            }
        }
        let file = if usage == Usage::Writes { out } else { operand };
        Some(Self { usage, file: file.filter(|file| !file.is_empty())?, chdir, variables })
    }
}
