//! Downloads from a server on this machine, with a real Deno in the archive.

use super::super::program::{Deno, DenoSearch};
use super::super::{DenoSource, FindError, VersionRequest};
use super::platform::{executable_name, target_triple};
use super::{Cache, InstallError, Installer, ReleaseSource};
use crate::tests::deno;
use crate::tests::server::{MockResponse, MockServer};
use denobridge_test_macros::needs;
use semver::Version;
use serde_json::json;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io::{Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(60);

/// An archive as Deno publishes it, with this file in it as the executable.
fn build_archive(dir: &Path, program: &[u8]) -> (PathBuf, String) {
    let path = dir.join("deno.zip");
    let mut zip = zip::ZipWriter::new(File::create(&path).unwrap());
    let options = zip::write::SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored);
    zip.start_file(executable_name(), options).unwrap();
    zip.write_all(program).unwrap();
    let mut file = zip.finish().unwrap();
    file.rewind().unwrap();
    let mut hasher = digest_io::IoWrapper(Sha256::new());
    std::io::copy(&mut reopen_file(&path), &mut hasher).unwrap();
    (path, hex::encode(hasher.0.finalize()))
}

fn reopen_file(path: &Path) -> File {
    File::open(path).unwrap()
}

fn archive_name() -> String {
    format!("deno-{}.zip", target_triple(std::env::consts::OS, std::env::consts::ARCH).unwrap())
}

/// A shell script that says it is a Deno; quick to copy, and as good as a real one until it is to run something.
fn fake_deno(version: &str) -> Vec<u8> {
    format!("#!/bin/sh\necho 'deno {version} (stable, release, test)'\n").into_bytes()
}

/// A mirror with the given releases, the first of them the newest.
async fn start_mirror(dir: &Path, releases: &[&str]) -> MockServer {
    let dir = dir.to_owned();
    let newest = format!("v{}\n", releases[0]);
    let files: Vec<(String, PathBuf, String)> = releases
        .iter()
        .map(|version| {
            let location = dir.join(version);
            std::fs::create_dir(&location).unwrap();
            let (path, checksum) = build_archive(&location, &fake_deno(version));
            (format!("/v{version}/{}", archive_name()), path, checksum)
        })
        .collect();
    MockServer::start(move |request| {
        if request.path == "/release-latest.txt" {
            return MockResponse::Text(200, newest.clone());
        }
        for (path, file, checksum) in &files {
            if request.path == *path {
                return MockResponse::File(file.clone());
            }
            if request.path == format!("{path}.sha256sum") {
                return MockResponse::Text(200, format!("{checksum}  {}\n", archive_name()));
            }
        }
        MockResponse::Text(404, String::new())
    })
    .await
}

fn mirror_search(server: &MockServer, cache: &Path, version: &str) -> DenoSearch {
    DenoSearch {
        source: DenoSource::default(),
        version: VersionRequest::parse(Some(version)).unwrap(),
        download: Some(ReleaseSource::Mirror { base: server.address.clone() }),
        cache: Some(cache.to_owned()),
        download_limit: TIMEOUT,
    }
}

fn temp_dirs() -> (tempfile::TempDir, tempfile::TempDir) {
    (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap())
}

#[needs(deno)]
#[tokio::test]
async fn concurrent_installs_download_once() {
    let (files, cache) = temp_dirs();
    let real = super::super::version::query_version(&deno()).await.unwrap();
    let (path, checksum) = build_archive(files.path(), &std::fs::read(deno()).unwrap());
    let server = MockServer::start(move |request| match request.path.ends_with(".sha256sum") {
        true => MockResponse::Text(200, checksum.clone()),
        false => MockResponse::File(path.clone()),
    })
    .await;
    // Each with clients and locks of its own, as processes have them.
    let starts = (0..16).map(|_| {
        let deno = Deno::from(mirror_search(&server, cache.path(), &real.to_string()));
        async move { deno.locate().await.unwrap() }
    });
    let found = futures::future::join_all(starts).await;
    let expected = cache.path().join(format!("deno/v{real}")).join(executable_name());
    assert!(found.iter().all(|program| *program == expected), "{found:?}");
    assert_eq!(super::super::version::query_version(&expected).await.unwrap(), real);
    let archives = server.requested_paths().iter().filter(|path| path.ends_with(".zip")).count();
    assert_eq!(archives, 1);
    let left: Vec<_> =
        std::fs::read_dir(cache.path().join("deno")).unwrap().flatten().map(|entry| entry.file_name()).collect();
    assert_eq!(left.len(), 2, "the version and its lock: {left:?}");
}

