//! Loads a provider's Markdown documentation from a folder, an archive or a Git repository.
//!
//! Only SDK generation needs the documentation, so an SDK does not store its source.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use denobridge_core::Call;
use denobridge_core::call::LogLevel;
use denobridge_core::hinted::{Hint, Hinted};
use denobridge_core::provider::Provider as _;
use denobridge_core::url::redact_urls;
use denobridge_deno::install::cache_folder;
use denobridge_http::{Downloader, Limits, OriginTokens};
use denobridge_package_support::git::GitSource;
use denobridge_process::files::write_if_changed;
use denobridge_registry::Environment;
use denobridge_script_provider::package::location::{is_local, local};
use denobridge_sdk_gen::ProviderDocs;
use denobridge_terraform::ExternalProvider;
use flate2::read::GzDecoder;
use reqwest::Url;
use sha2::{Digest as _, Sha256};
use thiserror::Error;

use super::resolve::ResolvedProvider;
use crate::cache::DOCS_DIR;

/// The address prefixes of the public registries, whose providers keep their source on GitHub.
const PUBLIC_REGISTRIES: [&str; 2] = ["registry.terraform.io/", "registry.opentofu.org/"];

/// The Go module file, which identifies the provider's repository and therefore its registry namespace.
const GO_MODULE_FILE: &str = "go.mod";

const CHECKOUT_PATTERNS: [&str; 4] = ["*.md", "*.markdown", GO_MODULE_FILE, "!**/cdktf/**"];
const MAX_PAGE_BYTES: u64 = 4 << 20;

/// The maximum folder depth to search for pages, which is enough for `provider-1.0/website/docs/r`.
const MAX_FOLDER_DEPTH: usize = 4;

const DOWNLOAD_LIMITS: Limits = Limits {
    max_bytes: Some(1 << 30),
    size_setting: None,
    timeout: Some(Duration::from_secs(60)),
    timeout_setting: None,
    retries: 3,
    retry_timeouts: false,
    first_delay: Duration::from_millis(250),
};

/// The text of files, by their `/`-separated path.
type Files = BTreeMap<String, String>;

/// A request for documentation in an SDK.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DocsRequest {
    pub source: DocsSource,
    /// Whether failing to load the documentation is an error rather than a warning.
    ///
    /// This is `false` for the Go bridge's options, so that projects that use them keep working without a network.
    pub is_required: bool,
}

/// Where to read the documentation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum DocsSource {
    /// The provider's repository, at the tag of its version.
    Repository,
    /// A path or a URL.
    Location(String),
}

#[derive(Debug, Error)]
pub(super) enum DocsError {
    #[error("the repository of {0} is unknown, because the provider is not in a public registry")]
    UnknownRepository(String),
    #[error("failed to read the documentation in {location}: {reason}")]
    Unreadable { location: String, reason: String },
    #[error("{0} contains no provider documentation")]
    NoPages(String),
}

impl Hint for DocsError {
    fn hint(&self) -> Option<String> {
        let hint = match self {
            Self::UnknownRepository(_) => "pass a folder, an archive or a Git URL to --docs",
            Self::NoPages(_) => "pass a source that contains docs/resources or website/docs/r",
            Self::Unreadable { .. } => return None,
        };
        Some(hint.to_owned())
    }
}

/// Reads the pages that document `provider`.
pub(super) async fn load(
    source: &DocsSource,
    provider: &ResolvedProvider,
    environment: &Environment,
) -> Result<ProviderDocs, DocsError> {
    let namespace = public_namespace(provider);
    let location = match (source, namespace) {
        (DocsSource::Location(location), _) => location.clone(),
        // By convention, a public provider has a GitHub repository of this name, with a tag for each version.
        (DocsSource::Repository, Some(namespace)) => {
            format!(
                "git::https://github.com/{namespace}/terraform-provider-{}?ref=v{}",
                provider.name, provider.version
            )
        }
        (DocsSource::Repository, None) => return Err(DocsError::UnknownRepository(provider.title.clone())),
    };

    let files = read_location(&location, environment).await.map_err(|error| DocsError::Unreadable {
        location: redact_urls(&location),
        reason: redact_urls(&error.to_string()),
    })?;

    // Find the provider's page in the Terraform Registry. If its address has no public namespace, infer one from
    // `go.mod`.
    let registry_path = match namespace {
        Some(namespace) => Some(format!("{namespace}/{}/{}", provider.name, provider.version)),
        None => {
            module_namespace(&files, &provider.name).map(|namespace| format!("{namespace}/{}/latest", provider.name))
        }
    };
    let registry_url = registry_path.map(|path| format!("https://registry.terraform.io/providers/{path}/docs"));

    let docs = ProviderDocs::new(files, registry_url);
    if docs.is_empty() { Err(DocsError::NoPages(redact_urls(&location))) } else { Ok(docs) }
}

/// Warns if no page matches a component of `provider`. Schema errors are reported during package generation.
pub(super) async fn warn_if_unrelated(call: &Call, plugin: &str, provider: &ExternalProvider, docs: &ProviderDocs) {
    let Ok(catalog) = provider.schema_catalog(call).await else { return };

    if !docs.matches_any(&catalog) {
        let problem = "no page of the documentation matches a component of this provider";
        let hint = "check that the documentation belongs to this provider";
        let message = Hinted::new(problem).or_hint(hint);
        call.log(LogLevel::Warn, plugin, &message.to_string());
    }
}

fn public_namespace(provider: &ResolvedProvider) -> Option<&str> {
    let address = provider.address();
    let is_public = PUBLIC_REGISTRIES.iter().any(|registry| address.starts_with(registry));
    if is_public { provider.namespace.as_deref() } else { None }
}

