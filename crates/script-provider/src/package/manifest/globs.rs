//! The glob patterns of a manifest.

use globset::{GlobBuilder, GlobMatcher};

/// Returns `true` if `name` is a glob pattern.
pub fn is_glob(name: &str) -> bool {
    name.contains(['*', '?', '[', '{'])
}

pub fn glob_matcher(pattern: &str) -> Result<GlobMatcher, globset::Error> {
    // `*` does not match `/`, but `**` does.
    let glob = GlobBuilder::new(pattern).literal_separator(true).backslash_escape(false).build()?;
    Ok(glob.compile_matcher())
}
