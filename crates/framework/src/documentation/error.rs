//! Documentation errors.

use std::path::Path;

use denobridge_core::hinted::HintLine;
use thiserror::Error;

use super::{MAX_PAGE_BYTES, MAX_PAGES, Page};

/// A problem with the documentation sources or the generated pages.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum Problem {
    /// An example of a component that the provider does not have.
    #[error("example {path} does not match any component of the provider; rename or remove it")]
    ExampleOfNothing {
        /// The example's path.
        path: String,
    },
    /// An example without text.
    #[error("example {path} is empty; add content or remove the file")]
    EmptyExample {
        /// The example's path.
        path: String,
    },
    /// An example of importing by identity, for a resource that has none.
    #[error("example {path} imports by identity, but {resource} has no identity schema; add one or remove the file")]
    NoIdentity {
        /// The example's path.
        path: String,
        /// The resource's name.
        resource: String,
    },
    /// A page exceeds the registry's size limit.
    #[error("{path} is {size} bytes; Terraform Registry pages must be smaller than {MAX_PAGE_BYTES} bytes")]
    PageTooLarge {
        /// The page's path.
        path: String,
        /// The page's size in bytes.
        size: usize,
    },
    /// The page count exceeds the registry's limit.
    #[error("the documentation has {count} pages, which exceeds the Terraform Registry limit of {MAX_PAGES}")]
    TooManyPages {
        /// The number of pages.
        count: usize,
    },
}

/// Checks the pages against the registry's limits.
pub(super) fn check_registry_limits(pages: &[Page]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for page in pages {
        if page.text.len() >= MAX_PAGE_BYTES {
            problems.push(Problem::PageTooLarge { path: page.path.clone(), size: page.text.len() });
        }
    }

    if pages.len() > MAX_PAGES {
        problems.push(Problem::TooManyPages { count: pages.len() });
    }
    problems
}

/// An error from writing or checking documentation.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum Error {
    /// The provider did not return a schema.
    #[error("failed to get the provider schema: {message}")]
    Schema {
        /// The provider's error message.
        message: String,
    },
    /// A file or folder cannot be read or written.
    #[error("{path}: {message}")]
    File {
        /// The path.
        path: String,
        /// The operating system's error message.
        message: String,
    },
    /// The sources or pages are invalid.
    #[error("invalid documentation:{}", bullet_list(.problems))]
    Problems {
        /// All problems found.
        problems: Vec<Problem>,
    },
    /// The files on disk are out of date.
    #[error(
        "the documentation is out of date:{}\n{hint}",
        bullet_list(.differences),
        hint = HintLine(format_args!("rerun with {}=1 to regenerate it", super::UPDATE_VARIABLE))
    )]
    NotCurrent {
        /// One message for each outdated page, such as `docs/resources/thing.md: missing`.
        differences: Vec<String>,
    },
}

impl Error {
    pub(super) fn from_io(path: &Path, error: &std::io::Error) -> Self {
        Self::File { path: path.display().to_string(), message: error.to_string() }
    }
}

fn bullet_list<T: ToString>(items: &[T]) -> String {
    items.iter().map(|item| format!("\n  - {}", item.to_string())).collect()
}
