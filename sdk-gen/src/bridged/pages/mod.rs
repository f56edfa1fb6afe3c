//! Adds descriptions from a provider's Markdown documentation to its package schema.
//!
//! A page is prose for people, so [`parse`] only splits it into lists, and [`matching`] uses the provider's schema to
//! decide which object a list describes. [`apply`] runs after all types have their names, so pages never change an API.

mod apply;
mod escape;
mod matching;
mod parse;
mod variants;

use std::collections::BTreeMap;

use denobridge_core::schema::{SchemaCatalog, SchemaKind};

pub(super) use self::apply::add_descriptions;
use crate::native::ComponentKind;

const EXTENSIONS: [&str; 4] = [".html.markdown", ".html.md", ".markdown", ".md"];

/// The folder of each kind of page in the registry's layout, and in the older layout below `website/docs`.
const FOLDERS: [(ComponentKind, &str, &str); 5] = [
    (ComponentKind::Resource, "resources", "r"),
    (ComponentKind::DataSource, "data-sources", "d"),
    (ComponentKind::EphemeralResource, "ephemeral-resources", "ephemeral-resources"),
    (ComponentKind::ListResource, "list-resources", "list-resources"),
    (ComponentKind::Action, "actions", "actions"),
];

/// The pages that document a provider's components.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProviderDocs {
    /// The pages, keyed by component kind and file stem.
    pages: BTreeMap<(ComponentKind, String), PageFile>,
    registry_url: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct PageFile {
    path: String,
    /// The page's path in a registry, such as `resources/vpc`.
    registry_path: String,
    text: String,
}

impl ProviderDocs {
    /// Whether a `/`-separated path can be the page of a component.
    #[must_use]
    pub fn is_page(path: &str) -> bool {
        classify(path).is_some()
    }

    /// Selects the pages among `files`, which maps paths to their text. `registry_url` is the provider's documentation
    /// in a registry, such as `https://registry.terraform.io/providers/hashicorp/aws/6.46.0/docs`.
    #[must_use]
    pub fn new(files: BTreeMap<String, String>, registry_url: Option<String>) -> Self {
        // Prefer the shallowest file for each page. Deeper folders can hold translations or the docs of dependencies.
        let mut files = Vec::from_iter(files);
        files.sort_by_key(|(path, _)| path.matches('/').count());

        let mut pages = BTreeMap::new();
        for (path, text) in files {
            let Some((kind, folder, stem)) = classify(&path) else { continue };
            let key = (kind, stem.to_owned());
            let registry_path = format!("{folder}/{stem}");
            pages.entry(key).or_insert(PageFile { path, registry_path, text });
        }
        Self { pages, registry_url }
    }

    /// Whether there are no pages.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.pages.is_empty()
    }

    /// Whether any page documents a component of the provider.
    #[must_use]
    pub fn matches_any(&self, catalog: &SchemaCatalog) -> bool {
        let kinds = [
            (ComponentKind::Resource, SchemaKind::Resource),
            (ComponentKind::DataSource, SchemaKind::DataSource),
            (ComponentKind::EphemeralResource, SchemaKind::EphemeralResource),
            (ComponentKind::ListResource, SchemaKind::ListResource),
            (ComponentKind::Action, SchemaKind::Action),
        ];

        kinds
            .into_iter()
            .any(|(kind, schema_kind)| catalog.names(schema_kind).any(|name| self.find(kind, name).is_some()))
    }

    /// Finds the page of a component. The file name may omit the provider's prefix.
    fn find(&self, kind: ComponentKind, type_name: &str) -> Option<&PageFile> {
        let short_name = type_name.split_once('_').map_or(type_name, |(_, rest)| rest);
        [short_name, type_name].into_iter().find_map(|name| self.pages.get(&(kind, name.to_owned())))
    }

    /// Returns a sentence that refers the reader to the original page.
    fn attribution(&self, page: &PageFile) -> String {
        match &self.registry_url {
            Some(url) => format!("See the [Terraform documentation]({url}/{}) for examples.", page.registry_path),
            None => format!("See `{}` in the provider's documentation for examples.", page.path),
        }
    }
}

/// The kind of a page, its folder in a registry, and its file name without the extension.
fn classify(path: &str) -> Option<(ComponentKind, &'static str, &str)> {
    let mut segments = path.rsplit('/');
    let file = segments.next()?;
    let folder = segments.next()?;

    // Skip the pages of dependencies, and the CDK for Terraform pages, which spell fields for other languages.
    if segments.any(|segment| matches!(segment, "cdktf" | "vendor" | "node_modules")) {
        return None;
    }

    let stem = EXTENSIONS.iter().find_map(|extension| file.strip_suffix(extension))?;
    let (kind, current, _) = FOLDERS.iter().find(|(_, current, legacy)| folder == *current || folder == *legacy)?;
    Some((*kind, current, stem))
}
