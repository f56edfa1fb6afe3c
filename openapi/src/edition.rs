//! The edition of a package, which selects the rules that generate it.
//!
//! The output of edition 2 is frozen, because released packages regenerate with it. A rule that changes a script must
//! therefore depend on the edition.

use std::io::ErrorKind;
use std::path::Path;

use denobridge_process::user_file;
use serde_json::Value as Json;

use crate::update::base_path;
use crate::{Document, Error};

pub(crate) const MANIFEST_FILE: &str = "denobridge.json";

/// A set of rules for generating a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Edition {
    /// The rules for packages of editions 1 and 2.
    V2 = 2,
    /// The rules for new packages.
    V3 = 3,
}

impl Edition {
    /// Returns the edition of the package in `dir`. A new package gets the latest one.
    pub fn of_package(dir: &Path) -> Result<Self, Error> {
        // The base copy stands in for a manifest that the author has deleted.
        for path in [dir.join(MANIFEST_FILE), base_path(dir, MANIFEST_FILE)] {
            let invalid = |reason: String| Error::Read { location: path.display().to_string(), reason };

            let text = match user_file::read_json(&path) {
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                text => text.map_err(|error| invalid(error.to_string()))?,
            };
            let manifest: Json = serde_json::from_str(&text).map_err(|error| invalid(error.to_string()))?;

            let edition = &manifest["edition"];
            return match edition.as_u64() {
                None if edition.is_null() => Ok(Self::V2),
                Some(1 | 2) => Ok(Self::V2),
                Some(3) => Ok(Self::V3),
                _ => Err(invalid(format!("unknown edition {edition}, expected 1, 2 or 3"))),
            };
        }

        Ok(Self::V3)
    }
}

/// A document, with the edition whose rules interpret it.
#[derive(Clone, Copy)]
pub(crate) struct Spec<'d> {
    pub document: &'d Document,
    pub edition: Edition,
}

impl Spec<'_> {
    pub(crate) fn is_v3(self) -> bool {
        self.edition == Edition::V3
    }
}

/// Gives a newly generated manifest the `$schema`, `edition` and `process` lines of the previously generated one.
///
/// A merge then sees no change to those lines, so it neither opts in for the author nor conflicts with their choice.
pub(crate) fn keep_opt_ins(generated: &str, base: &str) -> String {
    let sets = |line: &str, field: &str| line.starts_with(&format!("  \"{field}\":"));
    let base_line = |field| base.split_inclusive('\n').find(|line| sets(line, field)).unwrap_or_default();

    let fields = ["$schema", "edition", "process"];
    let keep = |line| fields.into_iter().find(|field| sets(line, field)).map_or(line, base_line);
    generated.split_inclusive('\n').map(keep).collect()
}
