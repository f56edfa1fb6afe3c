//! Formats commands for the user to run in their shell.

use std::path::Path;
use std::sync::OnceLock;

use crate::inspect;

/// Quotes one argument for the user's shell.
#[must_use]
pub fn quote(word: &str) -> String {
    Shell::current().quote_word(word)
}

/// Quotes a path for the user's shell, so that no command mistakes it for an option.
#[must_use]
pub fn quote_path(path: &Path) -> String {
    Shell::current().quote_path(path)
}

/// A family of shells with the same quoting rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shell {
    /// sh, bash, dash, ksh and zsh.
    Posix,
    /// csh and tcsh.
    Csh,
    /// fish.
    Fish,
    /// PowerShell 7.
    Pwsh,
    /// Windows PowerShell, which does not escape quotes in the arguments of programs.
    Pwsh5,
    /// The Windows command prompt.
    Cmd,
}

impl Shell {
    /// Returns the shell that started denobridge, or else the login shell.
    pub fn current() -> Self {
        static CURRENT: OnceLock<Shell> = OnceLock::new();
        *CURRENT.get_or_init(Self::detect)
    }

    fn detect() -> Self {
        if let Some(parent) = inspect::parent_id()
            && let Some(program) = inspect::arguments(parent).first()
            && let Some(shell) = Self::from_program(program)
        {
            return shell;
        }

        if let Ok(program) = std::env::var("SHELL")
            && let Some(shell) = Self::from_program(&program)
        {
            return shell;
        }

        if cfg!(windows) { Self::Pwsh5 } else { Self::Posix }
    }

    fn from_program(program: &str) -> Option<Self> {
        let name = Path::new(program).file_stem()?.to_str()?.to_lowercase();

        // The name of a login shell starts with a hyphen.
        Some(match name.trim_start_matches('-') {
            "sh" | "bash" | "dash" | "ksh" | "zsh" => Self::Posix,
            "csh" | "tcsh" => Self::Csh,
            "fish" => Self::Fish,
            "pwsh" => Self::Pwsh,
            "powershell" => Self::Pwsh5,
            "cmd" => Self::Cmd,
            _ => return None,
        })
    }

    /// Quotes and joins the words of a command.
    pub fn format_command<'w>(self, words: impl IntoIterator<Item = &'w str>) -> String {
        words.into_iter().map(|word| self.quote_word(word)).collect::<Vec<_>>().join(" ")
    }

    /// Returns a command line that runs `command` with the environment variable `name` set to `value`.
    pub fn format_with_env(self, name: &str, value: &str, command: &str) -> String {
        match self {
            Self::Posix => format!("{name}={} {command}", self.quote_word(value)),
            Self::Csh | Self::Fish => format!("env {name}={} {command}", self.quote_word(value)),
            Self::Pwsh | Self::Pwsh5 => {
                format!("$env:{name} = {}; {command}; $env:{name} = $null", quote_powershell(value))
            }
            Self::Cmd => format!("set \"{name}={value}\" & {command} & set \"{name}=\""),
        }
    }

    /// Returns the command that deletes `dirs` and their contents.
    pub fn remove_dirs_command<'p>(self, dirs: impl IntoIterator<Item = &'p Path>) -> String {
        let dirs = dirs.into_iter();
        match self {
            Self::Pwsh | Self::Pwsh5 => {
                let quoted: Vec<_> = dirs.map(|dir| quote_powershell(&dir.to_string_lossy())).collect();
                format!("Remove-Item -Recurse -LiteralPath {}", quoted.join(", "))
            }
            Self::Cmd => {
                let quoted: Vec<_> = dirs.map(|dir| format!("\"{}\"", dir.display())).collect();
                format!("rmdir /s /q {}", quoted.join(" "))
            }
            Self::Posix | Self::Csh | Self::Fish => {
                let quoted: Vec<_> = dirs.map(|dir| self.quote_path(dir)).collect();
                format!("rm -r {}", quoted.join(" "))
            }
        }
    }

    fn quote_path(self, path: &Path) -> String {
        let path = path.to_string_lossy();
        if path.starts_with('-') { self.quote_word(&format!("./{path}")) } else { self.quote_word(&path) }
    }

    /// Quotes one argument.
    pub fn quote_word(self, word: &str) -> String {
        // zsh expands a word that starts with `=`.
        let is_plain = !word.is_empty()
            && !word.starts_with('=')
            && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./:=".contains(c));
        // PowerShell splits an unquoted option at a dot or a colon.
        let is_split_by_powershell = word.starts_with('-') && word.contains(['.', ':']);

        match self {
            Self::Pwsh | Self::Pwsh5 if is_plain && is_split_by_powershell => format!("'{word}'"),
            _ if is_plain => word.to_owned(),
            Self::Posix => shlex::try_quote(word).unwrap_or_default().into_owned(),
            Self::Csh => format!("'{}'", word.replace('\'', r"'\''").replace('!', r"\!")),
            Self::Fish => format!("'{}'", word.replace('\\', r"\\").replace('\'', r"\'")),
            Self::Pwsh => quote_powershell(word),
            Self::Pwsh5 => quote_powershell(&escape_quotes(word)),
            Self::Cmd => {
                // Double any trailing backslashes, so that they do not escape the closing quote.
                let trailing_backslashes = word.len() - word.trim_end_matches('\\').len();
                format!("\"{}{}\"", escape_quotes(word), "\\".repeat(trailing_backslashes))
            }
        }
    }
}

