//! Loads a package for a new SDK, and decides whether the SDK references or embeds its scripts.

use std::path::Path;

use crate::remote::PackagePin;
use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;
use denobridge_deno::imports::library_copy;
use denobridge_deno::install::{CACHE_VARIABLE, cache_folder};
use denobridge_deno::release::{CONFIG_FILE, create_private_dir};
use denobridge_hosts::pulumi_project::{ProjectFile, package_plugin, parse_version};
use denobridge_process::shell;
use denobridge_pulumi::SdkContext;
use denobridge_script_provider::package::location::{is_local, local};
use semver::Version;

use denobridge_package_support::git::GitSource;
use denobridge_package_support::paths::is_native_executable;

use super::{LOG_MODULE, PinnedPackage, ScriptPackages, location};
use crate::embedded::{EmbeddedScripts, UnpackError};
use crate::folder::{self, LoadOptions, LoadedPackage};
use crate::{Collector, CollectorOptions};

/// The files to check out. A repository's `.npmrc` is excluded, as it could send the user's registry tokens anywhere.
const CHECKOUT_PATTERNS: [&str; 2] = ["*", "!.npmrc"];

/// The minimum length for a Git reference to count as an abbreviated commit hash.
const MIN_COMMIT_PREFIX_LEN: usize = 7;

/// The first version that refuses earlier editions, and ignores a committed library.
const WITHOUT_EDITIONS: Version = Version::new(0, 10, 0);

/// A loaded package, with the information that its SDK needs to load it again.
pub(super) struct NewPackage {
    pub loaded: LoadedPackage,
    /// The location to store in the SDK.
    pub location: String,
    pub pin: Option<PackagePin>,
    pub embedded: Option<EmbeddedScripts>,
}

impl ScriptPackages {
    /// Loads the package at `specifier`. `embed` is the value of `--embed-scripts`, if the user passed it.
    pub(super) async fn load_new(
        &self,
        call: &Call,
        specifier: &str,
        options: &LoadOptions,
        embed: Option<bool>,
    ) -> Result<NewPackage, Hinted> {
        if GitSource::is_git(specifier) {
            return load_repository(call, specifier, options).await;
        }

        if is_local(specifier) && local(specifier, &self.environment).is_ok_and(|path| is_native_executable(&path)) {
            let message = format!("{specifier} is an executable, but its name does not start with terraform-provider-");
            return Err(Hinted::new(message).or_hint("rename or link the provider to terraform-provider-NAME"));
        }

        // By default, embed local scripts if the SDK runs in other projects, where the path would point elsewhere.
        let should_embed = is_local(specifier) && embed.unwrap_or_else(|| self.is_for_other_projects(specifier));

        // `pulumi install` embeds the scripts again, also for the user of a component, who cannot edit them.
        let is_stored = should_embed && self.was_added_before_upgrade(specifier);
        if is_stored && let Some(copy) = library_copy::nearest(&local(specifier, &self.environment)?) {
            library_copy::mark_stored(&copy).map_err(|error| error.to_string())?;
        }
        if let Some(warning) = self.library_edit_warning(specifier) {
            call.log(LogLevel::Warn, LOG_MODULE, &warning);
        }

        let options = LoadOptions { is_stored, ..options.clone() };
        let PinnedPackage { opened: loaded, pin, .. } =
            self.load_package(call, specifier, &options, None).await.map_err(|error| error.to_string())?;
        let location = location::stored_location(specifier, &self.environment);
        if let Some(warning) = location::portability_warning(specifier, &location) {
            call.log(LogLevel::Warn, LOG_MODULE, &warning);
        }

        if !should_embed {
            return Ok(NewPackage { loaded, location, pin, embedded: None });
        }

        let path = local(specifier, &self.environment)?;
        let package = embed_package(call, &loaded, &path, None, location).await?;

        let message = format!("the SDK contains a copy of the scripts in {specifier}");
        let notice = Hinted::new(message).or_hint("regenerate the SDK after you edit them");
        call.log(LogLevel::Info, LOG_MODULE, &notice.to_string());
        Ok(package)
    }

    /// Returns `true` if the package at `specifier` is for a version of denobridge that needed no upgrade step.
    fn was_added_before_upgrade(&self, specifier: &str) -> bool {
        let is_earlier = |version: &str| parse_version(version).is_some_and(|version| version < WITHOUT_EDITIONS);
        if is_earlier(&self.plugin.version) {
            return true;
        }

        // A plugin on PATH serves every version. `package add` is about to replace the entry, and so its version.
        let project = ProjectFile::find(&self.environment.resolve(""));
        let listed = project.as_ref().and_then(|project| package_plugin(project.package_with_parameter(specifier)?));
        listed.is_some_and(|(_, version)| version.is_none_or(is_earlier)) && !SdkContext::from_process().adds_package()
    }

    /// Returns `true` if the SDK belongs to a component or a library. Such an SDK runs in other projects, where a
    /// relative path would point to different scripts.
    fn is_for_other_projects(&self, specifier: &str) -> bool {
        match ProjectFile::find(&self.environment.resolve("")) {
            Some(project) => project.is_plugin(),
            None => !location::is_machine_specific(specifier),
        }
    }
}

