//! Generates Markdown documentation from a provider schema, in the Terraform Registry layout.
//!
//! [`Documentation::generate`] turns a [`ProviderSchema`] and optional [`Sources`] (examples and custom pages) into
//! pages without doing IO. It also works for providers that do not use this framework. Call [`keep_current`] from a
//! test to keep the files up to date:
//!
//! ```no_run
//! # async fn example(provider: &dyn denobridge_core::Provider) -> Result<(), denobridge_framework::documentation::Error> {
//! use denobridge_framework::documentation;
//!
//! // Fails when docs/ is not what the schema says; run with UPDATE_DOCS=1 it writes docs/ instead.
//! documentation::keep_current(provider, "example", env!("CARGO_MANIFEST_DIR")).await
//! # }
//! ```
//!
//! Paths, front matter, headings, anchors and labels match HashiCorp's `tfplugindocs` (terraform-plugin-docs 0.25), so
//! existing links and tools keep working. Pages also show defaults, allowed values, replacement and deprecation
//! messages.

mod error;
mod escape;
mod function;
mod kind;
mod output_dir;
mod page;
mod plain_text;
mod schema;
mod sources;
#[cfg(test)]
mod tests;
mod types;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use denobridge_core::provider::GetProviderSchemaRequest;
use denobridge_core::schema::{FunctionSignature, ProviderSchema, Schema};
use denobridge_core::{Call, Provider};

pub use self::error::{Error, Problem};
#[doc(hidden)]
pub use self::escape::code_span;
pub use self::kind::PageKind;
pub use self::output_dir::{check, write};
pub use self::sources::Sources;

/// The registry requires pages to be smaller than this many bytes.
const MAX_PAGE_BYTES: usize = 500_000;

/// The registry's page limit.
const MAX_PAGES: usize = 2_000;

/// The environment variable that makes [`keep_current`] write files when it is non-empty.
pub const UPDATE_VARIABLE: &str = "UPDATE_DOCS";

/// One file of the documentation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Page {
    /// The slash-separated path relative to the provider's root, such as `docs/resources/thing.md`.
    pub path: String,
    /// The Markdown content.
    pub text: String,
}

/// The result of [`Documentation::generate`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GeneratedDocs {
    /// All pages, by path.
    pub pages: Vec<Page>,
    /// Problems with the sources or pages. The pages are still usable.
    pub problems: Vec<Problem>,
}

/// A documentation generator for one provider.
#[derive(Clone, Debug)]
pub struct Documentation {
    provider: String,
    schema: Arc<ProviderSchema>,
    sources: Sources,
    subcategories: BTreeMap<(PageKind, String), String>,
    with_deprecated: bool,
}

impl Documentation {
    /// Creates a generator. `provider` is the type name prefix, such as `example` for `example_thing`.
    #[must_use]
    pub fn new(provider: impl Into<String>, schema: Arc<ProviderSchema>) -> Self {
        Self {
            provider: provider.into(),
            schema,
            sources: Sources::default(),
            subcategories: BTreeMap::new(),
            with_deprecated: true,
        }
    }

    /// Sets the examples and custom pages.
    #[must_use]
    pub fn with_sources(mut self, sources: Sources) -> Self {
        self.sources = sources;
        self
    }

    /// Sets a component's subcategory in the registry's navigation.
    #[must_use]
    pub fn with_subcategory(mut self, kind: PageKind, component: &str, subcategory: &str) -> Self {
        self.subcategories.insert((kind, component.to_owned()), subcategory.to_owned());
        self
    }

    /// Omits deprecated components.
    #[must_use]
    pub fn without_deprecated(mut self) -> Self {
        self.with_deprecated = false;
        self
    }

    /// Generates one page for the provider and one for each component.
    #[must_use]
    pub fn generate(&self) -> GeneratedDocs {
        let mut generated = GeneratedDocs::default();
        let subjects = self.page_subjects();

        for subject in &subjects {
            generated.pages.push(page::render_page(self, subject, &mut generated.problems));
        }
        self.copy_custom_pages(&mut generated.pages);
        generated.pages.sort_by(|left, right| left.path.cmp(&right.path));

        generated.problems.extend(self.sources.orphaned_examples(&subjects));
        generated.problems.extend(error::check_registry_limits(&generated.pages));
        generated
    }

    fn page_subjects(&self) -> Vec<PageSubject<'_>> {
        let schema = &*self.schema;
        let mut subjects = vec![PageSubject {
            kind: PageKind::Provider,
            name: &self.provider,
            content: PageContent::Schema(&schema.provider),
        }];

        let kinds = [
            (PageKind::Resource, &schema.resources),
            (PageKind::DataSource, &schema.data_sources),
            (PageKind::EphemeralResource, &schema.ephemeral_resources),
            (PageKind::ListResource, &schema.list_resources),
            (PageKind::Action, &schema.actions),
            (PageKind::StateStore, &schema.state_stores),
        ];
        for (kind, components) in kinds {
            for (name, schema) in components {
                subjects.push(PageSubject { kind, name, content: PageContent::Schema(schema) });
            }
        }

        for (name, signature) in &schema.functions {
            subjects.push(PageSubject { kind: PageKind::Function, name, content: PageContent::Function(signature) });
        }

        if !self.with_deprecated {
            subjects.retain(|subject| subject.content.deprecation().is_none());
        }
        subjects
    }

    /// Copies `templates/**/*.md`. A custom page overrides a generated page with the same path.
    fn copy_custom_pages(&self, pages: &mut Vec<Page>) {
        for (path, text) in self.sources.custom_pages() {
            pages.retain(|page| page.path != path);
            pages.push(Page { path, text: text.to_owned() });
        }
    }
}

/// The subject of a page.
struct PageSubject<'s> {
    kind: PageKind,
    /// The full name of the component or provider.
    name: &'s str,
    content: PageContent<'s>,
}

enum PageContent<'s> {
    Schema(&'s Schema),
    Function(&'s FunctionSignature),
}

impl PageContent<'_> {
    fn deprecation(&self) -> Option<&str> {
        match self {
            Self::Schema(schema) => schema.block.deprecation.as_deref(),
            Self::Function(signature) => signature.deprecation.as_deref(),
        }
    }
}

/// Checks that `docs/` under `root` matches the provider schema, `examples/` and `templates/`. If [`UPDATE_VARIABLE`]
/// is set, regenerates the files instead.
///
/// # Errors
/// Fails if the schema is unavailable, file access fails, a source has a [`Problem`], or pages are out of date. The
/// error lists every outdated page.
pub async fn keep_current(provider: &dyn Provider, name: &str, root: impl AsRef<Path>) -> Result<(), Error> {
    let root = root.as_ref();
    let response = provider
        .get_provider_schema(&Call::new(), GetProviderSchemaRequest::default())
        .await
        .map_err(|error| Error::Schema { message: error.to_string() })?;
    if let Some(error) = response.diagnostics.errors().next() {
        return Err(Error::Schema { message: format!("{}: {}", error.summary, error.detail) });
    }

    let sources = Sources::read(root)?;
    let generated = Documentation::new(name, response.schema).with_sources(sources).generate();
    if !generated.problems.is_empty() {
        return Err(Error::Problems { problems: generated.problems });
    }

    let should_update = std::env::var_os(UPDATE_VARIABLE).is_some_and(|value| !value.is_empty());
    if should_update { write(root, &generated.pages) } else { check(root, &generated.pages) }
}
