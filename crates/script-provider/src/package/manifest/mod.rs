//! Parses `denobridge.json`: a package's metadata and requested permissions.

mod data_entry;
mod error;
mod globs;
mod package_dir;
mod schema;

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_core::hinted::Hinted;
use denobridge_core::syntax_hints;
use denobridge_process::user_file;
use schemars::JsonSchema;
use semver::Version;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::package::edition::{self, Edition};
use crate::package::env_fallback;
use crate::package::location::is_url;
use crate::package::process_mode::ProcessMode;
use crate::package::sdk::DeclaredSdkNames;

pub use crate::client::permission::check_permission;
pub use data_entry::DataEntry;
pub use error::FolderError;
pub use globs::{glob_matcher, is_glob};
pub use package_dir::PackageRoot;
pub use schema::manifest_schema;

/// The manifest's file name.
pub const MANIFEST: &str = "denobridge.json";

/// The `permissions` key that applies to every script.
const WILDCARD_KEY: &str = "*";

/// The contents of `denobridge.json`. All fields are optional.
///
/// Releases and recordings store the serialized form. It omits the fields that loading moves into the package.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(title = "denobridge.json", description = "The manifest of a denobridge package.")]
pub struct Manifest {
    /// The manifest's JSON Schema, for editors.
    #[serde(rename = "$schema", skip_serializing_if = "Option::is_none")]
    pub schema: Option<String>,
    /// Confirms that programs use the Terraform and Pulumi names of the fields inside dynamic values.
    #[schemars(schema_with = "edition::json_schema")]
    #[serde(skip_serializing)]
    pub edition: Edition,
    /// Whether the scripts share a process. The default is `isolated`.
    #[serde(skip_serializing)]
    pub process: ProcessMode,
    /// The package name: lowercase letters, digits and single dashes.
    #[schemars(pattern("^[a-z][a-z0-9]*(-[a-z0-9]+)*$"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// A semantic version without a `v` prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// A description in Markdown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The home page URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub homepage: Option<String>,
    /// The licence, as an SPDX expression.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub license: Option<String>,
    /// The source repository URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repository: Option<String>,
    /// The publisher's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub publisher: Option<String>,
    /// The paths or glob patterns of the scripts.
    #[schemars(length(min = 1))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scripts: Option<Vec<String>>,
    /// The files, folders or glob patterns that scripts read at run time. A leading `!` excludes files.
    #[schemars(with = "Vec<String>")]
    #[serde(skip_serializing)]
    pub data: Vec<DataEntry>,
    /// The JSON Schema of the provider settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config: Option<Json>,
    /// The requested permissions by file, or `*` for all files. Entries are Deno flags without `--allow-`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub permissions: BTreeMap<String, Vec<String>>,
    /// The names of the Pulumi SDKs, by language.
    #[serde(skip_serializing)]
    pub sdk: DeclaredSdkNames,
}

/// Compares the stored forms.
impl PartialEq for Manifest {
    fn eq(&self, other: &Self) -> bool {
        serde_json::to_value(self).ok() == serde_json::to_value(other).ok()
    }
}

impl Manifest {
    /// Reads the manifest in `dir`. A missing file yields the default manifest.
    ///
    /// # Errors
    /// The file is unreadable or invalid.
    pub fn of_folder(dir: &Path) -> Result<Self, FolderError> {
        let file = dir.join(MANIFEST);
        match user_file::read_text(&file) {
            Ok(text) => Self::parse(&file.display().to_string(), &text),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(FolderError::Unreadable { path: file, reason: error.to_string() }),
        }
    }