/// Loads a package from a Git repository.
///
/// The SDK embeds the scripts, so a deployment needs no access to the repository.
async fn load_repository(call: &Call, specifier: &str, options: &LoadOptions) -> Result<NewPackage, Hinted> {
    let source = GitSource::parse(specifier)?;
    let name = folder::name_of(source.repository_name());

    let temporary = create_private_dir().map_err(|error| error.to_string())?;
    let checkout = temporary.path().join(if name.is_empty() { "package" } else { &name });
    // Deno searches parent folders for a configuration. An empty one stops it before the shared temporary folder.
    std::fs::write(temporary.path().join(CONFIG_FILE), "{}").map_err(|error| error.to_string())?;
    library_copy::mark_stored(temporary.path()).map_err(|error| error.to_string())?;
    std::fs::create_dir(&checkout).map_err(|error| error.to_string())?;

    let commit = source
        .check_out(&checkout, &CHECKOUT_PATTERNS)
        .await
        .map_err(|error| Hinted::from(error).context(format!("failed to fetch {}", source.url)))?;
    let location = stored_location(&source, &commit);

    let path = checkout.join(&source.folder);
    if !path.exists() {
        return Err(Hinted::new(format!("{} has no file or folder {} at commit {commit}", source.url, source.folder)));
    }

    // The checkout is temporary, so do not cache its schemas.
    let collector_options = CollectorOptions::from_environment().map_err(|error| error.to_string())?;
    let collector = Collector::new(CollectorOptions { cache: None, ..collector_options });
    let options = LoadOptions { is_stored: true, ..options.clone() };
    let loaded = folder::open(call, &path, &options, &collector).await.map_err(|error| error.to_string())?;

    // Only a commit hash pins the scripts, because branches and tags can move.
    let is_pinned = source
        .reference
        .as_ref()
        .is_some_and(|reference| commit.starts_with(reference) && reference.len() >= MIN_COMMIT_PREFIX_LEN);
    if !is_pinned {
        let message = format!(
            "the SDK has the scripts of commit {commit}, but `pulumi install` will take whichever commit the URL \
             names then"
        );
        let hint = format!("to pin the commit in every checkout, add the package as {}", shell::quote(&location));
        let warning = Hinted::new(message).or_hint(hint);
        call.log(LogLevel::Warn, LOG_MODULE, &warning.to_string());
    }

    embed_package(call, &loaded, &path, Some(&checkout), location).await
}

/// Returns the location of `commit`, without credentials.
///
/// The user name of an SSH URL is kept, because it is not a secret and the server needs it.
fn stored_location(source: &GitSource, commit: &str) -> String {
    let user_info = source.url.strip_prefix("ssh://").and_then(|rest| rest.rsplit_once('@'));
    let is_ssh_user = user_info.is_some_and(|(user, _)| !user.contains(':'));

    let url = if is_ssh_user { source.url.clone() } else { redact_urls(&source.url) };
    GitSource { url, ..source.clone() }.pinned_location(commit)
}

/// Packs a package for embedding, then unpacks it so that the result matches the copy that the SDK will run.
async fn embed_package(
    call: &Call,
    loaded: &LoadedPackage,
    path: &Path,
    boundary: Option<&Path>,
    location: String,
) -> Result<NewPackage, Hinted> {
    let options = CollectorOptions::from_environment().map_err(|error| error.to_string())?;
    let scripts =
        EmbeddedScripts::pack(call, loaded, path, boundary, options).await.map_err(|error| error.to_string())?;

    let mut loaded = unpack(&scripts, &loaded.package.name)?;
    loaded.package.version = scripts.distinguish_version(&loaded.package.version);
    Ok(NewPackage { loaded, location, pin: None, embedded: Some(scripts) })
}

/// Unpacks an SDK's embedded scripts into the cache and loads them.
pub(super) fn unpack(scripts: &EmbeddedScripts, name: &str) -> Result<LoadedPackage, Hinted> {
    let hint = format!("set {CACHE_VARIABLE} to a writable directory");
    let cache = cache_folder().ok_or_else(|| Hinted::new("failed to determine the cache folder").or_hint(&hint))?;

    scripts.unpack(name, &cache).map_err(|error| match error {
        UnpackError::Cache(error) => {
            let message =
                format!("failed to unpack the scripts of the package {name} into {}: {error}", cache.display());
            Hinted::new(message).or_hint(hint)
        }
        UnpackError::Archive(error) => {
            let message = format!("invalid scripts in the SDK of the package {name}: {error}");
            Hinted::new(message).or_hint("regenerate the SDK")
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stores_commit_without_credentials() {
        for (given, expected) in [
            ("https://user:token@host/a.git//b?ref=main", "git::https://host/a.git//b?ref=1234567"),
            ("https://token@host/a.git", "git::https://host/a.git?ref=1234567"),
            ("git::ssh://git@host/a", "git::ssh://git@host/a?ref=1234567"),
            ("git::ssh://git:password@host/a", "git::ssh://host/a?ref=1234567"),
            ("git::git@host:a.git", "git::git@host:a.git?ref=1234567"),
        ] {
            assert_eq!(stored_location(&GitSource::parse(given).unwrap(), "1234567"), expected);
        }
    }
}
