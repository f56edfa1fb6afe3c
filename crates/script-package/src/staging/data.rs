//! Adds a package's data files to a release folder.

use std::path::Path;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;

use super::{StagingDir, StagingError, copy_file, failed_to};
use crate::folder::{self, PackageRoot};

impl StagingDir {
    /// Copies the data files of the package at `path`, and reports the files that the release still lacks.
    ///
    /// The files keep their position relative to the scripts, which find them through `import.meta.url`.
    pub fn add_data_files(&mut self, call: &Call, path: &Path) -> Result<(), StagingError> {
        let Some(script) = self.package.scripts.first() else { return Ok(()) };
        let staged = self.root.join(PackageRoot::of_script(&script.location, &script.file).path());
        let dir = folder::root(path);

        for file in folder::data_files(path).map_err(failed_to("package the data files"))? {
            let source = dir.join(&file);
            copy_file(&source, &staged.join(&file))?;
            if is_executable(&source) {
                let message = format!("the data file {} loses its executable bit in the package", source.display());
                let hint = "run it through its interpreter, such as `sh`, and clear the bit with `chmod -x`";
                let warning = Hinted::new(message).or_hint(hint);
                call.log(LogLevel::Warn, "package", &warning.to_string());
            }
            self.sources.insert(source);
        }

        if let Some(notice) = folder::left_out_notice(path, &staged) {
            call.log(LogLevel::Info, "package", &notice);
        }
        Ok(())
    }
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;

    path.metadata().is_ok_and(|metadata| metadata.permissions().mode() & 0o100 != 0)
}

#[cfg(not(unix))]
fn is_executable(_: &Path) -> bool {
    false
}