    /// Parses a manifest. `location` is its path or URL, for messages.
    ///
    /// # Errors
    /// The text is not a valid manifest.
    pub fn parse(location: &str, text: &str) -> Result<Self, FolderError> {
        let invalid = |field: String, problem: String| FolderError::Manifest {
            place: location.to_owned(),
            // These are serde's paths for the root and for an unknown location.
            member: Some(field).filter(|field| !["", ".", "?"].contains(&field.as_str())),
            problem,
        };

        let text = &user_file::standard_json(text);

        // Check for an object explicitly, because serde would also deserialize a struct from an array.
        if !text.trim_start().starts_with('{') {
            return Err(invalid(String::new(), format!("must be a JSON object{}", syntax_hints::fence_hint(text))));
        }

        let mut reader = serde_json::Deserializer::from_str(text);
        let mut manifest: Self = serde_path_to_error::deserialize(&mut reader)
            .map_err(|error| invalid(error.path().to_string(), syntax_hints::json_message(text, error.inner())))?;
        reader.end().map_err(|error| invalid(String::new(), syntax_hints::json_message(text, &error)))?;

        // Data files imply a request, which reaches releases and SDKs in the same way as the written ones.
        for entry in manifest.data.iter().filter(|entry| !entry.is_exclusion) {
            manifest.permissions.entry(WILDCARD_KEY.to_owned()).or_default().push(entry.request());
        }

        manifest.validate().map_err(|(field, problem)| invalid(field, problem))?;

        if !manifest.data.is_empty() && is_url(location) {
            let hint = "add the package from a Git repository or a local folder";
            let problem = Hinted::new("a package that is loaded from a URL cannot have data files").or_hint(hint);
            return Err(invalid("data".to_owned(), problem.to_string()));
        }
        Ok(manifest)
    }

    /// Validates field values. An error holds the field and the message.
    fn validate(&self) -> Result<(), (String, String)> {
        if let Some(name) = &self.name {
            check_name(name).map_err(|problem| ("name".to_owned(), problem))?;
        }

        if let Some(version) = &self.version
            && let Err(error) = Version::parse(version)
        {
            let message = format!("invalid version {version:?}: {error}");
            let hint = "use a semantic version without a `v` prefix, such as 1.2.0";
            let problem = Hinted::new(message).or_hint(hint);
            return Err(("version".to_owned(), problem.to_string()));
        }

        if self.config.as_ref().is_some_and(|config| !config.is_object()) {
            return Err(("config".to_owned(), "must be the JSON Schema of an object".to_owned()));
        }

        if self.scripts.as_ref().is_some_and(Vec::is_empty) {
            let hint = "omit `scripts` to include all scripts in the directory";
            let problem = Hinted::new("must not be empty").or_hint(hint);
            return Err(("scripts".to_owned(), problem.to_string()));
        }

        for (file, requested) in &self.permissions {
            for entry in requested {
                check_permission(entry).map_err(|problem| (format!("permissions.{file}"), problem))?;
            }
        }
        Ok(())
    }

    /// Returns the permissions that the package requests for `file`.
    #[must_use]
    pub fn asks(&self, file: &str) -> Vec<String> {
        let mut requested: Vec<String> = Vec::new();
        let lists = [WILDCARD_KEY, file].into_iter().filter_map(|key| self.permissions.get(key));
        for entry in lists.flatten() {
            if !requested.contains(entry) {
                requested.push(entry.clone());
            }
        }
        requested
    }

    /// Returns the permissions for `file`, and those for the environment variables that supply settings.
    #[must_use]
    pub fn requests(&self, file: &str) -> Vec<String> {
        let mut requested = self.asks(file);
        for entry in env_fallback::required_permissions(self.config.as_ref()) {
            if !requested.contains(&entry) {
                requested.push(entry);
            }
        }
        requested
    }

    /// Returns the files that `permissions` lists explicitly.
    pub fn files_with_permissions(&self) -> impl Iterator<Item = &String> {
        self.permissions.keys().filter(|file| *file != WILDCARD_KEY)
    }
}

/// Validates a package name.
///
/// The name becomes part of Terraform types, Pulumi tokens and file names.
///
/// # Errors
/// The name is invalid.
pub fn check_name(name: &str) -> Result<(), String> {
    let starts_with_letter = name.starts_with(|character: char| character.is_ascii_lowercase());
    let has_valid_characters = name.chars().all(|character| matches!(character, 'a'..='z' | '0'..='9' | '-'));
    let has_valid_hyphens = !name.contains("--") && !name.ends_with('-');
    if starts_with_letter && has_valid_characters && has_valid_hyphens {
        return Ok(());
    }

    Err(format!(
        "invalid package name {name:?}: must start with a letter and contain only lowercase letters, digits and \
         single hyphens"
    ))
}

