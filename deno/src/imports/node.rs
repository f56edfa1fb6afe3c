//! Packages installed in the `node_modules` of a Node.js project.

use reqwest::Url;
use semver::{Version, VersionReq};
use serde::Deserialize;

/// The `package.json` of an installed package.
#[derive(Deserialize)]
struct InstalledPackage {
    name: String,
    version: String,
}

/// Whether `module` finds an installed package for `NAME[@VERSION][/SUBPATH]`.
pub(super) fn is_satisfied(module: &Url, specifier: &str) -> bool {
    let (name, range, _) = split_specifier(specifier);
    // Without an operator, npm means `=` and the semver crate means `^`.
    let operator = if range.starts_with(|first: char| first.is_ascii_digit()) { "=" } else { "" };
    let range = VersionReq::parse(&format!("{operator}{range}"));
    find_installed(module, name).is_some_and(|package| match (range, Version::parse(&package.version)) {
        (Ok(range), Ok(version)) => range.matches(&version),
        // No range, or a tag such as `latest`.
        _ => true,
    })
}

/// Converts `NAME[@VERSION][/SUBPATH]` to the `npm:` specifier of the version that `module` finds installed.
pub(super) fn pinned_specifier(module: &Url, specifier: &str) -> Option<String> {
    let (name, _, subpath) = split_specifier(specifier);
    find_installed(module, name).map(|package| format!("npm:{}@{}{subpath}", package.name, package.version))
}

fn find_installed(module: &Url, name: &str) -> Option<InstalledPackage> {
    module.to_file_path().ok()?.ancestors().skip(1).find_map(|folder| {
        let manifest = std::fs::read(folder.join("node_modules").join(name).join("package.json")).ok()?;
        serde_json::from_slice(&manifest).ok()
    })
}

/// The package name, the version range and the subpath. The last two may be empty.
fn split_specifier(specifier: &str) -> (&str, &str, &str) {
    let slash = specifier.match_indices('/').nth(usize::from(specifier.starts_with('@')));
    let (package, subpath) = specifier.split_at(slash.map_or(specifier.len(), |(start, _)| start));
    let (name, range) = package.rsplit_once('@').filter(|(name, _)| !name.is_empty()).unwrap_or((package, ""));
    (name, range, subpath)
}
