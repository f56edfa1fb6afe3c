//! What is kept: complete, recorded, verified before it is run, and in the Go bridge's layout.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};

use denobridge_registry::PackageHash;
use denobridge_registry_testing::{Fault, Package, Registry, Response, SigningKey, current_platform};

use super::context::{TestContext, setup_registry};

async fn setup_installed() -> (Registry, TestContext, String, std::path::PathBuf) {
    let (_authority, registry, context) = setup_registry().await;
    registry
        .publish(&Package::new("acme/random", "1.0.0").with_file("docs/README.md", b"hello"), &[&SigningKey::new()]);
    let address = format!("{}/acme/random", registry.host());
    let path = context.install(&address, "1.0.0").await.unwrap().path;
    (registry, context, address, path)
}

#[tokio::test]
async fn layout_matches_go_bridge() {
    let (_registry, context, address, path) = setup_installed().await;
    let dir = context.cache_path(&address, "1.0.0");
    assert_eq!(path, dir.join(current_platform()).join("terraform-provider-random_v1.0.0"));
    assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o755);
    let names = context.file_names(&dir);
    assert_eq!(names, ["PLATFORM", "PLATFORM.denobridge.json", "PLATFORM.denobridge.lock", "PLATFORM.lock"]);
    assert_eq!(fs::read_to_string(dir.join(current_platform()).join("docs/README.md")).unwrap(), "hello");
    for name in [current_platform(), format!("{}.denobridge.json", current_platform())] {
        let mode = fs::metadata(dir.join(&name)).unwrap().permissions().mode();
        assert_eq!(mode & 0o044, 0o044, "other users can read {name}");
    }
}

