//! Serves published providers through both the registry and the network mirror protocols.
//!
//! ```text
//! /.well-known/terraform.json
//! /v1/providers/NAMESPACE/TYPE/versions, …/VERSION/download/SYSTEM/ARCHITECTURE
//! /mirror/HOST/NAMESPACE/TYPE/index.json, …/VERSION.json
//! /files/…
//! ```

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::authority::CertificateAuthority;
use crate::keys::SigningKey;
use crate::package::Package;
use crate::server::{Request, Response, Server};

/// A registry that runs until dropped.
pub struct Registry {
    /// The server, for injecting faults and inspecting requests.
    pub server: Server,
    published: Arc<Mutex<BTreeMap<String, PublishedVersion>>>,
    files: Arc<Mutex<BTreeMap<String, Vec<u8>>>>,
}

/// A version that was published.
struct PublishedVersion {
    package: Package,
    keys: Vec<String>,
    /// The checksum of each platform's archive.
    checksums: BTreeMap<String, String>,
}

impl Registry {
    /// Starts with nothing published.
    pub async fn start(authority: &CertificateAuthority) -> Self {
        let published = Arc::<Mutex<BTreeMap<String, PublishedVersion>>>::default();
        let files = Arc::<Mutex<BTreeMap<String, Vec<u8>>>>::default();
        let own = (Arc::clone(&published), Arc::clone(&files));
        let server = Server::start(authority, move |request| {
            let published = own.0.lock();
            let files = own.1.lock();
            handle_request(request, &published, &files)
        });
        Self { server: server.await, published, files }
    }

    /// `localhost:PORT`.
    #[must_use]
    pub fn host(&self) -> String {
        self.server.host()
    }

    /// The network mirror URL.
    #[must_use]
    pub fn mirror_url(&self) -> String {
        format!("{}/mirror/", self.server.url())
    }

    /// Publishes a version with all keys listed, signed by the first. Without keys it is unsigned.
    pub fn publish(&self, package: &Package, keys: &[&SigningKey]) {
        self.publish_signed(package, keys.first().copied(), keys);
    }

    /// Publishes a version that is signed with one key but lists others.
    pub fn publish_signed(&self, package: &Package, signer: Option<&SigningKey>, announced: &[&SigningKey]) {
        self.publish_packages(std::slice::from_ref(package), signer, announced);
    }

    /// Publishes one version from packages for different platforms.
    pub fn publish_all(&self, packages: &[Package], key: &SigningKey) {
        self.publish_packages(packages, Some(key), &[key]);
    }

    fn publish_packages(&self, packages: &[Package], signer: Option<&SigningKey>, announced: &[&SigningKey]) {
        let (mut list, mut checksums) = (String::new(), BTreeMap::new());
        let mut files = self.files.lock();
        for package in packages {
            let archive = package.build_archive();
            let checksum = sha256(&archive);
            for platform in &package.platforms {
                let name = package.archive_name(platform);
                let _ = writeln!(list, "{checksum}  {name}");
                files.insert(name, archive.clone());
                checksums.insert(platform.clone(), checksum.clone());
            }
        }
        let Some(package) = packages.first() else { return };
        let name = checksums_file_name(package);
        if let Some(signer) = signer {
            files.insert(format!("{name}.sig"), signer.sign(list.as_bytes()));
        }
        files.insert(name, list.into_bytes());
        let keys = announced.iter().map(|key| key.armored_public_key()).collect();
        let version = PublishedVersion { package: package.clone(), keys, checksums };
        let key = format!("{}/{}/{}", package.namespace, package.provider_type, package.version);
        self.published.lock().insert(key, version);
    }

    /// Replaces a file without updating its metadata.
    pub fn replace_file(&self, name: &str, content: &[u8]) {
        self.files.lock().insert(name.to_owned(), content.to_vec());
    }

    /// The number of archive requests.
    #[must_use]
    pub fn download_count(&self) -> usize {
        self.server.requests().iter().filter(|request| request.path.ends_with(".zip")).count()
    }
}