/// A mirror of one release that sends its archive with a pause before each part.
async fn start_slow_mirror(dir: &Path, pause: Duration) -> MockServer {
    let (path, checksum) = build_archive(dir, &fake_deno("2.1.4"));
    MockServer::start(move |request| match request.path.ends_with(".sha256sum") {
        true => MockResponse::Text(200, checksum.clone()),
        false => MockResponse::Slow(path.clone(), pause),
    })
    .await
}

#[tokio::test]
async fn shared_download_outlasts_timeout() {
    let (files, cache) = temp_dirs();
    let server = start_slow_mirror(files.path(), Duration::from_millis(100)).await;
    let search = DenoSearch { download_limit: Duration::from_secs(2), ..mirror_search(&server, cache.path(), "2.1.4") };
    // Each provider keeps its shared lock until all of them have Deno.
    let providers = [(); 3].map(|()| Deno::from(search.clone()));
    futures::future::try_join_all(providers.iter().map(Deno::locate)).await.unwrap();
    assert_eq!(server.requested_paths().iter().filter(|path| path.ends_with(".zip")).count(), 1);
}

#[tokio::test]
async fn stalled_download_and_lock_time_out() {
    let (files, cache) = temp_dirs();
    let server = start_slow_mirror(files.path(), TIMEOUT).await;
    let search =
        DenoSearch { download_limit: Duration::from_millis(300), ..mirror_search(&server, cache.path(), "2.1.4") };
    let times_out = async || {
        let error = Deno::from(search.clone()).locate().await.unwrap_err().to_string();
        assert!(error.contains("timed out after 300ms without progress"), "{error}");
    };
    times_out().await;
    let holder = File::open(cache.path().join("deno/v2.1.4.lock")).unwrap();
    holder.lock().unwrap();
    times_out().await;
}

#[tokio::test]
async fn server_errors_are_retried() {
    let (files, cache) = temp_dirs();
    let (archive, checksum) = build_archive(files.path(), &fake_deno("2.1.4"));
    let statuses = std::sync::Mutex::new([500, 200, 522, 200, 503, 200].into_iter());
    let server = MockServer::start(move |request| match statuses.lock().unwrap().next().unwrap() {
        200 if request.path.ends_with(".txt") => MockResponse::Text(200, "v2.1.4".to_owned()),
        200 if request.path.ends_with(".sha256sum") => MockResponse::Text(200, checksum.clone()),
        200 => MockResponse::File(archive.clone()),
        status => MockResponse::Text(status, String::new()),
    })
    .await;
    Deno::from(mirror_search(&server, cache.path(), "")).locate().await.unwrap();
    assert_eq!(server.requested_paths().len(), 6);
}

