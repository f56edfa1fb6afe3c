//! [Import maps](https://html.spec.whatwg.org/multipage/webappapis.html#import-maps) with absolute URLs, which can be
//! stored in any folder.

use std::collections::BTreeMap;

use reqwest::Url;
use serde::Serialize;
use serde_json::Value as Json;

/// Maps each specifier to its target. A target of `None` blocks the import.
type SpecifierMap = BTreeMap<String, Option<String>>;

/// An import map.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct ImportMap {
    imports: SpecifierMap,
    scopes: BTreeMap<String, SpecifierMap>,
}

impl ImportMap {
    /// Reads `imports` and `scopes` of the document at `base`.
    pub(super) fn parse(document: &Json, base: &Url) -> Self {
        let imports = parse_specifier_map(&document["imports"], base);

        let mut scopes = BTreeMap::new();
        for (scope, specifiers) in document["scopes"].as_object().into_iter().flatten() {
            if let Ok(url) = base.join(scope) {
                scopes.insert(url.into(), parse_specifier_map(specifiers, base));
            }
        }

        Self { imports, scopes }
    }

    /// Adds a prefix entry for each package, so that `"zod": "npm:zod"` also resolves `zod/mini`. Deno does this
    /// implicitly for `deno.json`, but not for a standalone import map.
    pub(super) fn with_package_subpaths(mut self) -> Self {
        for specifiers in self.specifier_maps_mut() {
            for (key, target) in specifiers.clone() {
                if let Some(target) = target
                    && let Some((scheme @ ("jsr" | "npm"), package)) = target.split_once(':')
                    && !key.ends_with('/')
                {
                    let prefix = format!("{scheme}:/{}/", package.trim_matches('/'));
                    specifiers.entry(format!("{key}/")).or_insert(Some(prefix));
                }
            }
        }
        self
    }

    /// Applies the imports of a workspace member to the modules in its folder.
    pub(super) fn add_workspace_member(&mut self, dir: Url, member: Self) {
        self.scopes.entry(dir.into()).or_default().extend(member.imports);
    }

    /// Replaces each target for which `replacement` returns `Some`.
    pub(super) fn replace_targets(&mut self, replacement: impl Fn(&str) -> Option<String>) {
        for target in self.specifier_maps_mut().flat_map(BTreeMap::values_mut).flatten() {
            if let Some(replacement) = replacement(target) {
                *target = replacement;
            }
        }
    }

    /// Maps a specifier that has no entry yet.
    pub(super) fn insert_default(&mut self, specifier: String, target: String) {
        self.imports.entry(specifier).or_insert(Some(target));
    }

    /// Maps a specifier for one module.
    pub(super) fn insert_scoped(&mut self, module: &Url, specifier: &str, target: String) {
        self.scopes.entry(module.to_string()).or_default().insert(specifier.to_owned(), Some(target));
    }

    /// Resolves an import of `module`. An unmapped bare specifier is returned unchanged.
    pub(super) fn resolve(&self, specifier: &str, module: &Url) -> String {
        let specifier = absolute_specifier(specifier, module);

        // Scopes take precedence over the top-level imports.
        let entry = matching_entries(&self.scopes, module.as_str())
            .map(|(specifiers, _)| specifiers)
            .chain([&self.imports])
            .find_map(|specifiers| matching_entries(specifiers, &specifier).next());

        match entry {
            Some((Some(target), subpath)) => format!("{target}{subpath}"),
            _ => specifier,
        }
    }

    /// Converts every scope, specifier and target, and removes the entries for which `convert` returns `None`.
    pub(super) fn filter_map_urls(self, convert: impl Fn(&str) -> Option<String>) -> Self {
        let mut scopes = BTreeMap::new();
        for (scope, specifiers) in self.scopes {
            if let Some(scope) = convert(&scope) {
                scopes.insert(scope, filter_map_specifiers(specifiers, &convert));
            }
        }

        let imports = filter_map_specifiers(self.imports, &convert);
        Self { imports, scopes }
    }

    fn specifier_maps_mut(&mut self) -> impl Iterator<Item = &mut SpecifierMap> {
        self.scopes.values_mut().chain([&mut self.imports])
    }
}

fn parse_specifier_map(object: &Json, base: &Url) -> SpecifierMap {
    let mut specifiers = SpecifierMap::new();
    for (specifier, target) in object.as_object().into_iter().flatten() {
        let target = target.as_str().map(|url| absolute_specifier(url, base));
        specifiers.insert(absolute_specifier(specifier, base), target);
    }
    specifiers
}

fn filter_map_specifiers(specifiers: SpecifierMap, convert: impl Fn(&str) -> Option<String>) -> SpecifierMap {
    specifiers
        .into_iter()
        .filter_map(|(specifier, target)| {
            let specifier = convert(&specifier)?;
            let target = match target {
                Some(target) => Some(convert(&target)?),
                None => None,
            };
            Some((specifier, target))
        })
        .collect()
}

/// Returns the entries whose key is `name` or a directory prefix of `name`, longest first. Each value is paired with
/// the part of `name` that follows the key.
fn matching_entries<'a, T>(entries: &'a BTreeMap<String, T>, name: &'a str) -> impl Iterator<Item = (&'a T, &'a str)> {
    entries.iter().rev().filter_map(move |(key, value)| {
        let rest = name.strip_prefix(key.as_str())?;
        (rest.is_empty() || key.ends_with('/')).then_some((value, rest))
    })
}

/// Returns the relative specifier for importing `target` from `base`, or `None` if their origins differ.
pub fn relative_url(base: &Url, target: &Url) -> Option<String> {
    let path = base.make_relative(target)?;
    if path.starts_with("../") {
        return Some(path);
    }

    Some(format!("./{}", path.trim_start_matches('/')))
}

/// Resolves a specifier that is a path against `base`.
pub(super) fn absolute_specifier(specifier: &str, base: &Url) -> String {
    let is_path = ["/", "./", "../"].iter().any(|prefix| specifier.starts_with(prefix));
    if is_path && let Ok(url) = base.join(specifier) {
        return url.into();
    }

    specifier.to_owned()
}
