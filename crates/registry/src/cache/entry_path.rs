//! The path of a file within a package.

use std::ffi::OsStr;
use std::fmt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// Marks a stored name that is not UTF-8 and is therefore written in hexadecimal. No file name contains this character.
const HEX_PREFIX: char = '\0';

/// Names that Windows maps to devices, whatever their extension.
const WINDOWS_DEVICE_NAMES: [&str; 6] = ["CON", "PRN", "AUX", "NUL", "CONIN$", "CONOUT$"];

/// A relative path with `/` separators. It holds bytes because `h1:` hashes names without decoding them.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(super) struct EntryPath(Vec<u8>);

impl EntryPath {
    /// Normalizes the name of an archive entry as Terraform does: `.` and empty components are dropped, so an absolute
    /// name becomes relative, and a backslash is a separator only on Windows.
    ///
    /// Returns `None` if the name could leave the package's folder, or has a line break, which `h1:` cannot represent.
    pub(super) fn from_entry_name(name: &[u8], on_windows: bool) -> Option<Self> {
        let has_parent = name.split(|byte| b"/\\".contains(byte)).any(|part| part == b"..");
        if has_parent || name.contains(&b'\0') || name.contains(&b'\n') {
            return None;
        }

        let parts: Vec<&[u8]> = name
            .split(|byte| *byte == b'/' || (on_windows && *byte == b'\\'))
            .filter(|part| !matches!(*part, b"" | b"."))
            .collect();
        if on_windows && parts.iter().any(|part| is_reserved_on_windows(&String::from_utf8_lossy(part))) {
            return None;
        }

        Some(Self(parts.join(&b'/')))
    }

    /// Returns the path of the entry `name` in this directory.
    pub(super) fn join(&self, name: &OsStr) -> Self {
        let separator: &[u8] = if self.0.is_empty() { b"" } else { b"/" };
        Self([&self.0, separator, name.as_encoded_bytes()].concat())
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Returns the file's location in an unpacked package.
    pub(super) fn to_path(&self, dir: &Path) -> PathBuf {
        #[cfg(unix)]
        let name = <OsStr as std::os::unix::ffi::OsStrExt>::from_bytes(&self.0);
        #[cfg(not(unix))]
        let name = self.to_string();
        dir.join(name)
    }
}

/// Returns `true` if Windows would interpret a path component as a drive, a data stream, a device or a different name.
fn is_reserved_on_windows(part: &str) -> bool {
    if part.contains(':') || part.ends_with(['.', ' ']) {
        return true;
    }

    let stem = part.split('.').next().unwrap_or(part).trim_end().to_uppercase();
    if WINDOWS_DEVICE_NAMES.contains(&stem.as_str()) {
        return true;
    }

    // Ports such as `COM1` and `LPT1` are devices too.
    let Some(number) = stem.strip_prefix("COM").or_else(|| stem.strip_prefix("LPT")) else { return false };
    number.chars().count() == 1 && number.chars().all(char::is_numeric)
}

impl fmt::Display for EntryPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&String::from_utf8_lossy(&self.0))
    }
}

impl From<EntryPath> for String {
    fn from(name: EntryPath) -> Self {
        Self::from_utf8(name.0).unwrap_or_else(|error| format!("{HEX_PREFIX}{}", hex::encode(error.as_bytes())))
    }
}

impl TryFrom<String> for EntryPath {
    type Error = hex::FromHexError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        match text.strip_prefix(HEX_PREFIX) {
            Some(digits) => hex::decode(digits).map(Self),
            None => Ok(Self(text.into_bytes())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entry_names_stay_inside_the_package() {
        for (name, unix, windows) in [
            ("./a//b/./c/", Some("a/b/c"), Some("a/b/c")),
            ("/a", Some("a"), Some("a")),
            ("./", Some(""), Some("")),
            ("a..b", Some("a..b"), Some("a..b")),
            (r"a\b", Some(r"a\b"), Some("a/b")),
            (r"\\host\share", Some(r"\\host\share"), Some("host/share")),
            ("C:/a", Some("C:/a"), None),
            ("a/.. /b", Some("a/.. /b"), None),
            ("docs/nul.md", Some("docs/nul.md"), None),
            ("com1", Some("com1"), None),
            ("command", Some("command"), Some("command")),
            ("../a", None, None),
            ("a/../b", None, None),
            (r"a\..\b", None, None),
            ("a\nb", None, None),
            ("a\0b", None, None),
        ] {
            let normal = |on_windows| EntryPath::from_entry_name(name.as_bytes(), on_windows).map(String::from);
            assert_eq!((normal(false).as_deref(), normal(true).as_deref()), (unix, windows), "{name:?}");
        }
    }
}