fn checksums_file_name(package: &Package) -> String {
    format!("terraform-provider-{}_{}_SHA256SUMS", package.provider_type, package.version)
}

pub(crate) fn sha256(bytes: &[u8]) -> String {
    hex::encode(Sha256::digest(bytes))
}

fn handle_request(
    request: &Request,
    published: &BTreeMap<String, PublishedVersion>,
    files: &BTreeMap<String, Vec<u8>>,
) -> Response {
    let parts: Vec<&str> = request.path.trim_start_matches('/').split('/').collect();
    let of_provider = |namespace: &str, provider_type: &str| {
        let of = move |version: &&PublishedVersion| {
            version.package.namespace == namespace && version.package.provider_type == provider_type
        };
        published.values().filter(of).collect::<Vec<_>>()
    };
    let found = match parts.as_slice() {
        [".well-known", "terraform.json"] => Some(json!({ "providers.v1": "/v1/providers/" })),
        ["v1", "providers", namespace, provider_type, "versions"] => {
            versions_json(&of_provider(namespace, provider_type))
        }
        ["v1", "providers", namespace, provider_type, version, "download", system, architecture] => {
            let version = published.get(&format!("{namespace}/{provider_type}/{version}"));
            version.and_then(|version| download_json(version, system, architecture))
        }
        ["mirror", _, namespace, provider_type, "index.json"] => {
            let versions = of_provider(namespace, provider_type).into_iter();
            let versions: serde_json::Map<_, _> =
                versions.map(|version| (version.package.version.clone(), json!({}))).collect();
            (!versions.is_empty()).then(|| json!({ "versions": versions }))
        }
        ["mirror", _, namespace, provider_type, file] => {
            let version = file.trim_end_matches(".json");
            published.get(&format!("{namespace}/{provider_type}/{version}")).map(archives_json)
        }
        ["files", name] => return files.get(*name).cloned().map_or_else(|| Response::status(404), Response::bytes),
        _ => None,
    };
    found.map_or_else(|| Response::status(404), |json| Response::json(&json))
}

fn versions_json(published: &[&PublishedVersion]) -> Option<Value> {
    let entry = |version: &&PublishedVersion| {
        let platform = |platform: &String| platform.split_once('_').map(|(os, arch)| json!({ "os": os, "arch": arch }));
        let platforms: Vec<_> = version.checksums.keys().filter_map(platform).collect();
        json!({ "version": version.package.version, "protocols": version.package.protocols, "platforms": platforms })
    };
    (!published.is_empty()).then(|| json!({ "versions": published.iter().map(entry).collect::<Vec<_>>() }))
}

fn download_json(version: &PublishedVersion, system: &str, architecture: &str) -> Option<Value> {
    let package = &version.package;
    let platform = format!("{system}_{architecture}");
    let checksum = version.checksums.get(&platform)?;
    let (archive, list) = (package.archive_name(&platform), checksums_file_name(package));
    let keys: Vec<_> = version.keys.iter().map(|key| json!({ "ascii_armor": key })).collect();
    Some(json!({
        "protocols": package.protocols,
        "os": system,
        "arch": architecture,
        "filename": archive,
        "download_url": format!("/files/{archive}"),
        "shasum": checksum,
        "shasums_url": format!("/files/{list}"),
        "shasums_signature_url": format!("/files/{list}.sig"),
        "signing_keys": { "gpg_public_keys": keys },
    }))
}

/// Mirror URLs are relative to the document.
fn archives_json(version: &PublishedVersion) -> Value {
    let archive = |(platform, checksum): (&String, &String)| {
        let url = format!("../../../../files/{}", version.package.archive_name(platform));
        (platform.clone(), json!({ "url": url, "hashes": [format!("zh:{checksum}")] }))
    };
    let archives: serde_json::Map<_, _> = version.checksums.iter().map(archive).collect();
    json!({ "archives": archives })
}
