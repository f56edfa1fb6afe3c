//! Selects and verifies the denobridge executable for each platform of a build.

use std::collections::BTreeSet;
use std::path::Path;

use denobridge_archive::{ExecutableHeader, Platform, Target};
use denobridge_core::hinted::Hinted;

use crate::WarningHandler;
use crate::error::{BuildError, failed_to};
use crate::prebuilt::{PrebuiltRelease, ReleaseLocation};

/// The platforms to build for, and their executables. If none is specified, a build packages the running executable.
#[derive(Debug)]
pub struct ExecutableOptions {
    /// The platforms to build for, in addition to those of `binaries`.
    pub platforms: BTreeSet<Platform>,
    /// The folder or URL of the denobridge release that has the executables for `platforms`.
    pub release: Option<String>,
    /// Executables that take precedence over those of the release.
    pub binaries: Vec<Target>,
}

impl ExecutableOptions {
    /// Returns the executables to package. Those from a release are unpacked into `scratch`.
    pub(super) async fn resolve(&self, scratch: &Path, warn: WarningHandler) -> Result<Vec<Target>, BuildError> {
        if self.platforms.is_empty() && self.binaries.is_empty() {
            return Ok(vec![running_executable()?]);
        }

        verify_executables("binary", &self.binaries, warn)?;
        let mut targets = self.binaries.clone();

        // Platforms without an explicit `--binary` take their executable from a denobridge release.
        let mut missing = self.platforms.clone();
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
                // Without a release, only the current platform has an executable: the running one.
                None if Some(platform) == Platform::current() => running_executable()?,
                None => {
                    return Err(failed_to(format!("get denobridge for {platform}"))(
                        Hinted::new("no release was specified")
                            .or_hint("pass the folder or URL of a denobridge release with --release")
                            .to_string(),
                    ));
                }
            };
            targets.push(target);
        }
        Ok(targets)
    }
}

/// Checks that the values of `option` name each platform once, with an executable for that platform.
pub(super) fn verify_executables(
    option: &'static str,
    targets: &[Target],
    warn: WarningHandler,
) -> Result<(), BuildError> {
    let mut platforms = BTreeSet::new();

    for target in targets {
        let argument = format!("{}={}", target.platform_name(), target.program.display());
        let result = if platforms.insert(target.platform_name()) {
            verify_or_warn(target, warn)
        } else {
            Err("the platform is specified twice".to_owned())
        };
        result.map_err(|problem| BuildError::Argument { option, given: argument, problem })?;
    }
    Ok(())
}

/// Checks that an executable matches its platform. A file in an unknown format cannot be checked, so it only causes a
/// warning.
fn verify_or_warn(target: &Target, warn: WarningHandler) -> Result<(), String> {
    let Err(error) = target.verify_platform() else { return Ok(()) };

    let is_unknown = ExecutableHeader::read(&target.program).is_ok_and(|header| !header.has_known_format());
    if !is_unknown {
        return Err(error.to_string());
    }

    let file = target.program.display();
    let platform = target.platform_name();
    let warning = Hinted::new(format!("{file} has no known executable format"));
    warn(warning.or_hint(format!("run the {platform} package before you publish it")));
    Ok(())
}

fn running_executable() -> Result<Target, BuildError> {
    let program = std::env::current_exe().map_err(BuildError::CurrentExe)?;
    Ok(Target::for_current_platform(program))
}
