//! Lists the files of a staged release for its archives.

use std::path::Path;

use denobridge_archive::{Content, Entry};
use denobridge_deno::release::BUNDLED_DENO_PATH;
use denobridge_script_package::Release;
use denobridge_script_package::staging::{NPMRC, StagingDir, list_relative_files, to_slash_path};

use crate::error::BuildError;

/// Returns the archive entries that all platforms share.
pub(super) fn shared_entries(staging: &StagingDir) -> Result<Vec<Entry>, BuildError> {
    let runtime = Path::new(BUNDLED_DENO_PATH).parent().unwrap_or(Path::new(BUNDLED_DENO_PATH));

    // The runtime folder and `.npmrc` differ by platform, so a standalone build adds them to each archive separately.
    let mut files = list_relative_files(&staging.root)?;
    files.retain(|file| !file.starts_with(runtime) && file != Path::new(NPMRC));

    let entries = files
        .iter()
        .map(|file| {
            let content = Content::File(staging.root.join(file));
            let is_program = false;
            archive_entry(staging, file, content, is_program)
        })
        .collect();
    Ok(entries)
}

/// Returns the archive entry for a path in the release folder.
pub(super) fn archive_entry(staging: &StagingDir, path: &Path, content: Content, is_program: bool) -> Entry {
    let name = format!("{}/{}", Release::folder_name(&staging.package.name), to_slash_path(path));
    Entry { name, content, is_program }
}
