//! The wrappers that the GitHub actions `setup-terraform` and `setup-opentofu` install.
//!
//! A wrapper publishes the output and the exit code of each call as the step's outputs, and exits with 0 instead of 2. It
//! must therefore run once, for the user's command, with the checks between it and the real executable.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// For each wrapper, the variable that holds the real executable's directory, and the executable's name.
pub(super) const CONVENTIONS: [(&str, &str); 2] =
    [("TERRAFORM_CLI_PATH", "terraform-bin"), ("TOFU_CLI_PATH", "tofu-bin")];

const MAX_SCRIPT_BYTES: u64 = 16 << 20;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct CiWrapper {
    pub(super) variable: String,
    /// The value of `variable`.
    pub(super) dir: PathBuf,
    pub(crate) executable: PathBuf,
}

impl CiWrapper {
    /// Returns the wrapper if `program` is a script that locates the real executable through a `*_CLI_PATH` variable.
    pub(crate) fn detect(program: &Path) -> Option<Self> {
        CONVENTIONS.into_iter().find_map(|(variable, name)| {
            let dir = PathBuf::from(std::env::var_os(variable)?);
            let executable = dir.join(name).with_extension(std::env::consts::EXE_EXTENSION);
            if !executable.is_file() || !read_script(program)?.contains(variable) {
                return None;
            }

            Some(Self { variable: variable.to_owned(), dir, executable })
        })
    }
}

/// Reads the source of `program`. Returns `None` if it is a binary.
fn read_script(program: &Path) -> Option<String> {
    let file = File::open(which::which(program).ok()?).ok()?;

    let mut text = String::new();
    file.take(MAX_SCRIPT_BYTES).read_to_string(&mut text).ok()?;
    Some(text)
}