/// Derives a default package name from a directory or file name.
#[must_use]
pub fn name_of(stem: &str) -> String {
    stem.to_lowercase()
        .split(|character| !matches!(character, 'a'..='z' | '0'..='9'))
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join("-")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_error(text: &str) -> String {
        Manifest::parse("infra/denobridge.json", text).unwrap_err().to_string()
    }

    #[test]
    fn errors_include_file_field_and_position() {
        let cases = [
            ("{", "infra/denobridge.json: EOF while parsing an object"),
            ("[]", "infra/denobridge.json: must be a JSON object"),
            ("```json\n{}\n```", "infra/denobridge.json: must be a JSON object; the file starts with a Markdown fence"),
            ("// Ours.\n{\n  name }", "line 3 column 3"),
            ("{} {}", "trailing characters"),
            ("{}\u{a0}", "line 1 has a no-break space"),
            ("{\n  \"nmae\": \"infra\"\n}", "infra/denobridge.json, `nmae`: unknown field `nmae`"),
            (r#"{"edition": 4}"#, "`edition`: unknown edition 4, expected 3"),
            (r#"{"process": "one"}"#, "`process`: unknown variant `one`, expected `isolated` or `shared`"),
            (r#"{"edition": "2"}"#, r#"`edition`: unknown edition "2", expected 3 without quotes"#),
            (r#"{"version": 1}"#, "`version`: invalid type"),
            (r#"{"name": "Infra"}"#, "`name`: invalid package name \"Infra\""),
            (r#"{"version": "v1.0.0"}"#, "`version`: invalid version \"v1.0.0\""),
            (r#"{"scripts": ["a.ts", 7]}"#, "`scripts[1]`: invalid type"),
            (r#"{"scripts": []}"#, "`scripts`: must not be empty"),
            (r#"{"sdk": {"npm": "a"}}"#, "expected one of `nodejs`, `python`, `go`"),
            (r#"{"sdk": {"nodejs": "acme/infra"}}"#, "`sdk`: invalid SDK name \"acme/infra\""),
            (r#"{"sdk": {"python": "acme-infra"}}"#, "expected a Python module name"),
            (r#"{"sdk": {"go": "https://example.com/infra"}}"#, "expected a Go import path"),
            (r#"{"config": true}"#, "`config`: must be the JSON Schema of an object"),
            (r#"{"permissions": {"a.ts": ["--allow-read=/srv"]}}"#, "`permissions.a.ts`: unknown permission"),
            (r#"{"permissions": {"*": ["--allow-read=/srv"]}}"#, "did you mean \"read\""),
            (r#"{"permissions": {"*": ["reed"]}}"#, "unknown permission \"reed\"; expected one of: all, read"),
            (r#"{"permissions": {"*": ["read="]}}"#, "\"read=\" has no value after `=`"),
        ];
        for (text, expected) in cases {
            assert!(parse_error(text).contains(expected), "{text}: {}", parse_error(text));
        }
        assert!(parse_error("{\n  \"nmae\": \"infra\"\n}").contains("line 2 column"));
    }

    #[test]
    fn merges_shared_and_per_script_permissions() {
        let text = r#"{"permissions": {"*": ["env=HOME"], "bucket.ts": ["read=/srv", "env=HOME"]}}"#;
        let manifest = Manifest::parse("x", text).unwrap();
        assert_eq!(manifest.asks("bucket.ts"), ["env=HOME", "read=/srv"]);
        assert_eq!(manifest.asks("other.ts"), ["env=HOME"]);
    }

    #[test]
    fn data_requests_read_permission() {
        let text = r#"{"data": ["sql/", "site/**/*.html", "*.txt", "!sql/old"]}"#;

        let requests = Manifest::parse("x", text).unwrap().asks("a.ts");
        assert_eq!(requests, ["read={package}/sql", "read={package}/site", "read={package}"]);
        assert!(Manifest::parse("https://example.com/denobridge.json", text).is_err());
    }

    #[test]
    fn accepts_bom_comments_and_trailing_commas() {
        let dir = tempfile::tempdir().unwrap();
        let text = "\u{feff}// Ours.\r\n{ \"name\": \"shop\", /* More to come. */ }";
        for bytes in [text.as_bytes().to_vec(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
            std::fs::write(dir.path().join(MANIFEST), bytes).unwrap();
            assert_eq!(Manifest::of_folder(dir.path()).unwrap().name.as_deref(), Some("shop"));
        }
    }

    #[test]
    fn derives_name_from_dir() {
        for (stem, name) in [("infra", "infra"), ("My_Infra 2", "my-infra-2"), ("ä", ""), (".x.", "x")] {
            assert_eq!(name_of(stem), name);
        }
        for (name, matches) in [("infra", true), ("my-infra2", true), ("", false), ("2x", false), ("a--b", false)] {
            assert_eq!(check_name(name).is_ok(), matches, "{name}");
        }
    }
}
