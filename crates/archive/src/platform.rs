//! The platforms of a release.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use crate::Target;

/// A platform for which denobridge is released.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Platform {
    /// macOS on Intel processors.
    DarwinAmd64,
    /// macOS on Apple silicon.
    DarwinArm64,
    /// Linux on x86-64.
    LinuxAmd64,
    /// Linux on ARM64.
    LinuxArm64,
    /// Windows on x86-64.
    WindowsAmd64,
}

impl Platform {
    /// Every platform, in alphabetical order.
    pub const ALL: [Self; 5] =
        [Self::DarwinAmd64, Self::DarwinArm64, Self::LinuxAmd64, Self::LinuxArm64, Self::WindowsAmd64];

    /// The platform of this process, if releases include it.
    pub fn current() -> Option<Self> {
        Self::from_target(&Target::for_current_platform(PathBuf::new()))
    }

    /// The platform of `target`, if releases include it.
    pub fn from_target(target: &Target) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|platform| platform.system() == target.system && platform.architecture() == target.architecture)
    }

    /// Go's name for the operating system.
    pub fn system(self) -> &'static str {
        match self {
            Self::DarwinAmd64 | Self::DarwinArm64 => "darwin",
            Self::LinuxAmd64 | Self::LinuxArm64 => "linux",
            Self::WindowsAmd64 => "windows",
        }
    }

    /// Go's name for the architecture.
    pub fn architecture(self) -> &'static str {
        match self {
            Self::DarwinAmd64 | Self::LinuxAmd64 | Self::WindowsAmd64 => "amd64",
            Self::DarwinArm64 | Self::LinuxArm64 => "arm64",
        }
    }

    /// The file name of the executable `program`.
    pub fn executable_name(self, program: &str) -> String {
        if self == Self::WindowsAmd64 { format!("{program}.exe") } else { program.to_owned() }
    }

    /// Pairs the platform with its executable.
    pub fn target(self, program: PathBuf) -> Target {
        Target { system: self.system().to_owned(), architecture: self.architecture().to_owned(), program }
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}_{}", self.system(), self.architecture())
    }
}

impl FromStr for Platform {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        Self::ALL.into_iter().find(|platform| platform.to_string() == text).ok_or_else(|| {
            let names = Self::ALL.map(|platform| platform.to_string());
            format!("expected one of {}", names.join(", "))
        })
    }
}
