//! The script library (`libraries/typescript`), embedded in the binary because it is not published in a registry.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

pub use denobridge_script_sdk::EXPORTS;
use denobridge_script_sdk::SOURCES;
use include_dir::DirEntry;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use sha2::{Digest as _, Sha256};

use super::install::cache_folder;
use denobridge_process::files::{without_dots, write_if_changed};

/// The name that scripts import.
pub const PACKAGE_NAME: &str = "@denobridge/script-sdk";
/// The directory that holds a project's copy of the library.
pub const VENDOR_DIR: &str = "denobridge-sdk";
/// The module that declares the type of the provider's configuration.
pub const CONFIG_MODULE: &str = "src/config.ts";

/// A digest of the library's source code.
pub static DIGEST: LazyLock<String> = LazyLock::new(|| {
    let digest = files().iter().fold(Sha256::new(), |digest, (_, source)| digest.chain_update(source));
    hex::encode(&digest.finalize()[..8])
});

/// Returns every module, with its path relative to the library's folder.
pub fn files() -> Vec<(PathBuf, &'static [u8])> {
    let mut files: Vec<_> = EXPORTS.iter().map(|export| (PathBuf::from(export.file), export.source)).collect();

    let mut pending: Vec<_> = SOURCES.entries().iter().collect();
    while let Some(entry) = pending.pop() {
        match entry {
            DirEntry::Dir(dir) => pending.extend(dir.entries()),
            DirEntry::File(file) => files.push((Path::new("src").join(file.path()), file.contents())),
        }
    }

    files
}

/// Returns the directory in the user's cache to which the library is extracted.
pub fn extracted_dir() -> io::Result<PathBuf> {
    let cache = cache_folder().ok_or_else(|| io::Error::other("failed to locate the user's cache directory"))?;
    let cache = without_dots(&std::path::absolute(cache)?);

    Ok(cache.join("script-sdk").join(&*DIGEST))
}

/// Extracts the library to the user's cache, restoring any modified files, and returns its directory.
pub(crate) fn extract() -> io::Result<PathBuf> {
    let dir = extracted_dir()?;
    for (path, source) in files() {
        write_if_changed(&dir.join(path), source)?;
    }
    Ok(dir)
}

/// Stores a module for `--preload` under a name that depends on its contents, since all projects share the cache.
pub(crate) fn write_preload(source: &str) -> io::Result<PathBuf> {
    let digest = hex::encode(&Sha256::digest(source)[..8]);
    let path = extracted_dir()?.join("preloads").join(format!("{digest}.mjs"));

    write_if_changed(&path, source.as_bytes())?;
    Ok(path)
}

/// Returns the flag that preloads a module: from the cache, or else as a URL if that fits on a command line.
pub(crate) fn preload_flag(source: &str) -> Option<OsString> {
    // Windows limits the whole line to 32,767 characters.
    const MAX_INLINE_LENGTH: usize = 24_000;

    let module = write_preload(source).map(PathBuf::into_os_string).ok().or_else(|| {
        let url = format!("data:text/javascript,{}", utf8_percent_encode(source, NON_ALPHANUMERIC));
        (url.len() <= MAX_INLINE_LENGTH).then_some(url.into())
    })?;

    let mut flag = OsString::from("--preload=");
    flag.push(module);
    Some(flag)
}

/// Returns the library file that an import specifier refers to, regardless of the specifier's registry and version.
///
/// An unknown subpath is returned as a file name, so that the import fails without a request to the registry.
pub fn module_for_specifier(specifier: &str) -> Option<&str> {
    let name = ["jsr:/", "jsr:", "npm:/", "npm:"].iter().find_map(|scheme| specifier.strip_prefix(scheme));
    let rest = name.unwrap_or(specifier).strip_prefix(PACKAGE_NAME)?;

    // Only `@VERSION` may precede the subpath. Any other text means a different package with a longer name.
    let (version, subpath) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    if !version.is_empty() && !version.starts_with('@') {
        return None;
    }

    match EXPORTS.iter().find(|export| export.subpath == subpath) {
        Some(export) => Some(export.file),
        None => Some(subpath.trim_start_matches('/')),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    #[test]
    fn exports_match_manifest() {
        let manifest: Json = serde_json::from_str(include_str!("../../../libraries/typescript/deno.json")).unwrap();
        let exports =
            EXPORTS.iter().map(|export| (format!(".{}", export.subpath), json!(format!("./{}", export.file))));
        assert_eq!(manifest["exports"], exports.collect::<Json>());
    }

    #[test]
    fn ignores_similar_package_names() {
        assert_eq!(module_for_specifier("jsr:/@denobridge/script-sdk@~0.1.3/testing"), Some("testing.ts"));
        assert_eq!(module_for_specifier("jsr:@denobridge/script-sdk-extras"), None);
        assert_eq!(module_for_specifier("./@denobridge/script-sdk"), None);
    }
}
