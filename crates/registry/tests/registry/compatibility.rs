//! denobridge accepts the archives, versions and configuration that Terraform and OpenTofu accept.

use std::fs;

use denobridge_registry_testing::{Fault, Package, Response, SigningKey, current_platform, write_executable};
use denobridge_test_macros::needs;
use serde_json::json;

use super::context::setup_registry;
use super::tools::{TOOLS, assert_installs_match, locked_hashes, run_init};

fn unusual_archive() -> Package {
    Package::new("acme/random", "1.0.0")
        .without_files()
        .with_file("./", b"")
        .with_file("./terraform-provider-random", b"#!/bin/sh\n")
        .with_file("docs/", b"")
        .with_file("docs//./a.md", b"first")
        .with_file("docs/a.md", b"second")
        .with_file(r"docs\b.md", b"backslash")
        .with_file("/absolute", b"absolute")
        .with_file("C:colon", b"colon")
        .with_symlink("README.md", "../../outside")
        .with_file("twice-1", b"first")
        .with_file("twice-2", b"second")
        .rename_entry(b"twice-2", b"twice-1")
        .with_file("latin-?", b"not UTF-8")
        .rename_entry(b"latin-?", b"latin-\xe9")
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn unusual_archives_unpack_identically() {
    let (_authority, registry, context) = setup_registry().await;
    registry.publish(&unusual_archive(), &[&SigningKey::new()]);
    let address = format!("{}/acme/random", registry.host());
    assert_installs_match(&context, &address, "1.0.0").await;
    let downloads = registry.download_count();
    let cached = context.install(&address, "1.0.0").await.unwrap();
    assert_eq!((cached.warnings.len(), registry.download_count()), (0, downloads));
    assert!(cached.path.with_file_name("README.md").symlink_metadata().unwrap().is_file());
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn accepts_hash_of_archive_entries() {
    let (_authority, mirror, context) = setup_registry().await;
    let package = unusual_archive();
    mirror.publish(&package, &[]);
    // This hash differs from that of the unpacked files. Both tools verify it below.
    let hash = "h1:XuZpDjnpYtvYm1BcRV/NzjoXKnr0d2LP2JP5dESRskE=";
    let archive = json!({ "url": format!("/files/{}", package.archive_name(&current_platform())), "hashes": [hash] });
    mirror.server.inject_fault(
        "1.0.0.json",
        Fault::Respond(Response::json(&json!({ "archives": { current_platform(): archive } }))),
    );
    context
        .write_config(&format!("provider_installation {{ network_mirror {{ url = \"{}\" }} }}", mirror.mirror_url()));
    // Terraform cannot request a host with a port from a mirror.
    let address = "unreachable.example/acme/random";
    let installed = context.install(address, "1.0.0").await.unwrap();
    let hashes: Vec<_> = installed.hashes.iter().map(ToString::to_string).collect();
    for tool in TOOLS {
        run_init(tool, &context, address, "1.0.0").await.unwrap();
        assert!(locked_hashes(&context).iter().all(|hash| hashes.contains(hash)), "{tool}: {hashes:?}");
    }
    drop(mirror);
    context.install_with_hashes(address, "1.0.0", &[hash.parse().unwrap()]).await.unwrap();
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn entries_cannot_escape_package() {
    let (_authority, registry, context) = setup_registry().await;
    let (key, outside) = (SigningKey::new(), context.path("outside"));
    fs::create_dir(&outside).unwrap();
    let package = |version| Package::new("acme/random", version);
    let target = outside.to_str().unwrap();
    registry.publish(&package("1.0.0").with_symlink("out", target).with_file("out/file", b""), &[&key]);
    registry.publish(&package("2.0.0").with_file(r"docs\..\..\file", b""), &[&key]);
    registry.publish(&package("3.0.0").with_file(&format!("{target}/file"), b""), &[&key]);
    let address = format!("{}/acme/random", registry.host());
    for (version, is_accepted) in [("1.0.0", false), ("2.0.0", false), ("3.0.0", true)] {
        assert_eq!(context.install(&address, version).await.is_ok(), is_accepted, "{version}");
        assert_eq!(run_init("terraform", &context, &address, version).await.is_ok(), is_accepted, "{version}");
    }
    assert_eq!(context.file_names(&outside), [""; 0]);
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn versions_may_omit_components() {
    let (_authority, registry, context) = setup_registry().await;
    let key = SigningKey::new();
    for version in ["1.2.0", "1.3.0-rc1"] {
        registry.publish(&Package::new("acme/random", version), &[&key]);
    }
    let versions = ["1", "1.02", "1.3-rc1"].map(|version| json!({ "version": version, "protocols": ["5.0"] }));
    registry.server.inject_fault("/versions", Fault::Respond(Response::json(&json!({ "versions": versions }))));
    let address = format!("{}/acme/random", registry.host());
    assert_eq!(assert_installs_match(&context, &address, ">= 1").await, "1.2.0");
    assert_eq!(assert_installs_match(&context, &address, "1.3-rc1").await, "1.3.0-rc1");

    context.write_unpacked_provider("mirror", &address, "2.1", &current_platform(), b"unpacked");
    context.write_config(&format!(
        "provider_installation {{ filesystem_mirror {{ path = {:?} }} }}",
        context.path("mirror")
    ));
    assert_eq!(assert_installs_match(&context, &address, ">= 2").await, "2.1.0");
}

#[needs(terraform, tofu)]
#[tokio::test]
async fn uses_latest_helper_with_empty_credentials_file() {
    let (_authority, registry, context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    context.write_config("credentials_helper \"vault\" {}");
    context.write(".terraform.d/credentials.tfrc.json", "");
    fs::create_dir(context.path(".terraform.d/plugins")).unwrap();
    for suffix in ["", "_v1.9.0", "_v1.10.0_x1", "-other_v2.0.0"] {
        let program = context.path(&format!(".terraform.d/plugins/terraform-credentials-vault{suffix}"));
        write_executable(&program, format!("#!/bin/sh\necho '{{\"token\": \"from{suffix}\"}}'\n")).unwrap();
    }
    assert_installs_match(&context, &format!("{}/acme/random", registry.host()), "1.0.0").await;
    let sent: Vec<_> = registry.server.requests().into_iter().filter_map(|request| request.authorization).collect();
    assert!(sent.len() >= 3 && sent.iter().all(|token| token == "Bearer from_v1.10.0_x1"), "{sent:?}");
}
