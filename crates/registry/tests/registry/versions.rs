//! Which version is had, and when the network is asked for it.

use denobridge_registry_testing::{Package, SigningKey};

use super::context::setup_registry;

#[tokio::test]
async fn selects_latest_match_and_caches_exact_version() {
    let (_authority, registry, context) = setup_registry().await;
    let key = SigningKey::new();
    for version in ["1.0.0", "1.4.0", "2.0.0", "3.0.0-beta1"] {
        registry.publish(&Package::new("acme/random", version), &[&key]);
    }
    let address = format!("{}/acme/random", registry.host());
    for (constraint, version) in [("", "2.0.0"), ("~> 1.0", "1.4.0"), ("3.0.0-beta1", "3.0.0-beta1"), ("1", "1.0.0")] {
        let installed = context.install(&address, constraint).await.unwrap();
        assert_eq!(installed.version.to_string(), version, "{constraint}");
        assert_eq!(installed.warnings, [""; 0]);
        let message = std::fs::read_to_string(&installed.path).unwrap();
        assert!(message.ends_with(&format!("echo {version}\n")), "{message}");
    }
    let request_count = registry.server.requests().len();
    context.install(&address, "2.0.0").await.unwrap();
    assert_eq!(registry.server.requests().len(), request_count, "the cache answers for exact versions");
    registry.publish(&Package::new("acme/random", "2.1.0"), &[&key]);
    assert_eq!(context.install(&address, "").await.unwrap().version.to_string(), "2.1.0", "and for nothing else");
}

#[tokio::test]
async fn falls_back_to_latest_installed_offline() {
    let (_authority, registry, context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::new()]);
    let address = format!("{}/acme/random", registry.host());
    context.install(&address, "").await.unwrap();
    let request_count = registry.server.requests().len();
    let offline = context.install_offline(&address, "").await.unwrap();
    assert_eq!(registry.server.requests().len(), request_count);
    let not_here = context.install_offline(&address, "2.0.0").await.unwrap_err().report();
    drop(registry);
    let unreachable = context.install(&address, "~> 1.0").await.unwrap();
    let texts =
        [offline.warnings[0].clone(), unreachable.warnings[0].clone(), not_here].map(|text| context.normalize(&text));
    insta::assert_snapshot!(texts.join("\n"), @"
    using HOST/acme/random 1.0.0, the latest installed version; could not check for a newer one: network access is disabled
    using HOST/acme/random 1.0.0, the latest installed version; could not check for a newer one: failed to fetch https://HOST/.well-known/terraform.json: client error (Connect): tcp connect error: Connection refused (os error 111)
    could not find HOST/acme/random 2.0.0 locally, and network access is disabled
    hint: install the provider once with network access, or add it to a `filesystem_mirror`
    ");
}

#[tokio::test]
async fn not_found_errors_list_alternatives() {
    let (_authority, registry, context) = setup_registry().await;
    let key = SigningKey::new();
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&key]);
    registry.publish(&Package::new("acme/other", "1.0.0").for_platforms(&["plan9_mips", "linux_riscv64"]), &[&key]);
    registry.publish(&Package::new("acme/early", "0.1.0-alpha"), &[&key]);
    registry.publish(&Package::new("acme/old", "1.0.0").with_protocols(&["4.0"]), &[&key]);
    registry.publish(&Package::new("acme/old", "1.1.0").with_protocols(&["4.0", "5.1"]), &[&key]);
    registry.publish(&Package::new("acme/old", "1.2.0").with_protocols(&["4.0"]), &[&key]);
    let host = registry.host();
    let mut texts = Vec::new();
    for (name, version) in [
        ("acme/none", ""),
        ("acme/none", "1.0.0"),
        ("acme/random", "2.0.0"),
        ("acme/random", "~> 3"),
        ("acme/early", ""),
        ("acme/other", ""),
        ("acme/old", ""),
        ("a b/c", ""),
        ("acme/random", "v1"),
    ] {
        texts.push(format!("{name} {version}: {}", context.install_output(&format!("{host}/{name}"), version).await));
    }
    insta::assert_snapshot!(texts.join("\n"), @r#"
    acme/none : provider HOST/acme/none was not found in the registry HOST
    hint: check the spelling of the namespace and type. A private registry may hide providers that your token cannot read.
    acme/none 1.0.0: provider HOST/acme/none was not found in the registry HOST
    hint: check the spelling of the namespace and type. A private registry may hide providers that your token cannot read.
    acme/random 2.0.0: could not find HOST/acme/random 2.0.0: the latest version in the registry HOST is 1.0.0
    hint: select another version, or omit the version to use the latest
    acme/random ~> 3: could not find a version of HOST/acme/random matching ~> 3: the latest version in the registry HOST is 1.0.0
    hint: select another version, or omit the version to use the latest
    acme/early : could not find a stable version of HOST/acme/early: only pre-releases are available in the registry HOST; the latest is 0.1.0-alpha
    hint: to use a pre-release, specify its exact version: 0.1.0-alpha
    acme/other : HOST/acme/other 1.0.0 is not available for PLATFORM in the registry HOST
    hint: select another version; this version is only available for linux_riscv64, plan9_mips
    acme/old : HOST/acme/old 1.2.0 requires plugin protocol 4.0, but only 5 and 6 are supported
    hint: use version 1.1.0
    a b/c : invalid provider address "HOST/a b/c": the namespace "a b" must contain only letters, digits and dashes
    hint: use [HOSTNAME/][NAMESPACE/]TYPE, for example hashicorp/random
    acme/random v1: invalid version constraint "v1": a "v" prefix should not be used when specifying versions
    hint: use a constraint such as 1.2.3, ">= 1.2, < 2.0" or "~> 1.2"
    "#);
}
