//! Rejects permission entries that Deno would misread.

use std::path::{Path, is_separator};

use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostic, cty};

use super::rule::PermissionRule;
use super::temp_dir::temp_dir;
use crate::Permissions;

/// The longest file name that common file systems allow, in characters.
const MAX_FILE_NAME_CHARS: usize = 255;

/// An entry that would not have the effect that its author intended.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPermission {
    #[error(
        "cannot apply the permission {entry:?}: Deno would split the path {path:?} at its comma\n{hint}",
        hint = HintLine("use a relative path or a parent directory without a comma, or write one entry per path")
    )]
    CommaInPath { entry: String, path: String },
    #[error(
        "cannot deny {0:?}: a value is empty, or starts or ends with a space\n{hint}",
        hint = HintLine("separate values with a single comma, or omit `=` to deny the whole permission")
    )]
    BlankInDenial(String),
    #[error(
        "cannot deny {0:?}: Deno does not expand `~` or `*` in a path\n{hint}",
        hint = HintLine("write the full path of a file or directory")
    )]
    PatternInDenial(String),
}

impl From<InvalidPermission> for Diagnostic {
    fn from(error: InvalidPermission) -> Self {
        Self::error("Invalid permission", error.to_string()).at(cty::Path::root().attribute("permissions"))
    }
}

impl Permissions {
    /// Validates user input for a script that runs in `dir`.
    ///
    /// Permissions in stored state are not validated, so that existing resources can still be refreshed and destroyed.
    pub fn validate(&self, dir: &Path) -> Result<(), InvalidPermission> {
        // Deno splits targets at commas, so reject an entry that names an existing path with a comma.
        let grants = if self.all { &[] } else { self.allow.as_slice() };
        for entry in grants.iter().chain(&self.deny) {
            if let Some(("read" | "write" | "ffi" | "run", targets)) = entry.split_once('=')
                && let Some(path) = paths_with_comma(targets).find(|path| dir.join(path).symlink_metadata().is_ok())
            {
                return Err(InvalidPermission::CommaInPath { entry: entry.clone(), path: path.to_owned() });
            }

            let rules = PermissionRule::parse(std::slice::from_ref(entry));
            let temp_dir = temp_dir().display().to_string();
            if temp_dir.contains(',') && rules.iter().any(|rule| rule.temp_path().is_some()) {
                return Err(InvalidPermission::CommaInPath { entry: entry.clone(), path: temp_dir });
            }
        }

        // Deno takes spaces, `~` and `*` literally, so a denial that contains them would miss its intended target.
        let is_pattern = |path: &str| (path.starts_with('~') || path.contains('*')) && !dir.join(path).exists();
        for entry in &self.deny {
            let Some((kind, targets)) = entry.split_once('=') else { continue };

            if targets.split(',').any(|target| target.is_empty() || target.trim() != target) {
                return Err(InvalidPermission::BlankInDenial(entry.clone()));
            }
            if matches!(kind, "read" | "write" | "ffi" | "run") && targets.split(',').any(is_pattern) {
                return Err(InvalidPermission::PatternInDenial(entry.clone()));
            }
        }
        Ok(())
    }
}

/// Returns the paths that `targets` could contain if its commas were part of file names. Each path ends within the
/// first component that has a comma: `a,b/c` yields `a,b`.
fn paths_with_comma(targets: &str) -> impl Iterator<Item = &str> {
    // Pair the start of each target with the comma that Deno would treat as its end.
    let commas = targets.match_indices(',').map(|(index, _)| index);
    let starts = std::iter::once(0).chain(commas.clone().map(|comma| comma + 1));

    starts.zip(commas).flat_map(move |(start, comma)| {
        let name_suffix = targets[comma..].split(is_separator).next().unwrap_or_default();

        // The suffix starts with this comma. The file name may end at any later comma, or at the next path separator.
        name_suffix
            .char_indices()
            .take(MAX_FILE_NAME_CHARS)
            .skip(1)
            .filter(|(_, character)| *character == ',')
            .map(|(index, _)| index)
            .chain([name_suffix.len()])
            .map(move |suffix_len| &targets[start..comma + suffix_len])
    })
}