/// Returns the GitHub owner in the Go module path of the provider `name`.
fn module_namespace<'f>(files: &'f Files, name: &str) -> Option<&'f str> {
    files.iter().filter(|(path, _)| is_go_module(path)).flat_map(|(_, text)| text.lines()).find_map(|line| {
        let mut segments = line.trim().strip_prefix("module github.com/")?.split('/');
        let owner = segments.next()?;
        let provider = segments.next()?.strip_prefix("terraform-provider-")?;
        (provider == name).then_some(owner)
    })
}

async fn read_location(location: &str, environment: &Environment) -> io::Result<Files> {
    if GitSource::is_git(location) {
        let source = GitSource::parse(location).map_err(Hinted::from).map_err(io::Error::other)?;
        // Without an explicit ref, the source follows the default branch, so it is not cached.
        let cache_key = if source.reference.is_some() { Some(location) } else { None };
        return with_cache(cache_key, read_repository(&source)).await;
    }
    if !is_local(location) {
        return with_cache(Some(location), download_archive(location)).await;
    }

    let path = local(location, environment).map_err(io::Error::other)?;
    if path.is_dir() { read_folder(&path) } else { read_archive(&path) }
}

/// Returns the cached files for `key`, or downloads and stores them.
async fn with_cache(key: Option<&str>, download: impl Future<Output = io::Result<Files>>) -> io::Result<Files> {
    let entry = key.and_then(cache_entry);
    if let Some(entry) = &entry
        && let Ok(contents) = std::fs::read(entry)
        && let Ok(files) = serde_json::from_slice(&contents)
    {
        return Ok(files);
    }

    let files = download.await?;
    if let Some(entry) = entry
        && files.keys().any(|path| ProviderDocs::is_page(path))
    {
        // Ignore write errors, for example from a read-only cache. The files are simply downloaded again next time.
        let _ = write_if_changed(&entry, &serde_json::to_vec(&files)?);
    }
    Ok(files)
}

fn cache_entry(key: &str) -> Option<PathBuf> {
    let dir = cache_folder()?.join(DOCS_DIR);
    let digest = hex::encode(Sha256::digest(key));
    Some(dir.join(format!("{digest}.json")))
}

async fn read_repository(source: &GitSource) -> io::Result<Files> {
    let dir = tempfile::tempdir()?;
    source.check_out(dir.path(), &CHECKOUT_PATTERNS).await.map_err(Hinted::from).map_err(io::Error::other)?;

    read_folder(&dir.path().join(&source.folder))
}

async fn download_archive(url: &str) -> io::Result<Files> {
    let url = Url::parse(url).map_err(io::Error::other)?;
    let dir = tempfile::tempdir()?;
    let archive = dir.path().join("archive");

    let downloader = Downloader::system().map_err(io::Error::other)?;
    downloader
        .save(&url, &OriginTokens::default(), DOWNLOAD_LIMITS, &archive)
        .await
        .map_err(|error| io::Error::other(error.failure.to_string()))?;

    read_archive(&archive)
}

/// Reads the documentation files in a folder.
///
/// Symlinks are skipped, because a repository could use one to leak an unrelated local file into an SDK.
fn read_folder(root: &Path) -> io::Result<Files> {
    let mut files = Files::new();
    let mut pending = vec![String::new()];

    while let Some(folder) = pending.pop() {
        for entry in std::fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = format!("{folder}{name}");

            let kind = entry.file_type()?;
            if kind.is_dir() && !name.starts_with('.') && folder.matches('/').count() < MAX_FOLDER_DEPTH {
                pending.push(format!("{path}/"));
            } else if kind.is_file() && is_wanted(&path) {
                files.insert(path, read_text(File::open(entry.path())?)?);
            }
        }
    }
    Ok(files)
}

fn read_archive(path: &Path) -> io::Result<Files> {
    const ZIP_MAGIC: &[u8] = b"PK";
    const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];

    let mut file = File::open(path)?;
    let mut magic = [0; 2];
    let length = file.read(&mut magic)?;
    file.rewind()?;

    match &magic[..length] {
        ZIP_MAGIC => read_zip(file),
        GZIP_MAGIC => read_tar(GzDecoder::new(file)),
        _ => Err(io::Error::other("expected a folder, or a .zip or .tar.gz archive")),
    }
}

fn read_zip(file: File) -> io::Result<Files> {
    let mut archive = zip::ZipArchive::new(io::BufReader::new(file))?;
    let mut files = Files::new();

    for index in 0..archive.len() {
        let entry = archive.by_index(index)?;
        let path = entry.name()?.into_owned();
        if entry.is_file() && is_wanted(&path) {
            files.insert(path, read_text(entry)?);
        }
    }
    Ok(files)
}

fn read_tar(reader: impl Read) -> io::Result<Files> {
    let mut files = Files::new();

    for entry in tar::Archive::new(reader).entries()? {
        let entry = entry?;
        let path = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        if entry.header().entry_type().is_file() && is_wanted(&path) {
            files.insert(path, read_text(entry)?);
        }
    }
    Ok(files)
}

fn is_wanted(path: &str) -> bool {
    ProviderDocs::is_page(path) || is_go_module(path)
}

/// Returns `true` if the path is the module file of a repository. An archive can have one folder around the repository.
fn is_go_module(path: &str) -> bool {
    path.split_once('/').map_or(path, |(_, rest)| rest) == GO_MODULE_FILE
}

fn read_text(reader: impl Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    reader.take(MAX_PAGE_BYTES).read_to_end(&mut bytes)?;

    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
