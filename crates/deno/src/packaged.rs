//! The Deno that a package manager installs together with denobridge.
//!
//! Installed plugins are copies that outlive the package, so they use a copy of its Deno in the user's data folder.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Set by the npm launcher to the path of the package's Deno.
const LAUNCHER_VARIABLE: &str = "DENOBRIDGE_BUNDLED_DENO";

/// The locations of a package's Deno. The files may not exist.
pub struct PackagedDeno {
    /// The executable in the package.
    pub original: Option<PathBuf>,
    /// The copy for installed plugins.
    pub copy: Option<PathBuf>,
}

impl PackagedDeno {
    /// Returns the locations for the current executable and environment.
    pub fn from_environment() -> Self {
        let variable = |name: &str| env::var_os(name).filter(|value| !value.is_empty());
        Self::new(env::current_exe().ok().as_deref(), &variable)
    }

    /// Returns the locations for the executable `denobridge`. `variable` must not return empty values.
    pub fn new(denobridge: Option<&Path>, variable: &dyn Fn(&str) -> Option<OsString>) -> Self {
        let name = format!("deno{}", env::consts::EXE_SUFFIX);
        let path = |name: &str| variable(name).map(PathBuf::from).filter(|path| path.is_absolute());

        // Without the npm launcher, look next to denobridge, where Python installs Deno. Follow symlinks, because uv
        // and pipx link only denobridge into a directory on PATH.
        let original = path(LAUNCHER_VARIABLE).or_else(|| {
            let program = denobridge?;
            let target = if program.is_symlink() { program.canonicalize().ok()? } else { program.to_owned() };
            Some(target.with_file_name(&name))
        });

        let data_dir = match env::consts::OS {
            "windows" => path("LOCALAPPDATA"),
            "macos" => path("HOME").map(|home| home.join("Library/Application Support")),
            _ => path("XDG_DATA_HOME").or_else(|| path("HOME").map(|home| home.join(".local/share"))),
        };
        let copy = data_dir.map(|dir| dir.join("denobridge").join("bin").join(&name));

        Self { original, copy }
    }

    /// Appends the folders that contain Deno to a value of PATH.
    pub fn append_to(&self, search_path: Option<OsString>) -> Option<OsString> {
        let packaged_dirs = self
            .original
            .iter()
            .chain(&self.copy)
            .filter(|program| program.is_file())
            .filter_map(|program| program.parent())
            .map(Path::to_owned);
        let dirs = search_path.iter().flat_map(env::split_paths).chain(packaged_dirs);

        // Joining fails if a directory contains the PATH separator. Keep the original value in that case.
        env::join_paths(dirs).ok().or(search_path)
    }
}
