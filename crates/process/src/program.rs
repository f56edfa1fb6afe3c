//! Interprets program names as the user's shell does.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// Returns the program to start for `name`.
///
/// On Windows, [`Command`](std::process::Command) finds only `.exe` files. A shell also tries the other extensions in
/// `PATHEXT`, and tools such as npm are `.cmd` files.
pub fn resolve(name: impl AsRef<OsStr>) -> PathBuf {
    #[cfg(windows)]
    if let Ok(program) = which::which(&name) {
        return program;
    }

    PathBuf::from(name.as_ref())
}

/// Returns the program's file name in lowercase and without its extension. Windows and macOS ignore the case of file
/// names.
pub fn normalized_name(program: &Path) -> Option<String> {
    Some(program.file_stem()?.to_string_lossy().to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_ignores_case_and_extension() {
        for program in ["tofu", "Tofu", "/Tools/TOFU.EXE", "tofu.cmd"] {
            assert_eq!(normalized_name(Path::new(program)).as_deref(), Some("tofu"));
        }
    }
}