#[tokio::test]
async fn resolves_exact_range_and_latest_versions() {
    let (files, cache) = temp_dirs();
    let server = start_mirror(files.path(), &["2.9.8", "2.4.0"]).await;
    let base = mirror_search(&server, cache.path(), "");
    let locate = |version: &str| {
        let version = VersionRequest::parse(Some(version)).unwrap();
        let deno = Deno::from(DenoSearch { version, ..base.clone() });
        async move { deno.locate().await.map(|program| program.parent().unwrap().file_name().unwrap().to_owned()) }
    };
    assert_eq!(locate("v2.4.0").await.unwrap(), "v2.4.0");
    assert_eq!(locate("^2.1").await.unwrap(), "v2.4.0", "what is there will do");
    assert_eq!(locate("").await.unwrap(), "v2.4.0");
    assert_eq!(locate("latest").await.unwrap(), "v2.9.8");
    assert_eq!(locate(">=2.5").await.unwrap(), "v2.9.8");
    let request_count = server.requests.lock().unwrap().len();
    assert_eq!(locate("latest").await.unwrap(), "v2.9.8");
    assert_eq!(server.requests.lock().unwrap().len(), request_count, "the newest is known for a day");
    drop(server);
    assert_eq!(locate("v2.4.0").await.unwrap(), "v2.4.0", "what is there needs no network");
}

#[tokio::test]
async fn rejects_invalid_archives() {
    let (files, cache) = temp_dirs();
    let (archive, _) = build_archive(files.path(), &fake_deno("2.1.4"));
    let server = MockServer::start(move |request| match request.path.as_str() {
        path if path.ends_with(".sha256sum") => MockResponse::Text(200, "0".repeat(64)),
        path if path.starts_with("/v2.1.4/") => MockResponse::File(archive.clone()),
        path if path.starts_with("/v2.1.5/") => MockResponse::Truncated(vec![1; 100]),
        _ => MockResponse::Text(404, String::new()),
    })
    .await;
    let installer =
        Installer::new(ReleaseSource::Mirror { base: server.address.clone() }, Cache::new(cache.path())).unwrap();
    let fails = |version: &str| {
        let requested = VersionRequest::parse(Some(version)).unwrap();
        let installer = &installer;
        async move { installer.install(&requested, TIMEOUT).await.unwrap_err() }
    };
    let damaged = fails("2.1.4").await;
    assert!(matches!(damaged, InstallError::Checksum { .. }));
    assert!(damaged.advice().starts_with("the download was discarded; if a retry"), "not a network error");
    assert!(matches!(fails("2.1.5").await, InstallError::Unreachable { .. }));
    assert!(matches!(fails("2.1.6").await, InstallError::NotThere { .. }));
    assert!(matches!(fails("latest").await, InstallError::NotThere { .. }));
    assert!(Cache::new(cache.path()).versions().is_empty());
    let left = std::fs::read_dir(cache.path().join("deno")).unwrap().flatten();
    assert!(left.map(|entry| entry.file_name()).all(|name| name.to_string_lossy().ends_with(".lock")));
}

#[tokio::test]
async fn sends_token_only_to_github() {
    let (files, cache) = temp_dirs();
    let (archive, checksum) = build_archive(files.path(), &fake_deno("2.3.1"));
    let address: std::sync::Arc<OnceLock<String>> = std::sync::Arc::default();
    let own = std::sync::Arc::clone(&address);
    let server = MockServer::start(move |request| {
        let release = |tag: &str, digest: Option<String>| {
            let url = format!("{}/files/{}", own.get().unwrap(), archive_name());
            json!({ "tag_name": tag, "assets": [
                { "name": archive_name(), "browser_download_url": url, "digest": digest },
                { "name": format!("{}.sha256sum", archive_name()), "browser_download_url": format!("{url}.sha256sum") },
            ] })
        };
        let digest = || Some(format!("sha256:{checksum}"));
        let response = match request.path.as_str() {
            "/repos/denoland/deno/releases/latest" => release("v2.9.0", digest()),
            "/repos/denoland/deno/releases/tags/v2.3.1" => release("v2.3.1", None),
            path if path.starts_with("/repos/denoland/deno/releases?") => {
                json!([release("v2.9.0", digest()), release("v2.4.0", digest()), release("v2.3.1", digest())])
            }
            path if path.ends_with(".sha256sum") => return MockResponse::Text(200, checksum.clone()),
            path if path.starts_with("/files/") => return MockResponse::File(archive.clone()),
            _ => return MockResponse::Text(403, String::new()),
        };
        MockResponse::Text(200, response.to_string())
    })
    .await;
    address.set(server.address.clone()).unwrap();
    let source = ReleaseSource::GitHub { api: server.address.clone(), token: Some("hunter2".into()) };
    let installer = Installer::new(source, Cache::new(cache.path())).unwrap();
    for (requested, version) in [("v2.3.1", "2.3.1"), (">=2.1, <2.5", "2.4.0"), ("latest", "2.9.0")] {
        let installed = installer.install(&VersionRequest::parse(Some(requested)).unwrap(), TIMEOUT).await.unwrap();
        assert_eq!(installed.version, Version::parse(version).unwrap(), "{requested}");
    }
    for request in server.requests.lock().unwrap().iter() {
        let is_api = request.path.starts_with("/repos/");
        assert_eq!(request.authorization.as_deref(), is_api.then_some("Bearer hunter2"), "{}", request.path);
    }
}

