//! Identifies a plugin executable without running it.

use std::io::ErrorKind;
use std::path::Path;

use super::{HostError, read_error};

/// A string that every denobridge executable contains: the suffix of its sidecar files.
const MARKER: &[u8] = b".denobridge.json";

/// How an executable relates to the running denobridge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BinaryKind {
    /// The running executable, or a copy of it.
    Current,
    /// Another version or build of denobridge.
    Other,
    /// Not denobridge.
    ThirdParty,
}

impl BinaryKind {
    /// Compares `file` with `program`. Returns `None` if the file does not exist or is a broken link.
    pub fn identify(file: &Path, program: &Path) -> Result<Option<Self>, HostError> {
        let content = match std::fs::read(file) {
            Ok(content) => content,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(read_error(file)(error)),
        };
        let current_content = std::fs::read(program).map_err(read_error(program))?;

        let kind = if content == current_content {
            Self::Current
        } else if memchr::memmem::find(&content, MARKER).is_some() {
            Self::Other
        } else {
            Self::ThirdParty
        };
        Ok(Some(kind))
    }
}
