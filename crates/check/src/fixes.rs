//! Corrections to a resource, in the format of `NAME.fixes.json`. `libraries/typescript/src/components/fixes.ts` reads the same format.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use denobridge_process::files::write_if_changed;
use denobridge_process::user_file;
use denobridge_script_provider::package::{Description, keyword_warnings};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::facts::OMIT_UNCHANGED;

/// One correction.
#[derive(Clone, Debug, Serialize)]
pub struct Fix {
    /// The change, as an instruction for the author.
    #[serde(skip)]
    pub description: String,
    /// Whether `--fix` may store this fix. A safe fix can neither delete an object nor hide a change.
    #[serde(rename = "safe")]
    pub is_safe: bool,
    /// The keywords and options to add.
    #[serde(flatten)]
    pub(crate) changes: Fixes,
}

/// A set of corrections.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Fixes {
    /// Whether the resource passed the probes, and they exercised every prop.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) verified: Option<bool>,
    /// The paths of the props that were not exercised, if the resource passed the probes otherwise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) untested: Vec<String>,
    /// Schema keywords by the path of a prop or output.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) keywords: BTreeMap<String, Map<String, Json>>,
    #[serde(skip_serializing_if = "Map::is_empty")]
    pub(crate) options: Map<String, Json>,
}

impl Fixes {
    /// Reads a fixes file. Returns an empty set if the file does not exist.
    pub(crate) fn read(path: &Path) -> io::Result<Self> {
        match user_file::read_text(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            text => Ok(serde_json::from_str(&text?)?),
        }
    }

    pub(crate) fn write(&self, path: &Path) -> io::Result<()> {
        let text = serde_json::to_string_pretty(self)? + "\n";
        write_if_changed(path, text.as_bytes()).map(drop)
    }

    /// Returns these fixes merged with `other`.
    pub(crate) fn with(&self, other: &Self) -> Self {
        let mut combined = self.clone();
        for (path, keywords) in &other.keywords {
            merge(combined.keywords.entry(path.clone()).or_default(), keywords);
        }
        merge(&mut combined.options, &other.options);
        combined
    }

    /// Adds the keywords to a script's schemas.
    pub(crate) fn apply(&self, description: &mut Description) {
        let Description { props, state, sensitive_state, .. } = description;
        for schema in [props, state, sensitive_state].into_iter().flatten() {
            for (path, keywords) in &self.keywords {
                edit_field(schema, &path.split('.').collect::<Vec<_>>(), &|field| merge(field, keywords));
            }
        }
    }

    /// Returns `true` if a keyword would have no effect in its place, so that loading the package would warn.
    pub(crate) fn adds_ignored_keyword(&self, description: &Description) -> bool {
        let mut fixed = description.clone();
        self.apply(&mut fixed);

        keyword_warnings("", &fixed).len() > keyword_warnings("", description).len()
    }

    /// Returns the paths that get `keyword`.
    pub(crate) fn paths_with(&self, keyword: &str) -> impl Iterator<Item = &String> {
        self.keywords.iter().filter(move |(_, keywords)| keywords.contains_key(keyword)).map(|(path, _)| path)
    }

    pub(crate) fn computed_paths(&self) -> Vec<String> {
        self.paths_with("x-computed").cloned().collect()
    }

    /// Removes `x-computed` from the fields at `paths`.
    pub(crate) fn remove_computed(&mut self, paths: &[String]) {
        self.keywords.retain(|path, keywords| {
            if paths.contains(path) {
                keywords.shift_remove("x-computed");
            }
            !keywords.is_empty()
        });
    }

    /// The props that the option `createOnly` lists.
    pub(crate) fn create_only(&self) -> impl Iterator<Item = &str> {
        self.options.get("createOnly").and_then(Json::as_array).into_iter().flatten().filter_map(Json::as_str)
    }
}

/// Merges `added` into `target`. Existing values win, except that `x-equality` and `createOnly` lists and the options
/// of `update` are combined, and that one lost field turns `omitUnchanged` off.
fn merge(target: &mut Map<String, Json>, added: &Map<String, Json>) {
    // A single value is shorthand for a list of one item.
    let items = |value: &Json| value.as_array().cloned().unwrap_or_else(|| vec![value.clone()]);

    for (name, value) in added {
        let existing = target.entry(name).or_insert_with(|| value.clone());
        if let ("update", Json::Object(existing), Json::Object(added)) = (name.as_str(), &mut *existing, value) {
            merge(existing, added);
            if existing.get("merge") == Some(&Json::Bool(true)) {
                existing.shift_remove("partial");
            }
        } else if name == OMIT_UNCHANGED && *value == false {
            existing.clone_from(value);
        } else if existing != value && matches!(name.as_str(), "x-equality" | "createOnly") {
            let existing_items = items(existing);
            let new_items = items(value).into_iter().filter(|item| !existing_items.contains(item));
            *existing = existing_items.iter().cloned().chain(new_items).collect();
        }
    }
}

/// Edits the schemas of the field at `path`. Descends into collections and unions, but not into references, because
/// other fields share the referenced schema.
pub(crate) fn edit_field(schema: &mut Json, path: &[&str], edit: &dyn Fn(&mut Map<String, Json>)) {
    let Json::Object(schema) = schema else { return };
    let Some((name, rest)) = path.split_first() else { return edit(schema) };

    for (keyword, value) in schema {
        match (keyword.as_str(), value) {
            ("properties", Json::Object(fields)) => {
                if let Some(field) = fields.get_mut(*name) {
                    edit_field(field, rest, edit);
                }
            }
            ("items" | "additionalProperties", element) => edit_field(element, path, edit),
            ("allOf" | "anyOf" | "oneOf", Json::Array(branches)) => {
                for branch in branches {
                    edit_field(branch, path, edit);
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn detects_a_keyword_without_effect() {
        let disk = json!({ "properties": { "name": { "type": "string" } } });
        let props = json!({ "properties": { "name": { "type": "string" }, "disk": disk } });
        let description = serde_json::from_value(json!({ "kind": "resource", "props": props })).unwrap();

        let fixes = |path: &str| Fixes::deserialize(json!({ "keywords": { path: { "x-autonamed": true } } })).unwrap();

        assert!(fixes("disk.name").adds_ignored_keyword(&description));
        assert!(!fixes("name").adds_ignored_keyword(&description));
    }
}
