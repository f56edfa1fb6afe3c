//! Finds and reads Pulumi project files.

use std::io;
use std::path::{Path, PathBuf};

use denobridge_core::syntax_hints;
use denobridge_process::user_file;
use semver::Version;
use yaml_serde::Value as Yaml;

/// The names of a project file, in the order that they are searched.
pub(crate) const FILE_NAMES: [&str; 3] = ["Pulumi.yaml", "Pulumi.yml", "Pulumi.json"];

/// The project file of a component package or another plugin.
const PLUGIN_FILE_NAMES: [&str; 3] = ["PulumiPlugin.yaml", "PulumiPlugin.yml", "PulumiPlugin.json"];

/// The project file in `dir`.
#[must_use]
pub fn find_in_dir(dir: &Path) -> Option<PathBuf> {
    FILE_NAMES.iter().map(|name| dir.join(name)).find(|file| file.is_file())
}

/// The folder and the file of the nearest project that contains `dir`.
#[must_use]
pub fn find_nearest(dir: &Path) -> Option<(&Path, PathBuf)> {
    dir.ancestors().find_map(|dir| Some((dir, find_in_dir(dir)?)))
}

/// The project file of a Pulumi program or plugin, in which `pulumi package add` records packages.
pub struct ProjectFile {
    pub path: PathBuf,
    pub document: Yaml,
}

impl ProjectFile {
    /// Reads the file of the nearest program or plugin that contains `dir`.
    #[must_use]
    pub fn find(dir: &Path) -> Option<Self> {
        for ancestor in dir.ancestors() {
            for name in FILE_NAMES.iter().chain(&PLUGIN_FILE_NAMES) {
                let file = ancestor.join(name);
                if file.is_file() {
                    return Some(Self::read(file));
                }
            }
        }
        None
    }

    /// Reads a file. An invalid file counts as empty, because Pulumi reports it before it starts a plugin.
    #[must_use]
    pub fn read(path: PathBuf) -> Self {
        Self::load(&path).unwrap_or(Self { path, document: Yaml::Null })
    }

    /// Reads a project file, failing if it is unreadable or not valid YAML.
    pub fn load(path: &Path) -> io::Result<Self> {
        let text = user_file::read_text(path).map_err(io::Error::other)?;
        let document = yaml_serde::from_str(&text).map_err(|error| {
            let line = error.location().map_or(0, |location| location.line());
            io::Error::other(format!("{error}{}", syntax_hints::yaml_hint(&text, line)))
        })?;

        Ok(Self { path: path.to_owned(), document })
    }

    /// Whether the file belongs to a plugin, whose code runs in other people's projects.
    #[must_use]
    pub fn is_plugin(&self) -> bool {
        PLUGIN_FILE_NAMES.iter().any(|name| self.path.ends_with(name))
    }

    /// The folder that contains the file.
    #[must_use]
    pub fn dir(&self) -> &Path {
        self.path.parent().unwrap_or(&self.path)
    }

    /// The name of the project.
    #[must_use]
    pub fn name(&self) -> Option<&str> {
        self.document["name"].as_str()
    }

    /// The name of the language runtime, such as `nodejs`.
    #[must_use]
    pub fn runtime(&self) -> Option<&str> {
        let runtime = &self.document["runtime"];
        runtime.as_str().or(runtime["name"].as_str())
    }

    /// The folder that `plugins.providers` specifies for a plugin.
    pub(crate) fn plugin_dir(&self, name: &str, wanted: Option<&Version>) -> Option<PathBuf> {
        for provider in self.document["plugins"]["providers"].as_sequence()? {
            if provider["name"].as_str() != Some(name) {
                continue;
            }
            if let Some(wanted) = wanted
                && let Some(version) = provider["version"].as_str().and_then(parse_version)
                && version != *wanted
            {
                continue;
            }

            let path = provider["path"].as_str()?;
            return Some(self.dir().join(path));
        }

        None
    }

    /// Whether `packages` has an entry with this key, for any plugin.
    #[must_use]
    pub fn has_package(&self, name: &str) -> bool {
        self.document["packages"].get(name).is_some()
    }

    /// Returns the entry in `packages` that has this parameter.
    #[must_use]
    pub fn package_with_parameter(&self, parameter: &str) -> Option<&Yaml> {
        self.document["packages"].as_mapping()?.values().find(|package| {
            let mut parameters = package["parameters"].as_sequence().into_iter().flatten();
            parameters.any(|listed| listed.as_str() == Some(parameter))
        })
    }

    /// Returns the name and source of each entry in `packages`, without any `@VERSION` suffix.
    pub fn packages(&self) -> impl Iterator<Item = (&str, &str)> {
        let entries = self.document["packages"].as_mapping().into_iter().flatten();

        entries.filter_map(|(name, package)| {
            let source = package.as_str().or(package["source"].as_str())?;
            Some((name.as_str()?, source.split('@').next()?))
        })
    }
}

/// Returns the plugin name and version of a `packages` entry, which is either `SOURCE[@VERSION]` or a mapping.
///
/// The name is the last path segment of the source.
#[must_use]
pub fn package_plugin(entry: &Yaml) -> Option<(&str, Option<&str>)> {
    let source = entry.as_str().or(entry["source"].as_str())?;
    let mut parts = source.splitn(2, '@');

    let plugin = parts.next()?.rsplit('/').next()?;
    let version = entry["version"].as_str().or(parts.next());
    Some((plugin, version))
}

/// Parses a plugin version, which may start with `v`.
pub fn parse_version(text: &str) -> Option<Version> {
    text.trim_start_matches('v').parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn syntax_error_names_whitespace() {
        for (content, expected) in [
            ("name: a\nruntime:\n\tname: go\n", "line 3 has a tab"),
            ("name:\u{a0}a\nruntime: go\n", "line 1 has a no-break space"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let path = dir.path().join("Pulumi.yaml");
            std::fs::write(&path, content).unwrap();

            let error = ProjectFile::load(&path).err().unwrap().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn reads_runtime_in_every_notation() {
        let utf16: Vec<u8> = "\u{feff}runtime: java".encode_utf16().flat_map(u16::to_le_bytes).collect();

        for (name, content) in [
            ("Pulumi.yaml", b"name: go\nruntime: java # was nodejs".as_slice()),
            ("Pulumi.yml", b"runtime:\n  options: { binary: go }\n  name: \"java\""),
            ("Pulumi.json", br#"{"runtime": {"name": "java"}}"#),
            ("PulumiPlugin.yaml", &utf16),
        ] {
            let dir = tempfile::tempdir().unwrap();
            std::fs::write(dir.path().join(name), content).unwrap();

            let file = ProjectFile::find(&dir.path().join("nested")).unwrap();
            assert_eq!(file.runtime(), Some("java"), "{name}");
            assert_eq!(file.is_plugin(), name == "PulumiPlugin.yaml");
        }
    }
}
