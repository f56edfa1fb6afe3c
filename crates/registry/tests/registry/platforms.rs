//! Hashes that were recorded on one platform work on the others, and still protect each platform that they cover.

use std::fs;

use denobridge_registry::{Checksum, Checksums, InstallError, Installer, PackageHash, Platform, Requirement};
use denobridge_registry_testing::{Fault, Package, Response, SigningKey, current_platform};

use super::context::{TestContext, setup_registry};

/// A platform that the tests do not run on.
pub(crate) const OTHER_PLATFORM: &str = "windows_arm64";
const EXECUTABLE: &str = "terraform-provider-random";
const MIRRORED_ADDRESS: &str = "unreachable.example/acme/random";
const MIRROR_CONFIG: &str = "provider_installation { filesystem_mirror { path = \"mirror\" } }";

pub(crate) fn package(platform: &str, content: &[u8]) -> Package {
    Package::new("acme/random", "1.0.0").without_files().with_file(EXECUTABLE, content).for_platforms(&[platform])
}

fn content_hash(content: &[u8]) -> PackageHash {
    PackageHash::of_files([(EXECUTABLE, Checksum::of(content))])
}

pub(crate) fn archive_hash(content: &[u8]) -> PackageHash {
    PackageHash::Archive(Checksum::of(&package(OTHER_PLATFORM, content).build_archive()))
}

pub(crate) async fn checksums(context: &TestContext, address: &str) -> Checksums {
    let installer = Installer::from_environment(&context.environment()).unwrap();
    let requirement = Requirement::parse(address, "1.0.0").unwrap();
    installer.checksums(&requirement, &installer.install(&requirement).await.unwrap()).await
}

fn platform_names(checksums: &Checksums) -> Vec<String> {
    checksums.platforms.iter().map(ToString::to_string).collect()
}

