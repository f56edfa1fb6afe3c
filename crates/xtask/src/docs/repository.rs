//! Builds URLs for repository files that the site does not contain.

use std::env;

/// The repository that the site is built from.
pub(super) struct Repository {
    pub(super) url: String,
    revision: String,
}

impl Repository {
    /// Reads the variables that GitHub Actions sets. Elsewhere, the repository's URL is unknown.
    pub(super) fn from_env() -> Option<Self> {
        let server = env::var("GITHUB_SERVER_URL").ok()?;
        let name = env::var("GITHUB_REPOSITORY").ok()?;
        let revision = env::var("GITHUB_SHA").unwrap_or_else(|_| "HEAD".to_owned());

        Some(Self { url: format!("{server}/{name}"), revision })
    }

    /// The URL of a file or folder. GitHub redirects a folder's `blob` URL to its listing.
    pub(super) fn file_url(&self, path: &str) -> String {
        format!("{}/blob/{}/{path}", self.url, self.revision)
    }

    #[cfg(test)]
    pub(super) fn example() -> Self {
        Self { url: "https://example.com/owner/name".to_owned(), revision: "abc".to_owned() }
    }
}
