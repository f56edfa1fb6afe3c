//! Deno's archive names and the cache folder on each platform.

use std::env;
use std::ffi::OsString;
use std::path::PathBuf;

/// The environment variable that overrides the cache directory.
pub const CACHE_VARIABLE: &str = "DENOBRIDGE_CACHE";

/// Returns the target triple in Deno's archive names, or `None` if Deno has no releases for the platform.
pub(super) fn target_triple(system: &str, architecture: &str) -> Option<&'static str> {
    Some(match (system, architecture) {
        ("linux", "x86_64") => "x86_64-unknown-linux-gnu",
        ("linux", "aarch64") => "aarch64-unknown-linux-gnu",
        ("macos", "x86_64") => "x86_64-apple-darwin",
        ("macos", "aarch64") => "aarch64-apple-darwin",
        ("windows", "x86_64") => "x86_64-pc-windows-msvc",
        ("windows", "aarch64") => "aarch64-pc-windows-msvc",
        _ => return None,
    })
}

/// Returns the file name of the Deno executable, both in the archive and in the cache.
pub(super) fn executable_name() -> String {
    format!("deno{}", env::consts::EXE_SUFFIX)
}

/// Returns the user's cache folder: [`CACHE_VARIABLE`] or the platform's default. It never falls back to the shared
/// temporary folder, where another user could plant an executable.
pub fn cache_folder() -> Option<PathBuf> {
    cache_folder_of(env::consts::OS, &non_empty_variable)
}

/// Returns the cache folder that the user has without [`CACHE_VARIABLE`].
pub(crate) fn default_cache_folder() -> Option<PathBuf> {
    cache_folder_of(env::consts::OS, &|name| non_empty_variable(name).filter(|_| name != CACHE_VARIABLE))
}

fn non_empty_variable(name: &str) -> Option<OsString> {
    env::var_os(name).filter(|value| !value.is_empty())
}

/// Like [`cache_folder`], for a given operating system. `variable` must not return empty values.
pub fn cache_folder_of(system: &str, variable: &dyn Fn(&str) -> Option<OsString>) -> Option<PathBuf> {
    if let Some(dir) = variable(CACHE_VARIABLE) {
        return std::path::absolute(PathBuf::from(dir)).ok();
    }

    let env_path = |name: &str| variable(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let cache_root = match system {
        "windows" => env_path("LOCALAPPDATA")?,
        "macos" => env_path("HOME")?.join("Library/Caches"),
        _ => match env_path("XDG_CACHE_HOME") {
            Some(dir) => dir,
            None => env_path("HOME")?.join(".cache"),
        },
    };

    Some(cache_root.join("denobridge"))
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    #[test]
    fn resolves_user_cache_dir() {
        let dir = |system, variables: &[(&str, &str)]| {
            let found = |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into());
            cache_folder_of(system, &found).map(|path| path.to_string_lossy().into_owned())
        };
        let home = ("HOME", "/home/me");
        assert_eq!(dir("linux", &[home]).as_deref(), Some("/home/me/.cache/denobridge"));
        assert_eq!(dir("linux", &[home, ("XDG_CACHE_HOME", "/c")]).as_deref(), Some("/c/denobridge"));
        assert_eq!(dir("linux", &[home, ("XDG_CACHE_HOME", "c")]).as_deref(), Some("/home/me/.cache/denobridge"));
        assert_eq!(dir("macos", &[home]).as_deref(), Some("/home/me/Library/Caches/denobridge"));
        assert_eq!(dir("windows", &[("LOCALAPPDATA", "/l")]).as_deref(), Some("/l/denobridge"));
        assert_eq!(dir("linux", &[home, (CACHE_VARIABLE, "/mine")]).as_deref(), Some("/mine"));
        assert_eq!(dir("linux", &[]), None);
    }

    #[test]
    fn supported_platforms_have_archives() {
        for system in ["linux", "macos", "windows"] {
            for architecture in ["x86_64", "aarch64"] {
                assert!(target_triple(system, architecture).is_some_and(|target| target.starts_with(architecture)));
            }
        }
        assert_eq!(target_triple("freebsd", "x86_64"), None);
    }
}