#[tokio::test]
async fn retries_without_rejected_token() {
    let (files, cache) = temp_dirs();
    let mirror = start_mirror(files.path(), &["2.9.0"]).await;
    let assets = [archive_name(), format!("{}.sha256sum", archive_name())]
        .map(|name| json!({ "name": name, "browser_download_url": format!("{}/v2.9.0/{name}", mirror.address) }));
    let api = MockServer::start(move |request| match request.authorization {
        Some(_) => MockResponse::Text(401, String::new()),
        None => MockResponse::Text(200, json!({ "tag_name": "v2.9.0", "assets": assets }).to_string()),
    })
    .await;

    let source = ReleaseSource::GitHub { api: api.address.clone(), token: Some("expired".into()) };
    let installer = Installer::new(source, Cache::new(cache.path())).unwrap();
    let installed = installer.install(&VersionRequest::Any, TIMEOUT).await.unwrap();

    assert_eq!(installed.version, Version::new(2, 9, 0));
}

#[tokio::test]
async fn accepts_layout_of_deno_server() {
    let (files, cache) = temp_dirs();
    let (archive, checksum) = build_archive(files.path(), &fake_deno("2.9.0"));
    let server = MockServer::start(move |request| match request.path.as_str() {
        "/release-latest.txt" => MockResponse::Text(200, "v2.9.0".to_owned()),
        path if !path.starts_with("/release/v2.9.0/") => MockResponse::Text(404, String::new()),
        path if path.ends_with(".sha256sum") => MockResponse::Text(200, checksum.clone()),
        _ => MockResponse::File(archive.clone()),
    })
    .await;

    let source = ReleaseSource::Mirror { base: format!("{}/release/", server.address) };
    let installer = Installer::new(source, Cache::new(cache.path())).unwrap();
    let installed = installer.install(&VersionRequest::Latest, TIMEOUT).await.unwrap();

    assert_eq!(installed.version, Version::new(2, 9, 0));
}

#[tokio::test]
async fn prunes_old_unused_versions() {
    let (files, cache) = temp_dirs();
    let server = start_mirror(files.path(), &["2.9.0", "2.8.0", "2.7.0", "2.6.0", "2.1.0", "2.0.0"]).await;
    let installer =
        Installer::new(ReleaseSource::Mirror { base: server.address.clone() }, Cache::new(cache.path())).unwrap();
    let mut in_use = Vec::new();
    for version in ["2.0.0", "2.6.0", "2.7.0", "2.8.0", "2.9.0", "2.1.0"] {
        let installed = installer.install(&VersionRequest::parse(Some(version)).unwrap(), TIMEOUT).await.unwrap();
        if version == "2.0.0" {
            in_use.push(installed);
        }
    }
    let versions = || Cache::new(cache.path()).versions().iter().map(Version::to_string).collect::<Vec<_>>();
    assert_eq!(versions(), ["2.9.0", "2.8.0", "2.1.0", "2.0.0"]);
}

