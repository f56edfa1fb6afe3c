//! Selects and verifies the denobridge executable for each platform of a build.

use std::collections::BTreeSet;
use std::path::Path;
use std::str::FromStr;

use clap::Args;
use denobridge_release::{ExecutableHeader, Platform, Target};

use super::prebuilt::{PrebuiltRelease, ReleaseLocation};
use super::{BuildError, failed_to};

/// The options that select platforms and executables.
#[derive(Debug, Args)]
pub(super) struct ExecutableArgs {
    /// Build for these platforms: darwin_amd64, darwin_arm64, linux_amd64, linux_arm64, windows_amd64, or all. May be
    /// repeated or comma-separated. Defaults to the current platform.
    #[arg(long, value_name = "PLATFORM", value_delimiter = ',')]
    platform: Vec<PlatformSelection>,
    /// The denobridge release that has the executables for --platform. Defaults to the release that this executable was
    /// published in, if any.
    #[arg(long, value_name = "FOLDER_OR_URL", requires = "platform")]
    release: Option<String>,
    /// Package this denobridge executable for a Go-style platform, such as linux_arm64=PATH. May be repeated. Takes
    /// precedence over --release.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
}

/// One value of `--platform`.
#[derive(Clone, Debug)]
struct PlatformSelection(Vec<Platform>);

impl FromStr for PlatformSelection {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text.trim() {
            "all" => Ok(Self(Platform::ALL.into())),
            name => name.parse().map(|platform| Self(vec![platform])).map_err(|expected| format!("{expected}, or all")),
        }
    }
}

impl ExecutableArgs {
    /// Returns the executables to package. Those from a release are unpacked into `scratch`.
    pub(super) async fn resolve(&self, scratch: &Path) -> Result<Vec<Target>, BuildError> {
        if self.platform.is_empty() && self.binary.is_empty() {
            return Ok(vec![running_executable()?]);
        }

        verify_given("binary", &self.binary)?;
        let mut targets = self.binary.clone();

        let mut missing: BTreeSet<Platform> = self.platform.iter().flat_map(|selection| selection.0.clone()).collect();
        missing.retain(|platform| !targets.iter().any(|target| Platform::from_target(target) == Some(*platform)));
        if missing.is_empty() {
            return Ok(targets);
        }

        let release = match ReleaseLocation::select(self.release.as_deref())? {
            Some(location) => Some(PrebuiltRelease::open(location).await?),
            None => None,
        };
        for platform in missing {
            let target = match &release {
                Some(release) => release.unpack(platform, scratch).await?,
                None if Some(platform) == Platform::current() => running_executable()?,
                None => {
                    return Err(failed_to(format!("get denobridge for {platform}"))(
                        "no release was specified\nhint: pass the folder or URL of a denobridge release with --release",
                    ));
                }
            };
            targets.push(target);
        }
        Ok(targets)
    }
}

/// Checks that the values of `option` name each platform once, with an executable for that platform.
pub(super) fn verify_given(option: &'static str, targets: &[Target]) -> Result<(), BuildError> {
    let mut platforms = BTreeSet::new();

    for target in targets {
        let given = format!("{}={}", target.platform_name(), target.program.display());
        let result = if platforms.insert(target.platform_name()) {
            verify_or_warn(target)
        } else {
            Err("the platform is specified twice".to_owned())
        };
        result.map_err(|problem| BuildError::Argument { option, given, problem })?;
    }
    Ok(())
}

/// The header of a file in another format cannot show its platform, so that file only gets a warning.
fn verify_or_warn(target: &Target) -> Result<(), String> {
    let Err(error) = target.verify_platform() else { return Ok(()) };

    let is_unknown = ExecutableHeader::read(&target.program).is_ok_and(|header| !header.has_known_format());
    if !is_unknown {
        return Err(error.to_string());
    }

    let file = target.program.display();
    let platform = target.platform_name();
    eprintln!("warning: {file} has no known executable format\nhint: run the {platform} package before you publish it");
    Ok(())
}

fn running_executable() -> Result<Target, BuildError> {
    let program = std::env::current_exe().map_err(BuildError::CurrentExe)?;
    Ok(Target::for_current_platform(program))
}
