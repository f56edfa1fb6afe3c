//! Parses and verifies the `--binary OS_ARCH=PATH` argument.

use std::env::consts::{ARCH, OS};
use std::io;
use std::path::PathBuf;
use std::str::FromStr;

use crate::{ExecutableHeader, Platform};

/// An executable for one platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// Go's name for the operating system, such as `darwin`.
    pub system: String,
    /// Go's name for the architecture, such as `amd64`.
    pub architecture: String,
    /// The path of the executable.
    pub program: PathBuf,
}

impl Target {
    /// An executable for the platform of this process.
    #[must_use]
    pub fn for_current_platform(program: PathBuf) -> Self {
        let go_name = |name| match name {
            "macos" => "darwin",
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "x86" => "386",
            "powerpc64" => "ppc64",
            other => other,
        };
        Self { system: go_name(OS).to_owned(), architecture: go_name(ARCH).to_owned(), program }
    }

    /// The name of the platform, such as `linux_amd64`.
    pub fn platform_name(&self) -> String {
        format!("{}_{}", self.system, self.architecture)
    }

    /// Checks that the file is an executable for the target platform. Scripts are accepted too, except for Windows.
    pub fn verify_platform(&self) -> io::Result<()> {
        let file = self.program.display();
        let header = ExecutableHeader::read(&self.program)
            .map_err(|error| io::Error::new(error.kind(), format!("failed to read {file}: {error}")))?;

        if header.matches(&self.system, &self.architecture) || (header.is_script() && self.system != "windows") {
            return Ok(());
        }

        let expected = self.platform_name();
        let actual = Platform::ALL.into_iter().find(|other| header.matches(other.system(), other.architecture()));
        let message = match actual {
            Some(actual) => format!("{file} is an executable for {actual}, not for {expected}"),
            None => format!("{file} is not an executable for {expected}"),
        };
        Err(io::Error::other(message))
    }
}

impl FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (platform, path) = text.split_once('=').unwrap_or_default();
        let (system, architecture) = platform.split_once('_').unwrap_or_default();

        let is_name = |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric());
        if !is_name(system) || !is_name(architecture) || path.is_empty() {
            return Err("expected OS_ARCH=PATH, such as linux_arm64=./denobridge".to_owned());
        }

        Ok(Self { system: system.to_owned(), architecture: architecture.to_owned(), program: path.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_platform_and_path() {
        let target: Target = "darwin_arm64=a=b".parse().unwrap();
        assert_eq!([target.system, target.architecture], ["darwin", "arm64"]);
        assert_eq!(target.program, PathBuf::from("a=b"));
        for wrong in ["linux=path", "path", "_amd64=path", "linux_amd64=", "linux_../x=path"] {
            assert!(wrong.parse::<Target>().is_err(), "{wrong}");
        }
    }
}