#[tokio::test]
async fn reinstalls_tampered_provider_with_warning() {
    let (registry, context, address, path) = setup_installed().await;
    let good = fs::read(&path).unwrap();
    let changes: [(&str, &dyn Fn()); 3] = [
        ("a byte", &|| {
            let mut evil = good.clone();
            *evil.last_mut().unwrap() = b'!';
            fs::write(&path, evil).unwrap();
        }),
        ("a file more", &|| fs::write(path.parent().unwrap().join("terraform-provider-random"), "evil").unwrap()),
        ("a file less", &|| fs::remove_dir_all(path.parent().unwrap().join("docs")).unwrap()),
    ];
    let mut texts = Vec::new();
    for (number, (name, change)) in changes.into_iter().enumerate() {
        change();
        let again = context.install(&address, "1.0.0").await.unwrap();
        texts.push(format!("{name}: {}", context.normalize(&again.warnings.join("; "))));
        assert_eq!(fs::read(&again.path).unwrap(), good);
        assert_eq!(registry.download_count(), number + 2);
    }
    insta::assert_snapshot!(texts.join("\n"), @"
    a byte: reinstalled HOST/acme/random 1.0.0 because the cached copy was modified: terraform-provider-random_v1.0.0 has SHA-256 SUM, expected SUM
    a file more: reinstalled HOST/acme/random 1.0.0 because the cached copy was modified: terraform-provider-random was added
    a file less: reinstalled HOST/acme/random 1.0.0 because the cached copy was modified: docs/README.md is missing
    ");
}

#[tokio::test]
async fn rehashes_only_when_metadata_changes() {
    let (registry, context, address, path) = setup_installed().await;
    let record = path.parent().unwrap().with_extension("denobridge.json");
    let before = fs::metadata(&record).unwrap().ino();
    context.install(&address, "1.0.0").await.unwrap();
    assert_eq!(fs::metadata(&record).unwrap().ino(), before, "nothing was hashed, so nothing was recorded");
    let content = fs::read(&path).unwrap();
    fs::write(&path, content).unwrap();
    let again = context.install(&address, "1.0.0").await.unwrap();
    assert_eq!(again.warnings, [""; 0]);
    assert_ne!(fs::metadata(&record).unwrap().ino(), before, "the same content in another file");
    assert_eq!(registry.download_count(), 1);
}

#[tokio::test]
async fn reinstalls_provider_without_record() {
    let (registry, context, address, path) = setup_installed().await;
    fs::remove_file(path.parent().unwrap().with_extension("denobridge.json")).unwrap();
    fs::write(&path, "whatever").unwrap();
    let again = context.install(&address, "1.0.0").await.unwrap();
    assert_eq!(registry.download_count(), 2);
    assert!(fs::read_to_string(again.path).unwrap().contains("echo 1.0.0"));
}

#[tokio::test]
async fn enforces_recorded_hashes() {
    let (registry, context, address, _) = setup_installed().await;
    let recorded = context.install(&address, "1.0.0").await.unwrap().hashes;
    context.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
    assert_eq!(registry.download_count(), 1);
    let archives_only: Vec<_> =
        recorded.iter().copied().filter(|hash| matches!(hash, PackageHash::Archive(_))).collect();
    context.install_with_hashes(&address, "1.0.0", &archives_only).await.unwrap();
    // The registry now has something else under the same version, properly signed.
    let other = Package::new("acme/random", "1.0.0").with_executable(b"another");
    registry.publish(&other, &[&SigningKey::new()]);
    fs::remove_dir_all(context.path(".pulumi")).unwrap();
    let mut texts = Vec::new();
    for recorded in [&recorded, &archives_only] {
        let error = context.install_with_hashes(&address, "1.0.0", recorded).await.unwrap_err();
        texts.push(context.normalize(&error.report()));
    }
    insta::assert_snapshot!(texts.join("\n"), @"
    HOST/acme/random 1.0.0 from https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip does not match the recorded checksums: found zh:SUM, h1:SUM, expected one of zh:SUM, h1:SUM
    hint: the package may have been tampered with. If the change is intentional, or the SDK was generated on a platform that this source does not have, run `pulumi package add` again. An unpacked directory cannot match a zh: checksum; use the packed archive instead.
    HOST/acme/random 1.0.0 from https://HOST/files/terraform-provider-random_1.0.0_PLATFORM.zip does not match the recorded checksums: found zh:SUM, expected one of zh:SUM
    hint: the package may have been tampered with. If the change is intentional, or the SDK was generated on a platform that this source does not have, run `pulumi package add` again. An unpacked directory cannot match a zh: checksum; use the packed archive instead.
    ");
    let unrecorded = context.install(&address, "1.0.0").await.unwrap();
    assert!(context.install_with_hashes(&address, "1.0.0", &recorded).await.is_err(), "{unrecorded:?}");
}

#[tokio::test]
async fn unwritable_cache_error_includes_path() {
    let (registry, mut context, address, _) = setup_installed().await;
    fs::write(context.path("file"), "").unwrap();
    context.set_env("PULUMI_DYNAMIC_TF_PLUGIN_CACHE_DIR", context.path("file/cache").to_str().unwrap());
    let message = context.install_output(&address, "1.0.0").await;
    assert!(message.starts_with("HOME/file/cache/HOST/acme/random/1.0.0: "), "{message}");
    drop(registry);
}

#[tokio::test]
async fn uses_go_bridge_copy_when_registry_unavailable() {
    let (registry, mut context, address, path) = setup_installed().await;
    let recorded = context.install(&address, "1.0.0").await.unwrap().hashes;
    context.set_env("TF_REGISTRY_DISCOVERY_RETRY", "").write_config("registry_protocols { retry_count = 0 }");
    registry.server.inject_fault("", Fault::Respond(Response::status(503)));
    let original = fs::read(&path).unwrap();
    fs::write(&path, "modified").unwrap();
    context.install(&address, "1.0.0").await.expect_err("the copy contradicts its record");

    fs::remove_file(path.parent().unwrap().with_extension("denobridge.json")).unwrap();
    context.install_with_hashes(&address, "1.0.0", &recorded).await.expect_err("the copy contradicts the SDK");
    fs::write(&path, original).unwrap();
    for version in ["1.0.0", "~> 1.0", ""] {
        for installed in [context.install(&address, version).await, context.install_offline(&address, version).await] {
            let installed = installed.unwrap();
            assert_eq!(installed.path, path);
            assert!(installed.warnings.last().unwrap().contains("without verifying it"), "{installed:?}");
        }
    }
    let requests = registry.server.requests().len();
    let verified = context.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
    assert_eq!((verified.warnings.len(), registry.server.requests().len()), (0, requests));
}

#[tokio::test]
async fn accepts_record_without_optional_fields() {
    let (registry, context, address, path) = setup_installed().await;
    let file = path.parent().unwrap().with_extension("denobridge.json");
    let mut record: serde_json::Map<_, _> = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
    record.retain(|name, _| ["form", "archive", "hashes", "files"].contains(&name.as_str()));
    assert!(record["files"]["docs/README.md"]["sum"].is_string());
    fs::write(file, serde_json::to_vec(&record).unwrap()).unwrap();
    context.install(&address, "1.0.0").await.unwrap();
    assert_eq!(registry.download_count(), 1);
}
