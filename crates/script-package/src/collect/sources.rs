//! Checks the local files that scripts import, for problems that Deno ignores or reports without naming the file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_deno::imports::specifiers;
use denobridge_process::files::without_dots;
use denobridge_process::user_file;
use serde::Deserialize;
use serde_json::{Map, Value as Json};

use super::fingerprint::{CODE_EXTENSIONS, has_extension, percent_decode};

/// The fields of a `NAME.fixes.json` file that the script library iterates over.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
struct Fixes {
    #[serde(rename = "keywords")]
    _keywords: Option<BTreeMap<String, Map<String, Json>>>,
    #[serde(rename = "options")]
    _options: Option<Map<String, Json>>,
}

/// Returns a warning for each module of the scripts in `files` whose text Deno garbles.
pub(crate) fn encoding_warnings(dir: &Path, files: &[String]) -> Vec<String> {
    let mut warnings = Vec::new();
    for (path, content) in local_modules(files.iter().map(|file| dir.join(file))) {
        if let Err(error) = user_file::decode(&content) {
            warnings.push(format!("Deno garbles the text of {}: {error}", display_path(&path, dir)));
        }
    }
    warnings
}

/// Names the invalid JSON file behind the load error of `script`, which Deno reports as the script's own error.
pub(super) fn explain_failure(dir: &Path, script: &str, message: &str) -> Option<String> {
    local_modules([dir.join(script)]).into_iter().find_map(|(path, content)| {
        let error = json_error(&path, content)?;
        let file = display_path(&path, dir);

        // The script may have failed for another reason, so keep the original error.
        let cause = Hinted::new(format!("{file} is invalid: {error}")).or_hint(format!("correct {file}"));
        Some(format!("{cause}\nThe script failed with: {message}"))
    })
}

fn json_error(path: &Path, content: Vec<u8>) -> Option<serde_json::Error> {
    if !has_extension(path, &["json"]) {
        return None;
    }

    let text = user_file::decode(&content).ok()?;
    if path.to_string_lossy().ends_with(".fixes.json") {
        serde_json::from_str::<Fixes>(&text).err()
    } else {
        serde_json::from_str::<Json>(&text).err()
    }
}

/// Returns the content of `scripts`, and of the modules that they import by a relative path.
fn local_modules(scripts: impl IntoIterator<Item = PathBuf>) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut modules = BTreeMap::new();
    let mut seen = BTreeSet::new();
    let mut pending: Vec<_> = scripts.into_iter().collect();

    while let Some(path) = pending.pop() {
        let path = without_dots(&path);
        if !seen.insert(path.clone()) || !path.is_file() {
            continue;
        }
        let Ok(content) = std::fs::read(&path) else { continue };

        if has_extension(&path, &CODE_EXTENSIONS) {
            let source = String::from_utf8_lossy(&content);
            pending.extend(relative_imports(&source).map(|specifier| path.with_file_name(percent_decode(specifier))));
        }
        modules.insert(path, content);
    }
    modules
}

/// Returns the relative paths of the imported code and JSON. Other files may have any encoding.
fn relative_imports(source: &str) -> impl Iterator<Item = &str> {
    specifiers(source)
        .map(|specifier| specifier.text)
        .filter(|specifier| specifier.starts_with("./") || specifier.starts_with("../"))
        .filter(|specifier| {
            let path = Path::new(specifier);
            has_extension(path, &CODE_EXTENSIONS) || has_extension(path, &["json"])
        })
}

fn display_path(path: &Path, dir: &Path) -> String {
    path.strip_prefix(without_dots(dir)).unwrap_or(path).display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warns_about_imported_modules_in_other_encodings() {
        let dir = tempfile::tempdir().unwrap();
        let script = "import { a } from './_text.ts'; new URL('./data.json', import.meta.url); // é";
        std::fs::write(dir.path().join("a.ts"), script).unwrap();
        for name in ["_text.ts", "data.json"] {
            std::fs::write(dir.path().join(name), b"\n\"caf\xe9\"").unwrap();
        }

        let expected = "Deno garbles the text of _text.ts: line 2 is not valid UTF-8; save the file as UTF-8";
        assert_eq!(encoding_warnings(dir.path(), &["a.ts".to_owned()]), [expected]);
    }

    #[test]
    fn blames_only_invalid_fixes() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("a.ts"), "import fixes from \"./a.fixes.json\" with { type: \"json\" };")
            .unwrap();

        for (content, is_invalid) in [
            ("<<<<<<< HEAD", true),
            (r#"{"keywords": {"color": null}}"#, true),
            (r#"{"verified": true, "keywords": {"color": {}}}"#, false),
        ] {
            std::fs::write(dir.path().join("a.fixes.json"), content).unwrap();
            assert_eq!(explain_failure(dir.path(), "a.ts", "error").is_some(), is_invalid, "{content}");
        }
    }
}
