//! Terraform itself against our registry, so that the registry is not wrong in the way that we are; and what it installs and
//! records, against what we do.

use std::collections::BTreeSet;
use std::fs;

use denobridge_registry_testing::{Package, SigningKey, current_platform};
use denobridge_test_macros::needs;

use super::context::setup_registry;
use super::tools::{locked_hashes, run_init};

#[needs(terraform)]
#[tokio::test]
async fn records_same_registry_hashes() {
    let (_authority, registry, context) = setup_registry().await;
    let package = Package::new("acme/random", "1.4.0").with_file("docs/b.md", b"b").with_file("LICENSE", b"a");
    let other = Package::new("acme/random", "1.3.0");
    for package in [package.for_platforms(&[&current_platform(), "plan9_mips"]), other] {
        registry.publish(&package, &[&SigningKey::with_subkey()]);
    }
    let address = format!("{}/acme/random", registry.host());
    let message = run_init("terraform", &context, &address, "~> 1.0").await.unwrap();
    assert!(message.contains("v1.4.0") && message.contains("self-signed"), "{message}");
    let installed = context.install(&address, "~> 1.0").await.unwrap();
    let hashes: BTreeSet<_> = installed.hashes.iter().map(ToString::to_string).collect();
    assert_eq!(hashes, locked_hashes(&context));
}

#[needs(terraform)]
#[tokio::test]
async fn shares_mirror_and_plugin_cache() {
    let (_authority, registry, mut context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[]);
    context
        .write_config(&format!("provider_installation {{ network_mirror {{ url = \"{}\" }} }}", registry.mirror_url()));
    context.set_env("TF_PLUGIN_CACHE_DIR", context.path("plugin-cache").to_str().unwrap());
    fs::create_dir(context.path("plugin-cache")).unwrap();
    run_init("terraform", &context, "unreachable.example/acme/random", "1.0.0").await.unwrap();
    drop(registry);
    let installed = context.install("unreachable.example/acme/random", "1.0.0").await.unwrap();
    assert!(installed.path.starts_with(context.path("plugin-cache")), "{installed:?}");
    assert!(locked_hashes(&context).contains(&installed.hashes[0].to_string()));
}
