//! Searches the source of an existing program for the identifiers of its resources and for configuration keys.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;
use std::sync::LazyLock;

use denobridge_process::user_file;
use regex::Regex;
use yaml_serde::Value as Yaml;

use crate::program::{token_class, token_module};

const MAX_SEARCH_DEPTH: usize = 4;
const SOURCE_EXTENSIONS: [&str; 9] = ["cs", "fs", "go", "java", "js", "py", "ts", "yaml", "yml"];
const IGNORED_DIRS: [&str; 7] = ["bin", "node_modules", "obj", "sdks", "target", "vendor", "venv"];

/// Matches a call such as `config.requireSecret("KEY"`, and captures the method and the key.
static KEY_READ: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(r#"(?i)\b(?:config|cfg)\.((?:get|require|try)\w*)(?:<[^(]*>)?\(\s*["']([\w-]+)["']"#).ok()
});

#[derive(Default)]
pub(super) struct ExistingProgram {
    /// The identifier of each resource, keyed by its class and name.
    identifiers: HashMap<(String, String), String>,
    /// The words with a hyphen, any of which could be a configuration key.
    words: HashSet<String>,
    /// The keys that the program reads in the way that generated code does.
    keys: BTreeSet<String>,
    /// The keys that it reads without their secrecy. The YAML runtime never loses that.
    plaintext_keys: HashSet<String>,
}

impl ExistingProgram {
    pub(super) fn read(dir: &Path) -> Self {
        let mut program = Self::default();
        program.scan_dir(dir, MAX_SEARCH_DEPTH);
        program
    }

    pub(super) fn identifier(&self, token: &str, name: &str) -> Option<&String> {
        self.identifiers.get(&(qualified_class(token), name.to_owned()))
    }

    pub(super) fn identifiers(&self) -> impl Iterator<Item = &String> {
        self.identifiers.values()
    }

    pub(super) fn reads_key(&self, key: &str) -> bool {
        self.keys.contains(key) || self.words.contains(key)
    }

