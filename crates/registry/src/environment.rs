//! A snapshot of the environment. The crate reads variables only through it, so tests can supply their own.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

/// Environment variables and the working directory.
#[derive(Clone)]
pub struct Environment {
    variables: BTreeMap<String, String>,
    working_dir: PathBuf,
}

impl Environment {
    /// Captures the environment of the current process, ignoring variables that are not valid Unicode.
    #[must_use]
    pub fn of_process() -> Self {
        let working_dir = std::env::current_dir().unwrap_or_else(|_| PathBuf::from("."));
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            let name = name.into_string().ok()?;
            let value = value.into_string().ok()?;
            Some((name, value))
        });

        Self::new(variables, working_dir)
    }

    /// Creates an environment from explicit values.
    pub fn new(variables: impl IntoIterator<Item = (String, String)>, working_dir: impl Into<PathBuf>) -> Self {
        Self { variables: variables.into_iter().collect(), working_dir: working_dir.into() }
    }

    /// Returns a variable. As in Terraform, an empty value counts as unset, and Windows ignores the name's case.
    #[must_use]
    pub fn variable(&self, name: &str) -> Option<&str> {
        let mut value = self.variables.get(name).map(String::as_str);
        if cfg!(windows) && value.is_none() {
            value = self.variables().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value);
        }

        value.filter(|value| !value.is_empty())
    }

    /// Returns all variables in name order, including empty ones.
    pub fn variables(&self) -> impl Iterator<Item = (&str, &str)> {
        self.variables.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Returns the variables that start with `prefix`, with the prefix removed.
    pub(crate) fn variables_with_prefix<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
        self.variables
            .range(prefix.to_owned()..)
            .map_while(move |(name, value)| Some((name.strip_prefix(prefix)?, value.as_str())))
    }

    /// Reads a variable as a path.
    pub(crate) fn path_variable(&self, name: &str) -> Option<PathBuf> {
        self.variable(name).map(|path| self.resolve(path))
    }

    /// Returns the user's home folder.
    #[must_use]
    pub fn home(&self) -> Option<PathBuf> {
        let home = self.path_variable("HOME");
        if cfg!(windows) && home.is_none() {
            return self.path_variable("USERPROFILE");
        }
        home
    }

    /// Resolves a path against the working directory.
    #[must_use]
    pub fn resolve(&self, path: impl AsRef<Path>) -> PathBuf {
        self.working_dir.join(path)
    }

    /// Expands `$NAME` and `${NAME}` like Go's `os.ExpandEnv`. Unset variables become empty.
    pub(crate) fn expand(&self, text: &str) -> String {
        let mut expanded = String::new();
        let mut rest = text;

        while let Some((before, after)) = rest.split_once('$') {
            expanded.push_str(before);

            let (name, consumed_len) = if let Some(braced) = after.strip_prefix('{') {
                match braced.split_once('}') {
                    Some((name, _)) => (name, name.len() + "{}".len()),
                    // An unclosed `${` is dropped.
                    None => ("", "{".len()),
                }
            } else {
                let length = after.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(after.len());
                (&after[..length], length)
            };

            // A `$` that no name follows is kept as is.
            let fallback = if consumed_len == 0 { "$" } else { "" };
            expanded.push_str(self.variable(name).unwrap_or(fallback));
            rest = &after[consumed_len..];
        }

        expanded + rest
    }
}

/// Prints only the variable names, because values may contain tokens.
impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<_> = self.variables.keys().collect();
        f.debug_struct("Environment").field("variables", &names).field("working_directory", &self.working_dir).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn environment(variables: &[(&str, &str)]) -> Environment {
        let owned = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Environment::new(owned, "/work")
    }

    #[test]
    fn expands_variables_like_go() {
        let environment = environment(&[("HOME", "/home/ada"), ("A_1", "x")]);
        for (text, expanded) in [
            ("$HOME/cache", "/home/ada/cache"),
            ("${HOME}cache", "/home/adacache"),
            ("$A_1$A_1/$NONE.", "xx/."),
            ("5$", "5$"),
            ("${HOME", "HOME"),
        ] {
            assert_eq!(environment.expand(text), expanded, "{text}");
        }
    }

    #[test]
    fn ignores_empty_variables_and_hides_values() {
        let environment = environment(&[("TF_TOKEN_a", "hunter2"), ("TF_TOKEN_b", "x"), ("TF_TOO", "y"), ("E", "")]);
        assert_eq!(environment.variable("E"), None);
        assert_eq!(environment.variables_with_prefix("TF_TOKEN_").collect::<Vec<_>>(), [("a", "hunter2"), ("b", "x")]);
        assert!(!format!("{environment:?}").contains("hunter2"));
    }
}
