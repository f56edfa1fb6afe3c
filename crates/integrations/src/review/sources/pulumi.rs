//! Finds a Pulumi resource in a YAML program, or from the call stack that the engine recorded.

use std::fmt;
use std::path::{Path, PathBuf};

use denobridge_hosts::pulumi_preview::Step;
use denobridge_hosts::pulumi_project::{self, ProjectFile};
use denobridge_hosts::pulumi_state::parse_urn;
use denobridge_process::user_file;
use percent_encoding::percent_decode_str;
use serde::de::{self, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, Visitor};
use yaml_serde::Value as Yaml;

use super::{Location, Position, Repository, SourceRoot};

/// The directories of installed or generated code, whose frames precede those of the program.
const DEPENDENCY_DIRS: [&str; 4] = ["node_modules", "site-packages", "vendor", "sdks"];

/// Returns the call stack that registered the resource in this preview. The stack of the old state may be outdated.
pub(in crate::review) fn source_positions(step: &Step) -> Vec<String> {
    let Some(state) = &step.new_state else { return Vec::new() };

    let frames = state.other.get("stackTrace").and_then(|trace| trace.as_array()).into_iter().flatten();
    let callers = frames.map(|frame| &frame["sourcePosition"]);
    let positions = state.other.get("sourcePosition").into_iter().chain(callers);

    positions.filter_map(|position| position.as_str()).map(str::to_owned).collect()
}

/// Returns the innermost frame that belongs to the user's program.
pub(super) fn locate_call(root: &SourceRoot, repository: &Repository) -> Option<Location> {
    root.positions
        .iter()
        .filter_map(|position| parse_position(&root.directory, position))
        .filter_map(|position| repository.locate(&position))
        .find(|location| !location.path.split('/').any(|name| DEPENDENCY_DIRS.contains(&name)))
}

/// Parses `project:///PATH#LINE` or `project:///PATH#LINE,COLUMN`.
fn parse_position(project: &Path, position: &str) -> Option<Position> {
    let (path, fragment) = position.strip_prefix("project:///")?.rsplit_once('#')?;
    let path = percent_decode_str(path).decode_utf8().ok()?;
    let line = fragment.split(',').next()?.parse().ok().filter(|line| *line > 0)?;

    Some(Position { file: project.join(&*path), line })
}

/// The program of a project with the YAML runtime, for which the engine records only the runtime's own frames.
pub(super) struct YamlProgram {
    file: PathBuf,
    text: String,
    document: Yaml,
}

impl YamlProgram {
    pub(super) fn read(project: &Path) -> Option<Self> {
        let project_file = ProjectFile::read(pulumi_project::find_in_dir(project)?);
        if project_file.runtime() != Some("yaml") {
            return None;
        }

        let dir = project.join(project_file.document["main"].as_str().unwrap_or_default());
        let main = ["Main.json", "Main.yaml"].into_iter().map(|name| dir.join(name)).find(|file| file.is_file());
        let file = main.or_else(|| pulumi_project::find_in_dir(&dir))?;

        let text = user_file::read_text(&file).ok()?;
        let document = yaml_serde::from_str(&text).ok()?;
        Some(Self { file, text, document })
    }

    /// Returns the only entry of `resources` that has the URN's name and type.
    pub(super) fn find(&self, urn: &str) -> Option<Position> {
        let (token, name) = parse_urn(urn)?;

        let mut keys = self.document["resources"].as_mapping()?.iter().filter_map(|(key, resource)| {
            let key = key.as_str()?;
            let has_name = resource["name"].as_str().unwrap_or(key) == name;
            (has_name && names_type(resource["type"].as_str()?, token)).then_some(key)
        });
        let (Some(key), None) = (keys.next(), keys.next()) else { return None };

        // The parser reveals a position only in an error, so fail at the key.
        let parser = yaml_serde::Deserializer::from_str(&self.text);
        let location = FailAtKey(&["resources", key]).deserialize(parser).err()?.location()?;
        Some(Position { file: self.file.clone(), line: location.line() })
    }
}

/// Returns `true` if `written` is `token` or a short form of it, as `aws:s3:Bucket` is of `aws:s3/bucket:Bucket`.
fn names_type(written: &str, token: &str) -> bool {
    fn parts(token: &str) -> Option<[&str; 3]> {
        let (package, rest) = token.split_once(':')?;
        let (module, name) = rest.split_once(':').unwrap_or(("index", rest));
        Some([package, module.split('/').next()?, name])
    }

    parts(written).is_some_and(|written| Some(written) == parts(token))
}

/// Walks nested mappings along a path of keys, and fails while reading the last key.
#[derive(Clone, Copy)]
struct FailAtKey<'a>(&'a [&'a str]);

impl<'de> DeserializeSeed<'de> for FailAtKey<'_> {
    /// Whether the node is the first key of the path.
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<bool, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for FailAtKey<'_> {
    type Value = bool;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a mapping or a key")
    }

    fn visit_str<E: de::Error>(self, key: &str) -> Result<bool, E> {
        if self.0 == [key] {
            return Err(E::custom("found the key"));
        }
        Ok(self.0.first() == Some(&key))
    }

    fn visit_map<M: MapAccess<'de>>(self, mut entries: M) -> Result<bool, M::Error> {
        while let Some(is_on_path) = entries.next_key_seed(Key(self))? {
            if is_on_path {
                entries.next_value_seed(FailAtKey(&self.0[1..]))?;
            } else {
                entries.next_value::<IgnoredAny>()?;
            }
        }
        Ok(false)
    }
}

/// Reads a key as a string, even if it looks like a number or a boolean.
struct Key<'a>(FailAtKey<'a>);

impl<'de> DeserializeSeed<'de> for Key<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<bool, D::Error> {
        deserializer.deserialize_str(self.0)
    }
}
