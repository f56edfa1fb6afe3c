//! Serves one provider from an OCI registry, in the layout that OpenTofu's `oci_mirror` expects.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use serde_json::{Value, json};

use crate::authority::CertificateAuthority;
use crate::package::Package;
use crate::registry::sha256;
use crate::server::{Request, Response, Server};

const INDEX_MEDIA_TYPE: &str = "application/vnd.oci.image.index.v1+json";
const MANIFEST_MEDIA_TYPE: &str = "application/vnd.oci.image.manifest.v1+json";
const TARGET_ARTIFACT_TYPE: &str = "application/vnd.opentofu.provider-target";

/// `ada:hunter2`.
const BASIC_CREDENTIALS: &str = "Basic YWRhOmh1bnRlcjI=";

/// How the registry authenticates clients. The valid user is `ada` with the password `hunter2`, and the valid token is
/// `issued`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OciAuth {
    /// Requires nothing.
    Anonymous,
    /// Requires the password with each request.
    Basic,
    /// Requires a token, which anyone can request.
    PublicToken,
    /// Requires a token, which is issued for the password.
    PrivateToken,
}

/// A registry that runs until dropped. It lists one tag per page, and redirects archives to a storage server.
pub struct OciRegistry {
    /// The registry and its token service.
    pub server: Server,
    /// The server for archives.
    pub storage: Server,
}

impl OciRegistry {
    /// Serves `packages` from the repository `name`.
    pub async fn start(authority: &CertificateAuthority, auth: OciAuth, name: &str, packages: &[Package]) -> Self {
        let blobs: BTreeMap<_, _> =
            packages.iter().map(Package::build_archive).map(|zip| (format!("/{}", digest(&zip)), zip)).collect();
        let storage = Server::start(authority, move |request| {
            blobs.get(&request.path).cloned().map_or_else(|| Response::status(404), Response::bytes)
        })
        .await;
        let routes = build_routes(name, packages, &storage.url());
        let url = Arc::<OnceLock<String>>::default();
        let (own_url, name) = (Arc::clone(&url), name.to_owned());
        let server = Server::start(authority, move |request| {
            let found = || routes.get(&request.path).cloned().unwrap_or_else(|| Response::status(404));
            authenticate(auth, request, own_url.get().map_or("", String::as_str), &name).unwrap_or_else(found)
        })
        .await;
        url.get_or_init(|| server.url());
        Self { server, storage }
    }
}

/// Returns the token service's response or a challenge, or `None` if the request may proceed.
fn authenticate(auth: OciAuth, request: &Request, url: &str, name: &str) -> Option<Response> {
    let sent = request.authorization.as_deref();
    if let Some(query) = request.path.strip_prefix("/token?") {
        let query = query.replace("%3A", ":").replace("%2F", "/");
        let is_scoped = query.contains("service=tests") && query.contains(&format!("scope=repository:{name}:pull"));
        let is_allowed = is_scoped && (auth == OciAuth::PublicToken || sent == Some(BASIC_CREDENTIALS));
        return Some(if is_allowed { Response::json(&json!({ "token": "issued" })) } else { Response::status(401) });
    }
    let (expected, challenge) = match auth {
        OciAuth::Anonymous => return None,
        OciAuth::Basic => (BASIC_CREDENTIALS, r#"Basic realm="tests""#.to_owned()),
        _ => ("Bearer issued", format!(r#"Bearer realm="{url}/token",service="tests",scope="repository:{name}:pull""#)),
    };
    (sent != Some(expected)).then(|| Response::status(401).header("WWW-Authenticate", &challenge))
}

fn build_routes(name: &str, packages: &[Package], storage: &str) -> BTreeMap<String, Response> {
    let mut routes = BTreeMap::new();
    let mut tags = BTreeMap::<String, Vec<Value>>::new();
    for package in packages {
        let archive = package.build_archive();
        let blob = digest(&archive);
        let layers = [
            json!({ "mediaType": "text/plain", "digest": digest(b""), "size": 0 }),
            json!({ "mediaType": "archive/zip", "digest": blob, "size": archive.len() }),
        ];
        let reply = manifest_response(
            &json!({ "schemaVersion": 2, "mediaType": MANIFEST_MEDIA_TYPE, "artifactType": TARGET_ARTIFACT_TYPE, "layers": layers }),
        );
        for (os, architecture) in package.platforms.iter().filter_map(|platform| platform.split_once('_')) {
            tags.entry(package.version.replace('+', "_")).or_default().push(json!({
                "mediaType": MANIFEST_MEDIA_TYPE,
                "artifactType": TARGET_ARTIFACT_TYPE,
                "digest": digest(&reply.body),
                "size": reply.body.len(),
                "platform": { "os": os, "architecture": architecture },
            }));
        }
        routes.insert(format!("manifests/{}", digest(&reply.body)), reply);
        routes.insert(format!("blobs/{blob}"), Response::status(307).header("Location", &format!("{storage}/{blob}")));
    }
    let mut page = "tags/list".to_owned();
    for (tag, manifests) in tags {
        let artifact = "application/vnd.opentofu.provider";
        let index = manifest_response(
            &json!({ "schemaVersion": 2, "mediaType": INDEX_MEDIA_TYPE, "artifactType": artifact, "manifests": manifests }),
        );
        routes.insert(format!("manifests/{}", digest(&index.body)), index.clone());
        routes.insert(format!("manifests/{tag}"), index);
        let next = format!("tags/list?last={tag}");
        let link = format!("</v2/{name}/{next}>; rel=\"next\"");
        routes.insert(
            std::mem::replace(&mut page, next),
            Response::json(&json!({ "tags": [tag] })).header("Link", &link),
        );
    }
    routes.insert(page, Response::json(&json!({ "tags": ["latest"] })));
    let routes = routes.into_iter().map(|(path, reply)| (format!("/v2/{name}/{path}"), reply));
    // OpenTofu first checks that the server supports the API.
    routes.chain([("/v2/".to_owned(), Response::json(&json!({})))]).collect()
}

fn manifest_response(json: &Value) -> Response {
    let body = json.to_string().into_bytes();
    let digest = digest(&body);
    let media_type = json["mediaType"].as_str().unwrap_or_default();
    Response::bytes(body).header("Content-Type", media_type).header("Docker-Content-Digest", &digest)
}

fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", sha256(bytes))
}