#[tokio::test]
async fn fetches_hashes_for_cached_provider() {
    let (_authority, registry, mut context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    registry
        .publish_all(&[package(&current_platform(), b"ours"), package(OTHER_PLATFORM, b"theirs")], &SigningKey::new());
    context.write_unpacked_provider("cache", &address, "1.0.0", &current_platform(), b"ours");
    context.set_env("TF_PLUGIN_CACHE_DIR", "cache");
    let found = checksums(&context, &address).await;
    assert!(
        [content_hash(b"ours"), archive_hash(b"ours"), archive_hash(b"theirs")]
            .iter()
            .all(|hash| found.hashes.contains(hash)),
        "{found:?}"
    );
    assert_eq!((found.platforms.len(), registry.download_count()), (0, 0));

    registry.server.inject_fault("", Fault::Respond(Response::status(403)));
    let found = checksums(&context, &address).await;
    assert_eq!((platform_names(&found), found.hashes), (vec![current_platform()], vec![content_hash(b"ours")]));
    assert!(found.warnings[0].starts_with("could not record the checksums"), "{:?}", found.warnings);
}

#[tokio::test]
async fn mirrors_supply_hashes_for_their_platforms() {
    let (_authority, mirror, context) = setup_registry().await;
    context.write_config(MIRROR_CONFIG);
    context.write_unpacked_provider("mirror", MIRRORED_ADDRESS, "1.0.0", &current_platform(), b"ours");
    context.write_unpacked_provider("mirror", MIRRORED_ADDRESS, "1.0.0", "windows_amd64", b"unpacked");
    let packed = package(OTHER_PLATFORM, b"theirs");
    context
        .write(&format!("mirror/{MIRRORED_ADDRESS}/{}", packed.archive_name(OTHER_PLATFORM)), packed.build_archive());
    let found = checksums(&context, MIRRORED_ADDRESS).await;
    assert_eq!(platform_names(&found), [&current_platform(), "windows_amd64", OTHER_PLATFORM]);
    let expected = [content_hash(b"ours"), content_hash(b"unpacked"), content_hash(b"theirs"), archive_hash(b"theirs")];
    assert!(expected.iter().all(|hash| found.hashes.contains(hash)), "{found:?}");

    mirror.publish_all(&[package(&current_platform(), b"ours"), packed], &SigningKey::new());
    context
        .write_config(&format!("provider_installation {{ network_mirror {{ url = \"{}\" }} }}", mirror.mirror_url()));
    let found = checksums(&context, MIRRORED_ADDRESS).await;
    assert_eq!(platform_names(&found), [&current_platform(), OTHER_PLATFORM]);
    assert!(found.hashes.contains(&archive_hash(b"theirs")), "{found:?}");
}

#[tokio::test]
async fn enforces_hashes_only_on_covered_platforms() {
    let (_authority, _registry, context) = setup_registry().await;
    context.write_config(MIRROR_CONFIG);
    context.write_unpacked_provider("mirror", MIRRORED_ADDRESS, "1.0.0", &current_platform(), b"ours");
    context.write_unpacked_provider("mirror", MIRRORED_ADDRESS, "1.0.0", OTHER_PLATFORM, b"theirs");
    let installer = Installer::from_environment(&context.environment()).unwrap();
    let requirement = Requirement {
        recorded: vec![content_hash(b"theirs")],
        ..Requirement::parse(MIRRORED_ADDRESS, "1.0.0").unwrap()
    };
    let installed =
        installer.install_recorded_for(&requirement, &[Platform::parse(OTHER_PLATFORM).unwrap()]).await.unwrap();
    assert!(installed.warnings[0].starts_with("the SDK records no checksum"), "{installed:?}");
    let result = installer.install_recorded_for(&requirement, &[Platform::current()]).await;
    assert!(matches!(result, Err(InstallError::NotAsRecorded { .. })), "{result:?}");
}

#[tokio::test]
async fn infers_platform_from_hashes() {
    let (_authority, registry, context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    registry
        .publish_all(&[package(&current_platform(), b"ours"), package(OTHER_PLATFORM, b"theirs")], &SigningKey::new());
    for recorded in [vec![content_hash(b"theirs")], vec![archive_hash(b"theirs"), content_hash(b"theirs")]] {
        let installed = context.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
        assert_eq!(fs::read(installed.path).unwrap(), b"ours");
        assert!(installed.warnings[0].starts_with("the SDK records no checksum"));
        let requests = registry.server.requests().len();
        context.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
        assert_eq!(registry.server.requests().len(), requests, "the result is cached");
    }
    for recorded in [vec![content_hash(b"original")], vec![archive_hash(b"original"), archive_hash(b"theirs")]] {
        let result = context.install_with_hashes(&address, "1.0.0", &recorded).await;
        assert!(matches!(result, Err(InstallError::NotAsRecorded { .. })), "{result:?}");
    }
}

#[tokio::test]
async fn mislabelled_platform_does_not_bypass_verification() {
    let (_authority, registry, context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    let native = &fs::read("/bin/sh").unwrap()[..1024];
    registry
        .publish_all(&[package(&current_platform(), b"modified"), package(OTHER_PLATFORM, native)], &SigningKey::new());
    let result = context.install_with_hashes(&address, "1.0.0", &[content_hash(native)]).await;
    assert!(matches!(result, Err(InstallError::NotAsRecorded { .. })), "{result:?}");
}

#[tokio::test]
async fn archive_replaces_unverifiable_dir() {
    let (_authority, registry, context) = setup_registry().await;
    let address = format!("{}/acme/random", registry.host());
    registry
        .publish_all(&[package(&current_platform(), b"ours"), package(OTHER_PLATFORM, b"theirs")], &SigningKey::new());
    context.write_unpacked_provider(".terraform.d/plugins", &address, "1.0.0", &current_platform(), b"ours");
    let recorded = [archive_hash(b"ours"), archive_hash(b"theirs"), content_hash(b"theirs")];
    let installed = context.install_with_hashes(&address, "1.0.0", &recorded).await.unwrap();
    assert!(installed.path.starts_with(context.cache_path(&address, "1.0.0")), "{installed:?}");
    assert!(installed.warnings[0].contains("matches no recorded checksum"), "{installed:?}");
}
