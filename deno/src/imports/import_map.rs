//! [Import maps](https://html.spec.whatwg.org/multipage/webappapis.html#import-maps) with absolute URLs, which can be
//! stored in any folder.

use std::collections::BTreeMap;

use reqwest::Url;
use serde::Serialize;
use serde_json::Value as Json;

/// Targets by specifier. `None` blocks the import.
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
        let specifiers = |object: &Json| -> SpecifierMap {
            let entries = object.as_object().into_iter().flatten();
            entries
                .map(|(key, target)| {
                    (absolute_specifier(key, base), target.as_str().map(|url| absolute_specifier(url, base)))
                })
                .collect()
        };
        let scopes = document["scopes"].as_object().into_iter().flatten();
        let scopes = scopes.filter_map(|(scope, object)| Some((base.join(scope).ok()?.into(), specifiers(object))));
        Self { imports: specifiers(&document["imports"]), scopes: scopes.collect() }
    }

    /// Makes `"zod": "npm:zod"` cover `zod/mini`, as Deno does in `deno.json` but not in a standalone map.
    pub(super) fn with_package_subpaths(mut self) -> Self {
        for specifiers in self.specifier_maps_mut() {
            for (key, target) in specifiers.clone() {
                if let Some((scheme @ ("jsr" | "npm"), package)) = target.as_deref().and_then(|url| url.split_once(':'))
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

    /// Replaces each target for which `replacement` returns another.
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
        let tables = matching_entries(&self.scopes, module.as_str()).map(|(table, _)| table).chain([&self.imports]);
        let entry = tables.flat_map(|table| matching_entries(table, &specifier)).next();
        let mapped = entry.and_then(|(target, rest)| Some(format!("{}{rest}", target.as_ref()?)));
        mapped.unwrap_or(specifier)
    }

    /// Converts every scope, specifier and target, and removes the entries for which `convert` returns `None`.
    pub(super) fn filter_map_urls(self, convert: impl Fn(&str) -> Option<String>) -> Self {
        let entry = |(key, target): (String, Option<String>)| match target {
            Some(target) => Some((convert(&key)?, Some(convert(&target)?))),
            None => Some((convert(&key)?, None)),
        };
        let table = |table: SpecifierMap| table.into_iter().filter_map(entry).collect::<SpecifierMap>();
        let scopes = self.scopes.into_iter().filter_map(|(scope, entries)| Some((convert(&scope)?, table(entries))));
        Self { scopes: scopes.collect(), imports: table(self.imports) }
    }

    fn specifier_maps_mut(&mut self) -> impl Iterator<Item = &mut SpecifierMap> {
        self.scopes.values_mut().chain([&mut self.imports])
    }
}

/// The entries whose key is `name` or a folder of it, longest first, each with the rest of `name`.
fn matching_entries<'a, T>(entries: &'a BTreeMap<String, T>, name: &'a str) -> impl Iterator<Item = (&'a T, &'a str)> {
    entries.iter().rev().filter_map(move |(key, value)| {
        let rest = name.strip_prefix(key.as_str())?;
        (rest.is_empty() || key.ends_with('/')).then_some((value, rest))
    })
}

/// The specifier with which the file at `base` refers to `target`; `None` if they have different origins.
pub fn relative_url(base: &Url, target: &Url) -> Option<String> {
    let path = base.make_relative(target)?;
    Some(if path.starts_with("../") { path } else { format!("./{}", path.trim_start_matches('/')) })
}

/// Resolves a specifier that is a path against `base`.
pub(super) fn absolute_specifier(specifier: &str, base: &Url) -> String {
    let is_path = ["/", "./", "../"].iter().any(|prefix| specifier.starts_with(prefix));
    base.join(specifier).ok().filter(|_| is_path).map_or_else(|| specifier.to_owned(), String::from)
}