#[tokio::test]
async fn errors_include_summary_and_hint() {
    let (files, cache) = temp_dirs();
    let server = start_mirror(files.path(), &["2.9.0"]).await;
    let message = |search: DenoSearch| async move {
        let error = Deno::from(search).locate().await.unwrap_err();
        format!("{}: {error}.\n{}", error.summary(), error.advice())
    };
    let base = mirror_search(&server, cache.path(), "");
    let program = |name: &str, text: &[u8]| {
        let path = files.path().join(name);
        denobridge_registry_testing::write_executable(&path, text).unwrap();
        Some(path.to_str().unwrap().to_owned())
    };
    let at = |configured| DenoSource { configured, ..DenoSource::default() };
    let old = DenoSearch { source: at(program("old", &fake_deno("1.46.3"))), ..base.clone() };
    let other = DenoSearch { source: at(program("other", b"#!/bin/sh\necho v22\n")), ..base.clone() };
    let named = DenoSource { variable: program("named", &fake_deno("2.1.0")).map(Into::into), ..DenoSource::default() };
    let named = DenoSearch { source: named, version: VersionRequest::parse(Some("^2.5")).unwrap(), ..base.clone() };
    let forbidden =
        DenoSearch { download: None, version: VersionRequest::parse(Some("^2.5")).unwrap(), ..base.clone() };
    let newest = DenoSearch { version: VersionRequest::parse(Some("^3")).unwrap(), ..base.clone() };
    let offline =
        DenoSearch { download: Some(ReleaseSource::Mirror { base: "http://127.0.0.1:1".into() }), ..base.clone() };
    let mut texts = Vec::new();
    for search in [old, other, named, forbidden, newest, offline] {
        texts.push(message(search).await);
    }
    let text = texts.join("\n\n").replace(files.path().to_str().unwrap(), "DIR").replace(&server.address, "SERVER");
    insta::assert_snapshot!(text, @r#"
    Deno is too old: DIR/old is Deno 1.46.3, but 2.0.0 or newer is required because the script libraries use Deno 2 lock files and `jsr:` workspaces.
    Run `deno upgrade`, or unset the Deno path so that denobridge downloads a newer version.

    Invalid Deno executable: "DIR/other" (from `deno_binary_path`) is not a Deno executable: `--version` printed "v22".
    Point `deno_binary_path` to the Deno executable, such as /usr/local/bin/deno. If no path is set, denobridge uses "deno" from PATH or downloads it.

    No matching Deno version: `deno_version` requires ^2.5, but DIR/named (from DENOBRIDGE_DENO) is Deno 2.1.0.
    Change `deno_version`, or unset DENOBRIDGE_DENO.

    No matching Deno version: Deno ^2.5 is not installed, and `deno_download` is false.
    Set `deno_download = true`, or install a matching Deno version and select it with PATH or `deno_binary_path`.

    Deno could not be downloaded: Deno ^3 is not installed, and the download failed: the mirror's latest release, 2.9.0, does not match "^3".
    Set `deno_version` to an exact, published version, or install a matching Deno on PATH.

    Deno could not be downloaded: Deno 2.0.0 or newer is not installed, and the download failed: failed to fetch http://127.0.0.1:1/release-latest.txt: client error (Connect): tcp connect error: Connection refused (os error 111).
    To work offline, install Deno on PATH or set `deno_binary_path` or DENOBRIDGE_DENO. Behind a firewall, set `deno_mirror`, DENOBRIDGE_DENO_MIRROR or HTTPS_PROXY. Downloaded versions are cached.
    "#);
}

#[tokio::test]
async fn reports_unwritable_cache_dir() {
    let (files, cache) = temp_dirs();
    let server = start_mirror(files.path(), &["2.9.0"]).await;
    let blocked = cache.path().join("file");
    std::fs::write(&blocked, "").unwrap();
    let error = Deno::from(mirror_search(&server, &blocked, "")).locate().await.unwrap_err();
    assert!(matches!(&error, FindError::NotInstalled { reason, .. } if reason.contains("file/deno")), "{error}");
}
