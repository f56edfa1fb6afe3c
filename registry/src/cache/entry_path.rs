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
        let parts = name.split(|byte| *byte == b'/' || (on_windows && *byte == b'\\'));
        let parts: Vec<&[u8]> = parts.filter(|part| !matches!(*part, b"" | b".")).collect();
        let is_invalid = has_parent
            || name.iter().any(|byte| b"\0\n".contains(byte))
            || (on_windows && parts.iter().any(|part| is_reserved_on_windows(&String::from_utf8_lossy(part))));
        (!is_invalid).then(|| Self(parts.join(&b'/')))
    }

    /// The name of an entry in this directory.
    pub(super) fn join(&self, name: &OsStr) -> Self {
        let separator: &[u8] = if self.0.is_empty() { b"" } else { b"/" };
        Self([&self.0, separator, name.as_encoded_bytes()].concat())
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The file's location in an unpacked package.
    pub(super) fn to_path(&self, dir: &Path) -> PathBuf {
        #[cfg(unix)]
        let name = <OsStr as std::os::unix::ffi::OsStrExt>::from_bytes(&self.0);
        #[cfg(not(unix))]
        let name = self.to_string();
        dir.join(name)
    }
}

/// Whether Windows would interpret a path component as a drive, a data stream, a device or a different name.
fn is_reserved_on_windows(part: &str) -> bool {
    let stem = part.split('.').next().unwrap_or(part).trim_end().to_uppercase();
    let port = stem.strip_prefix("COM").or_else(|| stem.strip_prefix("LPT"));
    let is_port = port.is_some_and(|number| number.chars().count() == 1 && number.chars().all(char::is_numeric));
    part.contains(':') || part.ends_with(['.', ' ']) || is_port || WINDOWS_DEVICE_NAMES.contains(&stem.as_str())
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