    pub(super) fn reads_plaintext(&self, key: &str) -> bool {
        self.plaintext_keys.contains(key)
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &str> {
        self.keys.iter().map(String::as_str)
    }

    fn scan_keys(&mut self, text: &str, is_yaml: bool) {
        let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_'));
        self.words.extend(words.filter(|word| word.contains('-')).map(str::to_owned));
        if is_yaml {
            return self.keys.extend(yaml_keys(text));
        }

        for call in KEY_READ.iter().flat_map(|pattern| pattern.captures_iter(text)) {
            let (_, [method, key]) = call.extract();
            self.keys.insert(key.to_owned());
            if !method.to_lowercase().contains("secret") {
                self.plaintext_keys.insert(key.to_owned());
            }
        }
    }

    fn scan_dir(&mut self, dir: &Path, depth: usize) {
        let Ok(entries) = std::fs::read_dir(dir) else { return };

        for path in entries.flatten().map(|entry| entry.path()) {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            // The project file can hold a YAML program, but `Pulumi.STACK.yaml` only holds configuration.
            let is_yaml = matches!(&*name, "Main.yaml" | "Pulumi.yaml" | "Pulumi.yml");
            if name.starts_with('.') || IGNORED_DIRS.contains(&&*name) || (name.starts_with("Pulumi.") && !is_yaml) {
                continue;
            }

            let extension = name.rsplit('.').next().unwrap_or_default();
            if depth > 0 && path.is_dir() {
                self.scan_dir(&path, depth - 1);
            } else if SOURCE_EXTENSIONS.contains(&extension)
                && let Ok(text) = user_file::read_text(&path)
            {
                self.scan_keys(&text, is_yaml);
                self.identifiers.extend(if is_yaml { scan_yaml(&text) } else { scan_code(&text) });
            }
        }
    }
}

/// Returns the class with its module, because several modules can have a class of the same name.
fn qualified_class(token: &str) -> String {
    let class = token_class(token);
    match token_module(token) {
        Some(module) => format!("{module}.{class}"),
        None => class.to_owned(),
    }
}

/// Returns the keys that a YAML program declares, or refers to in a variable.
fn yaml_keys(text: &str) -> Vec<String> {
    let program: Yaml = yaml_serde::from_str(text).unwrap_or_default();
    let entries = |section: &str| program[section].as_mapping().into_iter().flatten();

    let declared = entries("config").filter_map(|(key, entry)| entry["name"].as_str().or(key.as_str()));
    let referenced =
        entries("variables").filter_map(|(_, value)| value.as_str()?.strip_prefix("${")?.strip_suffix('}'));
    declared.chain(referenced).map(str::to_owned).collect()
}

type Declarations = Vec<((String, String), String)>;

fn scan_yaml(text: &str) -> Declarations {
    let program: Yaml = yaml_serde::from_str(text).unwrap_or_default();
    let Some(resources) = program["resources"].as_mapping() else { return Vec::new() };

    let mut declarations = Vec::new();
    for (key, resource) in resources {
        let Some(identifier) = key.as_str() else { continue };
        let Some(token) = resource["type"].as_str() else { continue };

        let name = match resource["name"].as_str() {
            Some(name) => name.replace("$$", "$"),
            None => identifier.to_owned(),
        };
        declarations.push(((qualified_class(token), name), identifier.to_owned()));
    }
    declarations
}

/// Finds statements of the form `IDENTIFIER = package.Class("name"`, with an optional module.
fn scan_code(text: &str) -> Declarations {
    text.match_indices('(')
        .filter_map(|(position, _)| {
            let line = text[..position].rsplit('\n').next()?;
            let (target, callee) = line.split_once('=')?;
            let identifier = target.trim_end().rsplit(' ').next()?;

            // Python appends an underscore to a module whose name is a keyword.
            let (_package, path) = callee.split_once('.')?;
            let class = path.replace("_.", ".");

            let name = parse_string_literal(text[position + 1..].trim_start())?;
            Some(((class, name), identifier.to_owned()))
        })
        .collect()
}

/// Returns the value of the string literal that `text` starts with, if only its quotes and backslashes are escaped.
fn parse_string_literal(text: &str) -> Option<String> {
    let mut characters = text.chars();
    let quote = characters.next().filter(|first| matches!(first, '"' | '\''))?;

    let mut value = String::new();
    loop {
        match characters.next()? {
            '\n' => return None,
            '\\' => value.push(characters.next()?),
            end if end == quote => return Some(value),
            other => value.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn qualified_class_includes_module() {
        let expected = [((qualified_class("aws:lambda/alias:Alias"), "a".to_owned()), "live".to_owned())];
        assert_eq!(scan_yaml("resources:\n  live: {type: 'aws:lambda:Alias', name: a}"), expected);
        assert_eq!(scan_code("live = aws.lambda_.Alias('a')"), expected);
        assert_ne!(scan_code("const live = new aws.kms.Alias('a', {});"), expected);
    }

    #[test]
    fn finds_keys_and_their_secrecy() {
        let mut program = ExistingProgram::default();
        program.scan_keys("config:\n  aValue: {name: a}\nvariables:\n  bValue: ${b}", true);
        program.scan_keys("config.requireObject<any>(\"c\"); config.get_secret_int(\n'd', 1); map.get('e')", false);

        assert_eq!(Vec::from_iter(program.keys()), ["a", "b", "c", "d"]);
        assert_eq!(Vec::from_iter(program.keys().filter(|key| program.reads_plaintext(key))), ["c"]);
    }

    #[test]
    fn finds_identifiers_in_each_language() {
        let expected = [(("Pet".to_owned(), r#"a["b"]"#.to_owned()), "renamed".to_owned())];
        assert_eq!(scan_yaml("resources:\n  renamed: {type: 'random:Pet', name: 'a[\"b\"]'}"), expected);
        assert_eq!(scan_code("renamed = random.Pet(\n    'a[\"b\"]',\n    length=f(1),\n)"), expected);
        assert_eq!(scan_code(r#"export const renamed = new random.Pet("a[\"b\"]", {});"#), expected);
    }
}
