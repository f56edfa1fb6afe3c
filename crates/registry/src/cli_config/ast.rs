//! The syntax tree of a configuration file, in HCL or JSON.

use std::path::Path;

#[cfg(test)]
use std::fmt;

use denobridge_process::user_file;

use super::hcl;

/// The value of an attribute or block.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Value {
    String(String),
    Number(String),
    Bool(bool),
    List(Vec<Value>),
    Body(Body),
    /// A `null` value, which only occurs in JSON files.
    Null,
}

/// The content of a file or block.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Body {
    pub(super) items: Vec<Item>,
}

/// An attribute or a block, with its name and any labels.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Item {
    /// The item's name, followed by its labels if it is a block.
    pub(super) keys: Vec<String>,
    /// The line on which the item starts, or 0 if unknown.
    pub(super) line: usize,
    pub(super) value: Value,
}

/// Parses a file. As in HCL 1, a leading brace selects JSON, and a `.json` file may be empty or contain HCL.
pub(super) fn read(path: &Path, text: &str) -> Result<Body, String> {
    let json = user_file::standard_json(text);
    let has_json_extension = path.extension().is_some_and(|extension| extension == "json");
    let start = json.trim_start();

    let is_json = start.starts_with('{') || (has_json_extension && start.starts_with('['));
    if !is_json {
        return hcl::parse(text);
    }

    let json: serde_json::Value = serde_json::from_str(&json).map_err(|error| error.to_string())?;
    match from_json(json, 0)? {
        Value::Body(body) => Ok(body),
        _ => Err("expected a JSON object".to_owned()),
    }
}

/// The nesting limit, which prevents a stack overflow.
const MAX_DEPTH: usize = 64;

fn from_json(json: serde_json::Value, depth: usize) -> Result<Value, String> {
    if depth == MAX_DEPTH {
        return Err("the configuration is nested too deeply".to_owned());
    }

    Ok(match json {
        serde_json::Value::Null => Value::Null,
        serde_json::Value::Bool(flag) => Value::Bool(flag),
        serde_json::Value::Number(number) => Value::Number(number.to_string()),
        serde_json::Value::String(text) => Value::String(text),
        serde_json::Value::Array(values) => {
            let values = values.into_iter().map(|value| from_json(value, depth + 1));
            Value::List(values.collect::<Result<_, _>>()?)
        }
        serde_json::Value::Object(fields) => {
            let mut items = Vec::new();
            for (key, value) in fields {
                items.push(Item { keys: vec![key], line: 0, value: from_json(value, depth + 1)? });
            }
            Value::Body(Body { items })
        }
    })
}

impl Body {
    /// Returns the last value named `name`, unless it is null.
    pub(super) fn value(&self, name: &str) -> Option<&Value> {
        let item = self.items.iter().rfind(|item| item.keys == [name])?;
        match &item.value {
            Value::Null => None,
            value => Some(value),
        }
    }

    /// Returns the unlabelled blocks named `name`. In JSON, a list of objects is a list of blocks.
    pub(super) fn blocks(&self, name: &str) -> Vec<&Body> {
        self.items.iter().filter(|item| item.keys == [name]).flat_map(|item| item.value.bodies()).collect()
    }

    /// Returns the blocks of the form `name "label" { … }`, or of the equivalent nested form in JSON.
    pub(super) fn labelled_blocks(&self, name: &str) -> Vec<(&str, &Body)> {
        let mut blocks = Vec::new();
        for item in &self.items {
            match item.keys.as_slice() {
                [key, label] if key == name => {
                    for body in item.value.bodies() {
                        blocks.push((label.as_str(), body));
                    }
                }
                [key] if key == name => {
                    for body in item.value.bodies() {
                        blocks.extend(body.labelled_children());
                    }
                }
                _ => {}
            }
        }
        blocks
    }

    fn labelled_children(&self) -> impl Iterator<Item = (&str, &Self)> {
        self.items.iter().filter(|item| item.keys.len() == 1).flat_map(|item| {
            let label = item.keys[0].as_str();
            item.value.bodies().into_iter().map(move |body| (label, body))
        })
    }

    /// Reads an optional string.
    pub(super) fn string(&self, name: &str) -> Result<Option<&str>, String> {
        match self.value(name) {
            None => Ok(None),
            Some(Value::String(text)) => Ok(Some(text)),
            Some(_) => Err(format!("\"{name}\" must be a string")),
        }
    }

    /// Reads an optional integer.
    pub(super) fn number(&self, name: &str) -> Result<Option<u32>, String> {
        let number = match self.value(name) {
            None => return Ok(None),
            Some(Value::Number(number) | Value::String(number)) => number.parse().ok(),
            Some(_) => None,
        };
        number.map(Some).ok_or_else(|| format!("\"{name}\" must be an integer"))
    }

    /// Reads a list of strings, which is empty by default.
    pub(super) fn strings(&self, name: &str) -> Result<Vec<&str>, String> {
        let values = match self.value(name) {
            None => return Ok(Vec::new()),
            Some(Value::List(values)) => values,
            Some(_) => return Err(format!("\"{name}\" must be a list of strings")),
        };

        let strings: Option<Vec<_>> = values.iter().map(Value::as_str).collect();
        strings.ok_or_else(|| format!("\"{name}\" must be a list of strings"))
    }

    /// Reads a boolean, which is false by default.
    pub(super) fn boolean(&self, name: &str) -> Result<bool, String> {
        match self.value(name) {
            None => Ok(false),
            Some(Value::Bool(flag)) => Ok(*flag),
            Some(_) => Err(format!("\"{name}\" must be true or false")),
        }
    }
}

impl Value {
    pub(super) fn as_str(&self) -> Option<&str> {
        match self {
            Self::String(text) => Some(text),
            _ => None,
        }
    }

    /// Interprets the value as one block or, in JSON, a list of blocks.
    pub(super) fn bodies(&self) -> Vec<&Body> {
        match self {
            Self::Body(body) => vec![body],
            Self::List(values) => values.iter().flat_map(Self::bodies).collect(),
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::String(text) => write!(f, "{text:?}"),
            Self::Number(number) => write!(f, "{number}"),
            Self::Bool(flag) => write!(f, "{flag}"),
            Self::List(values) => {
                let texts: Vec<_> = values.iter().map(ToString::to_string).collect();
                write!(f, "[{}]", texts.join(", "))
            }
            Self::Body(body) => write!(f, "{{ {} }}", body.to_string().trim_end().replace('\n', "; ")),
            Self::Null => write!(f, "null"),
        }
    }
}

#[cfg(test)]
impl fmt::Display for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.items.iter().try_for_each(|item| writeln!(f, "{} = {}", item.keys.join(" "), item.value))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        /// Of whatever is in a file, in either syntax, the outcome is a document or a fault.
        #[test]
        fn arbitrary_input_never_panics(text in r#"([a-z"{}\[\]=,<\-\\#/*\n .0-9u$é]|EOF|<<E\n|\\u00)*"#, is_json: bool) {
            let _ = read(Path::new(if is_json { "x.json" } else { "x" }), &text);
        }
    }

    #[test]
    fn rejects_deeply_nested_json() {
        let deep = "[".repeat(100) + &"]".repeat(100);
        assert_eq!(read(Path::new("x.json"), &deep).unwrap_err(), "the configuration is nested too deeply");
        let deeper = "[".repeat(100_000);
        assert!(read(Path::new("x.json"), &deeper).is_err());
    }
}
