//! `denobridge build --standalone`: adds Deno and all dependencies to a release.
//!
//! Each archive has its platform's optional npm dependencies, such as native code. For another platform, that needs a
//! `deno install` that supports `--os`.

mod dependencies;
mod runtime;

use std::collections::BTreeMap;
use std::path::Path;

use denobridge_archive::{Content, Entry, Target};
use denobridge_core::hinted::Hinted;
use denobridge_deno::release::{BUNDLED_CACHE_DIR, BUNDLED_DENO_PATH, BundledRuntime, LOCK_FILE, ReleaseDescriptor};
use denobridge_script_package::staging::{NPMRC, StagingDir};
use reqwest::Url;

use self::dependencies::DependencyCache;
pub(super) use self::dependencies::NpmPackage;
use self::runtime::LocalDeno;
use crate::entries::archive_entry;
use crate::error::{BuildError, failed_to};
use crate::licenses;

/// The archive entries that only a standalone release has, by platform.
pub(super) struct StandaloneBundle(BTreeMap<String, Vec<Entry>>);

impl StandaloneBundle {
    /// Collects the files for `targets`, and makes `staging` a standalone release for the local platform.
    pub(super) async fn create(
        staging: &StagingDir,
        targets: &[Target],
        deno_binaries: &[Target],
    ) -> Result<Self, BuildError> {
        for binary in deno_binaries {
            let platform = binary.platform_name();
            if !targets.iter().any(|target| target.platform_name() == platform) {
                let problem = Hinted::new("the release is not built for this platform")
                    .or_hint("add the platform with --platform")
                    .to_string();
                return Err(BuildError::Argument { option: "deno-binary", given: platform, problem });
            }
        }

        let jsr_url = jsr_url()?;
        let deno = LocalDeno::stage(staging).await?;
        let local_cache = DependencyCache::download(staging, None, &staging.root.join(BUNDLED_CACHE_DIR)).await?;
        let license_index =
            licenses::add_bundled_licenses(staging, &deno.version, &staging.read_lock()?, &jsr_url).await?;

        let text_entry = |name: &str, text: String| {
            let is_program = false;
            archive_entry(staging, Path::new(name), Content::Bytes(text.into_bytes()), is_program)
        };

        let mut platforms = BTreeMap::new();
        for target in targets {
            let platform = target.platform_name();
            let scratch = staging.temporary.path().join(&platform);
            let program = match deno_binaries.iter().find(|binary| binary.platform_name() == platform) {
                Some(binary) => binary.program.clone(),
                None => deno.executable_for(target, &scratch).await?,
            };

            // Reuse the local download, unless the target may need different native npm packages.
            let target_cache = if local_cache.may_depend_on_platform() && !deno.supports_target(target) {
                Some(DependencyCache::download(staging, Some(target), &scratch.join("cache")).await?)
            } else {
                None
            };
            let dependencies = target_cache.as_ref().unwrap_or(&local_cache);

            let extension = if target.system == "windows" { "exe" } else { "" };
            let deno_path = Path::new(BUNDLED_DENO_PATH).with_extension(extension);
            let is_program = true;
            let mut entries = vec![
                archive_entry(staging, &deno_path, Content::File(program), is_program),
                text_entry(NPMRC, dependencies.npmrc()),
                text_entry("licenses/THIRD-PARTY.txt", licenses::render_index(&license_index, &dependencies.packages)),
            ];
            entries.extend(dependencies.archive_entries(staging)?);
            platforms.insert(platform, entries);
        }

        // Now that the downloads are complete, remove the references to the build machine's registries.
        let mut lock = staging.read_lock()?;
        lock.remove_tarball_urls();
        staging.write(LOCK_FILE, lock.to_json())?;
        staging.write(NPMRC, local_cache.npmrc())?;

        let runtime = BundledRuntime { deno_version: deno.version, jsr_url: jsr_url.into() };
        staging.write_descriptor(&ReleaseDescriptor { standalone: Some(runtime) })?;
        Ok(Self(platforms))
    }

    /// Returns the entries for one platform's archive.
    pub(super) fn entries(&self, target: &Target) -> Vec<Entry> {
        self.0.get(&target.platform_name()).cloned().unwrap_or_default()
    }
}

/// Returns the JSR registry that Deno uses.
fn jsr_url() -> Result<Url, BuildError> {
    const TASK: &str = "use JSR_URL in a standalone release";

    let variable = std::env::var("JSR_URL").unwrap_or_default();
    let base = if variable.is_empty() { "https://jsr.io" } else { variable.trim_end_matches('/') };
    let url = Url::parse(&format!("{base}/")).map_err(failed_to(TASK))?;

    if url.password().is_some() || !url.username().is_empty() {
        return Err(failed_to(TASK)(
            Hinted::new("the release would contain the credentials in the URL")
                .or_hint("move them to DENO_AUTH_TOKENS")
                .to_string(),
        ));
    }
    Ok(url)
}
