//! `denobridge build --standalone`: adds Deno and all dependencies to a release.

mod dependencies;
mod runtime;

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_deno::release::{BUNDLED_CACHE, BUNDLED_DENO, Descriptor, LOCK, Standalone};
use denobridge_release::{Content, Entry, Target};
use reqwest::Url;

use self::dependencies::Dependencies;
pub(super) use self::dependencies::NpmPackage;
use self::runtime::LocalDeno;
use super::staging::{NPMRC, Staging};
use super::{BuildError, failed_to, licenses};

/// The archive entries that only a standalone release has, by platform.
pub(super) struct Bundle(BTreeMap<String, Vec<Entry>>);

impl Bundle {
    /// Collects the files for `targets`, and makes `staging` a standalone release for the local platform.
    pub(super) async fn create(
        staging: &Staging,
        targets: &[Target],
        given_denos: &[Target],
    ) -> Result<Self, BuildError> {
        if let Some(unused) =
            given_denos.iter().map(platform).find(|given| !targets.iter().any(|target| platform(target) == *given))
        {
            let problem = "the release is not built for this platform\nhint: add the platform with --binary".to_owned();
            return Err(BuildError::Argument { option: "deno-binary", given: unused, problem });
        }
        let jsr_url = jsr_url()?;
        let deno = LocalDeno::stage(staging).await?;
        let local = Dependencies::download(staging, None, &staging.root.join(BUNDLED_CACHE)).await?;
        let license_index = licenses::add_bundled(staging, &deno.version, &staging.read_lock()?, &jsr_url).await?;
        let mut platforms = BTreeMap::new();
        for target in targets {
            let scratch = staging.temporary.path().join(platform(target));
            let program = match given_denos.iter().find(|given| platform(given) == platform(target)) {
                Some(given) => given.program.clone(),
                None => deno.for_target(target, &scratch).await?,
            };
            let foreign = if local.may_depend_on_platform() && !deno.runs_on(target) {
                Some(Dependencies::download(staging, Some(target), &scratch.join("cache")).await?)
            } else {
                None
            };
            let dependencies = foreign.as_ref().unwrap_or(&local);
            let name = Path::new(BUNDLED_DENO).with_extension(if target.system == "windows" { "exe" } else { "" });
            let text =
                |name: &str, text: String| staging.entry(Path::new(name), Content::Bytes(text.into_bytes()), false);
            let mut entries = vec![
                staging.entry(&name, Content::File(program), true),
                text(NPMRC, dependencies.npmrc()),
                text("licenses/THIRD-PARTY.txt", licenses::index(&license_index, &dependencies.packages)),
            ];
            entries.extend(dependencies.entries(staging)?);
            platforms.insert(platform(target), entries);
        }
        // The downloads are complete, so the release no longer refers to the builder's registries.
        let mut lock = staging.read_lock()?;
        lock.remove_tarball_urls();
        staging.write(LOCK, lock.to_json())?;
        staging.write(NPMRC, local.npmrc())?;
        staging.describe(&Descriptor {
            standalone: Some(Standalone { deno_version: deno.version, jsr_url: jsr_url.into() }),
        })?;
        Ok(Self(platforms))
    }

    /// The entries for one platform's archive.
    pub(super) fn entries(&self, target: &Target) -> Vec<Entry> {
        self.0.get(&platform(target)).cloned().unwrap_or_default()
    }
}

/// The name of a target's platform, such as `linux_amd64`.
fn platform(target: &Target) -> String {
    format!("{}_{}", target.system, target.architecture)
}

/// The JSR registry that Deno uses.
fn jsr_url() -> Result<Url, BuildError> {
    const TASK: &str = "use JSR_URL in a standalone release";
    let given = std::env::var("JSR_URL").ok().filter(|url| !url.is_empty());
    let url = format!("{}/", given.as_deref().unwrap_or("https://jsr.io").trim_end_matches('/'));
    let url = Url::parse(&url).map_err(failed_to(TASK))?;
    if url.password().is_some() || !url.username().is_empty() {
        return Err(failed_to(TASK)(
            "the release would contain the credentials in the URL\nhint: move them to DENO_AUTH_TOKENS",
        ));
    }
    Ok(url)
}
