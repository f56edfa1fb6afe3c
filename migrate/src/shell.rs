//! Formats the commands that the user is to run.

use std::path::Path;
use std::sync::OnceLock;

use denobridge_process::inspect;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shell {
    Posix,
    Csh,
    Fish,
    Pwsh,
    /// Windows PowerShell, which does not escape quotes in the arguments of programs.
    Pwsh5,
    Cmd,
}

impl Shell {
    /// The shell that started denobridge, or else the login shell.
    pub fn current() -> Self {
        static CURRENT: OnceLock<Shell> = OnceLock::new();
        *CURRENT.get_or_init(Self::detect)
    }

    fn detect() -> Self {
        let parent = inspect::parent_id().and_then(|id| inspect::arguments(id).into_iter().next());
        let found = parent.into_iter().chain(std::env::var("SHELL")).find_map(|program| Self::named(&program));
        found.unwrap_or(if cfg!(windows) { Self::Pwsh5 } else { Self::Posix })
    }

    fn named(program: &str) -> Option<Self> {
        // The name of a login shell starts with a hyphen.
        Some(match Path::new(program).file_stem()?.to_str()?.trim_start_matches('-').to_lowercase().as_str() {
            "sh" | "bash" | "dash" | "ksh" | "zsh" => Self::Posix,
            "csh" | "tcsh" => Self::Csh,
            "fish" => Self::Fish,
            "pwsh" => Self::Pwsh,
            "powershell" => Self::Pwsh5,
            "cmd" => Self::Cmd,
            _ => return None,
        })
    }

    pub fn command<'w>(self, words: impl IntoIterator<Item = &'w str>) -> String {
        words.into_iter().map(|word| self.word(word)).collect::<Vec<_>>().join(" ")
    }

    /// Sets an environment variable for one command.
    pub fn with_variable(self, name: &str, value: &str, command: &str) -> String {
        match self {
            Self::Posix => format!("{name}={} {command}", self.word(value)),
            Self::Csh | Self::Fish => format!("env {name}={} {command}", self.word(value)),
            Self::Pwsh | Self::Pwsh5 => {
                format!("$env:{name} = '{}'; {command}; $env:{name} = $null", value.replace('\'', "''"))
            }
            Self::Cmd => format!("set \"{name}={value}\" & {command} & set \"{name}=\""),
        }
    }

    fn word(self, word: &str) -> String {
        let is_plain = !word.is_empty() && word.chars().all(|it| it.is_ascii_alphanumeric() || "-_./:=".contains(it));
        // PowerShell splits an unquoted option at a dot or a colon.
        let is_split = word.starts_with('-') && word.contains(['.', ':']);
        match self {
            Self::Pwsh | Self::Pwsh5 if is_plain && is_split => format!("'{word}'"),
            _ if is_plain => word.to_owned(),
            Self::Posix => shlex::try_quote(word).unwrap_or_default().into_owned(),
            Self::Csh => format!("'{}'", word.replace('\'', r"'\''").replace('!', r"\!")),
            Self::Fish => format!("'{}'", word.replace('\\', r"\\").replace('\'', r"\'")),
            Self::Pwsh => format!("'{}'", word.replace('\'', "''")),
            Self::Pwsh5 => format!("'{}'", escape_quotes(word).replace('\'', "''")),
            Self::Cmd => {
                let trailing = word.len() - word.trim_end_matches('\\').len();
                format!("\"{}{}\"", escape_quotes(word), "\\".repeat(trailing))
            }
        }
    }
}

/// On Windows, the backslashes before a quote are doubled.
fn escape_quotes(word: &str) -> String {
    let part = |part: &str| match part.strip_suffix('"') {
        Some(text) => format!("{text}{}\\\"", &text[text.trim_end_matches('\\').len()..]),
        None => part.to_owned(),
    };
    word.split_inclusive('"').map(part).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_arguments_for_each_shell() {
        for (program, expected) in [
            ("/usr/bin/fish", r#"env A=b t -d=a.b 'k["it\'s \\""]'"#),
            ("-tcsh", r#"env A=b t -d=a.b 'k["it'\''s \""]'"#),
            ("pwsh", r#"$env:A = 'b'; t '-d=a.b' 'k["it''s \""]'; $env:A = $null"#),
            ("PowerShell.exe", r#"$env:A = 'b'; t '-d=a.b' 'k[\"it''s \\\"\"]'; $env:A = $null"#),
            ("cmd.exe", r#"set "A=b" & t -d=a.b "k[\"it's \\\"\"]" & set "A=""#),
        ] {
            let shell = Shell::named(program).unwrap();
            assert_eq!(shell.with_variable("A", "b", &shell.command(["t", "-d=a.b", r#"k["it's \""]"#])), expected);
        }
    }
}
