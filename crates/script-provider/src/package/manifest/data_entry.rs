//! One entry of `data` in `denobridge.json`.

use globset::GlobMatcher;
use serde::Deserialize;

use super::package_dir::PLACEHOLDER;
use super::{glob_matcher, is_glob};

/// A file, folder or pattern that selects data files or, after `!`, excludes them.
#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
pub struct DataEntry {
    /// The entry as written.
    pub text: String,
    /// The path before the first component with a wildcard. It is empty for the package folder.
    pub base: String,
    pub is_exclusion: bool,
    pattern: Option<GlobMatcher>,
}

impl TryFrom<String> for DataEntry {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let exclusion = text.strip_prefix('!');
        let path = exclusion.unwrap_or(&text);
        let path = path.strip_prefix("./").unwrap_or(path).trim_end_matches('/');

        if path.contains(['\\', ':']) || path.split('/').any(|part| matches!(part, "" | "." | "..")) {
            return Err(format!("{text:?} must be a relative path inside the package, with `/` as the separator"));
        }

        let literal_parts: Vec<_> = path.split('/').take_while(|part| !is_glob(part)).collect();
        let base = literal_parts.join("/");
        if exclusion.is_none() && base.contains(',') {
            return Err(format!("{text:?} must not contain a comma, because Deno would split its permission there"));
        }

        let pattern = is_glob(path).then(|| glob_matcher(path)).transpose();
        let pattern = pattern.map_err(|error| format!("invalid pattern {text:?}: {}", error.kind()))?;
        Ok(Self { is_exclusion: exclusion.is_some(), text, base, pattern })
    }
}

impl DataEntry {
    /// Returns `true` if the entry matches `path` or a folder that contains it.
    pub fn matches(&self, path: &str) -> bool {
        let folders = path.match_indices('/').map(|(end, _)| &path[..end]);

        folders.chain([path]).any(|path| match &self.pattern {
            Some(pattern) => pattern.is_match(path),
            None => path == self.base,
        })
    }

    /// Returns `true` if the entry is exactly `path`, without wildcards.
    pub fn names(&self, path: &str) -> bool {
        self.pattern.is_none() && self.base == path
    }

    /// Returns the permission that a script needs to read the entry's files.
    pub fn request(&self) -> String {
        if self.base.is_empty() { format!("read={PLACEHOLDER}") } else { format!("read={PLACEHOLDER}/{}", self.base) }
    }
}
