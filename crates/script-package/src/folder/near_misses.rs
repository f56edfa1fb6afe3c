//! Finds the files that denobridge ignores although their names suggest a script or a manifest.

use std::path::Path;

use denobridge_core::hinted::Hinted;
use denobridge_deno::library::{PACKAGE_NAME, VENDOR_DIR};

use super::discovery::{is_excluded, is_test_file, matches_entry, may_be_script};
use super::listing::Listing;
use super::{MANIFEST, is_glob};

/// The extensions under which an author may save a manifest by mistake.
const MANIFEST_EXTENSIONS: [&str; 8] = ["json", "jsonc", "json5", "json.json", "json.txt", "toml", "yaml", "yml"];

/// The extensions that Deno runs, but that script discovery skips.
const OTHER_SOURCE_EXTENSIONS: [&str; 4] = ["cjs", "cts", "jsx", "tsx"];

/// Returns a warning for each near miss in `dir`. `scripts` is the manifest's field of that name.
pub(super) fn near_misses(dir: &Path, scripts: Option<&[String]>) -> Vec<String> {
    let has_manifest = dir.join(MANIFEST).exists();

    let mut warnings = Vec::new();
    for file in Listing::read(dir, "").files {
        if !has_manifest && resembles_manifest(&file) {
            let message = format!("ignoring {file}, because the manifest must be named {MANIFEST}");
            let hint = format!("rename the file; {MANIFEST} is JSON, and may contain comments");
            warnings.push(Hinted::new(message).or_hint(hint).to_string());
        } else if let Some(hint) = script_hint(dir, &file, scripts) {
            let message = format!("ignoring {file}, because a script's name must end in .ts, .mts, .js or .mjs");
            warnings.push(Hinted::new(message).or_hint(hint).to_string());
        }
    }
    warnings
}

fn resembles_manifest(file: &str) -> bool {
    let name = file.to_lowercase().replace(['-', '_'], "");
    let extension = name.trim_start_matches('.').strip_prefix("denobridge.");

    extension.is_some_and(|extension| MANIFEST_EXTENSIONS.contains(&extension))
}

/// Returns the fix for a file that would be a script with another extension.
fn script_hint(dir: &Path, file: &str, scripts: Option<&[String]>) -> Option<String> {
    if may_be_script(file) || file.split('/').any(is_excluded) {
        return None;
    }

    let (stem, extension) = file.rsplit_once('.')?;
    let extension = extension.to_lowercase();
    let is_other_source = OTHER_SOURCE_EXTENSIONS.contains(&extension.as_str());
    let renamed = if is_other_source { format!("{stem}.ts") } else { format!("{stem}.{extension}") };
    if !may_be_script(&renamed) || is_test_file(&renamed) {
        return None;
    }

    // With a list of scripts, the file is a near miss only if a pattern would match the corrected name.
    if let Some(entries) = scripts {
        let is_listed = entries.iter().any(|entry| !is_glob(entry) && matches_entry(entry, file));
        let would_match = entries.iter().any(|entry| is_glob(entry) && matches_entry(entry, &renamed));
        if is_listed || !would_match {
            return None;
        }
    }

    if !is_other_source {
        return Some(format!("rename it to {renamed}"));
    }

    // Such a file is usually a helper, unless it uses the script library.
    let source = std::fs::read_to_string(dir.join(file)).ok()?;
    let uses_library = source.contains(PACKAGE_NAME) || source.contains(VENDOR_DIR);
    uses_library.then(|| format!("list it under `scripts` in {MANIFEST}, or start its name with `_` if it is a helper"))
}

#[cfg(test)]
mod tests {
    use super::super::discovery::tests::temp_dir_with;
    use super::*;

    fn ignored_files(dir: &Path, scripts: Option<&[String]>) -> Vec<String> {
        let warnings = near_misses(dir, scripts);
        warnings.iter().map(|warning| warning.split([' ', ',']).nth(1).unwrap().to_owned()).collect()
    }

    #[test]
    fn reports_only_likely_mistakes() {
        let harmless = ["a.ts", "_b.TS", "c_test.TS", "view.tsx", "notes.TXT", "sub/denobridge.jsonc"];
        let dir = temp_dir_with(&[&harmless[..], &["Bucket.TS", "denobridge.jsonc"]].concat());
        std::fs::write(dir.path().join("page.tsx"), format!("import {PACKAGE_NAME:?};")).unwrap();

        assert_eq!(ignored_files(dir.path(), None), ["Bucket.TS", "denobridge.jsonc", "page.tsx"]);

        std::fs::write(dir.path().join(MANIFEST), "{}").unwrap();
        assert_eq!(ignored_files(dir.path(), Some(&["*.ts".to_owned(), "page.tsx".to_owned()])), ["Bucket.TS"]);
        assert!(ignored_files(dir.path(), Some(&["a.ts".to_owned()])).is_empty());
    }
}