/// Quotes `text` for PowerShell, which also ends a string at a typographic quote.
fn quote_powershell(text: &str) -> String {
    let mut escaped = text.to_owned();
    for quote in ["'", "\u{2018}", "\u{2019}", "\u{201a}", "\u{201b}"] {
        escaped = escaped.replace(quote, &quote.repeat(2));
    }
    format!("'{escaped}'")
}

/// Escapes double quotes for a Windows command line, doubling the backslashes before each quote.
fn escape_quotes(word: &str) -> String {
    word.split_inclusive('"')
        .map(|part| {
            let Some(text) = part.strip_suffix('"') else { return part.to_owned() };
            let backslashes = &text[text.trim_end_matches('\\').len()..];
            format!("{text}{backslashes}\\\"")
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_remove_command_per_shell() {
        for (shell, expected) in [
            (Shell::Posix, "rm -r ./-a '$b\u{2019}s'"),
            (Shell::Pwsh5, "Remove-Item -Recurse -LiteralPath '-a', '$b\u{2019}\u{2019}s'"),
            (Shell::Cmd, "rmdir /s /q \"-a\" \"$b\u{2019}s\""),
        ] {
            assert_eq!(shell.remove_dirs_command(["-a", "$b\u{2019}s"].map(Path::new)), expected);
        }
    }

    #[test]
    fn quotes_arguments_for_each_shell() {
        for (program, expected) in [
            ("/usr/bin/fish", r#"env A=b t -d=a.b 'k["it\'s \\""]'"#),
            ("-tcsh", r#"env A=b t -d=a.b 'k["it'\''s \""]'"#),
            ("pwsh", r#"$env:A = 'b'; t '-d=a.b' 'k["it''s \""]'; $env:A = $null"#),
            ("PowerShell.exe", r#"$env:A = 'b'; t '-d=a.b' 'k[\"it''s \\\"\"]'; $env:A = $null"#),
            ("cmd.exe", r#"set "A=b" & t -d=a.b "k[\"it's \\\"\"]" & set "A=""#),
        ] {
            let shell = Shell::from_program(program).unwrap();
            assert_eq!(
                shell.format_with_env("A", "b", &shell.format_command(["t", "-d=a.b", r#"k["it's \""]"#])),
                expected
            );
        }
    }
}
