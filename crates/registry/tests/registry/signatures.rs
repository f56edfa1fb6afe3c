//! What must hold for an archive from a registry to be unpacked.

use denobridge_registry_testing::{Package, SigningKey, current_platform};

use super::context::setup_registry;

#[tokio::test]
async fn accepts_any_listed_key_or_subkey() {
    let (_authority, registry, context) = setup_registry().await;
    let (one, other) = (SigningKey::new(), SigningKey::with_subkey());
    registry.publish(&Package::new("acme/primary", "1.0.0"), &[&one]);
    registry.publish(&Package::new("acme/subkey", "1.0.0"), &[&other]);
    registry.publish(&Package::new("acme/rsa", "1.0.0"), &[&SigningKey::rsa()]);
    registry.publish_signed(&Package::new("acme/second", "1.0.0"), Some(&other), &[&one, &other]);
    let both = Package::new("acme/platforms", "1.0.0").for_platforms(&[&current_platform(), "plan9_mips"]);
    registry.publish(&both, &[&one]);
    for name in ["acme/primary", "acme/subkey", "acme/rsa", "acme/second"] {
        let installed = context.install(&format!("{}/{name}", registry.host()), "").await.unwrap();
        assert_eq!(installed.warnings, [""; 0], "{name}");
    }
    let hashes = context.install(&format!("{}/acme/platforms", registry.host()), "").await.unwrap().hashes;
    let kinds: Vec<_> = hashes.iter().map(|hash| context.normalize(&hash.to_string())).collect();
    assert_eq!(kinds, ["zh:SUM", "h1:SUM"], "both platforms have the same archive here");
}

#[tokio::test]
async fn rejects_improperly_signed_packages() {
    let (_authority, registry, context) = setup_registry().await;
    let (key, stranger) = (SigningKey::new(), SigningKey::new());
    registry.publish_signed(&Package::new("acme/stranger", "1.0.0"), Some(&stranger), &[&key]);
    registry.publish(&Package::new("acme/unsigned", "1.0.0"), &[]);
    registry.publish(&Package::new("acme/revoked", "1.0.0"), &[&SigningKey::revoked()]);
    registry.publish(&Package::new("acme/certifier", "1.0.0"), &[&SigningKey::certification_only()]);
    registry.publish(&Package::new("acme/sha1", "1.0.0"), &[&SigningKey::rsa().with_sha1()]);
    for name in ["garbled", "forged", "unlisted", "replaced"] {
        registry.publish(&Package::new(&format!("acme/{name}"), "1.0.0"), &[&key]);
    }
    registry.replace_file("terraform-provider-garbled_1.0.0_SHA256SUMS.sig", b"no signature");
    let forged = format!("{}  terraform-provider-forged_1.0.0_{}.zip\n", "0".repeat(64), current_platform());
    registry.replace_file("terraform-provider-forged_1.0.0_SHA256SUMS", forged.as_bytes());
    registry.replace_file("terraform-provider-unlisted_1.0.0_SHA256SUMS", b"");
    let archive = Package::new("acme/replaced", "1.0.0").with_executable(b"evil").build_archive();
    registry.replace_file(&format!("terraform-provider-replaced_1.0.0_{}.zip", current_platform()), &archive);
    let mut texts = Vec::new();
    for name in ["stranger", "unsigned", "revoked", "certifier", "sha1", "garbled", "forged", "unlisted", "replaced"] {
        texts
            .push(format!("{name}: {}", context.install_output(&format!("{}/acme/{name}", registry.host()), "").await));
        let dir = context.cache_path(&registry.host(), "acme").join(name).join("1.0.0");
        let left = context.file_names(&dir);
        assert!(left.iter().all(|name| name.ends_with(".lock")), "{left:?}");
    }
    insta::assert_snapshot!(texts.join("\n"), @"
    stranger: failed to verify HOST/acme/stranger 1.0.0 from the registry HOST: the checksum file is not signed by any of the registry's keys (KEY)
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    unsigned: failed to verify HOST/acme/unsigned 1.0.0 from the registry HOST: the registry did not provide a signing key
    hint: ask the registry's operator to publish the signing key, or install the provider from a `filesystem_mirror`. Only registry.opentofu.org may serve unsigned providers, and only if OPENTOFU_ENFORCE_GPG_VALIDATION is not true.
    revoked: failed to verify HOST/acme/revoked 1.0.0 from the registry HOST: the signing key KEY was revoked
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    certifier: failed to verify HOST/acme/certifier 1.0.0 from the registry HOST: the signing key KEY is not authorized for signing
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    sha1: failed to verify HOST/acme/sha1 1.0.0 from the registry HOST: the signature uses the insecure hash algorithm SHA1
    hint: ask the author to sign with SHA-256, or set DENOBRIDGE_PROVIDER_ALLOW_SHA1=true to accept SHA-1 signatures
    garbled: failed to verify HOST/acme/garbled 1.0.0 from the registry HOST: failed to parse the signature of the checksum file: not enough bytes in buffer: armor header
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    forged: failed to verify HOST/acme/forged 1.0.0 from the registry HOST: the checksum file lists SUM for terraform-provider-forged_1.0.0_PLATFORM.zip, but the registry reports SUM
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    unlisted: failed to verify HOST/acme/unlisted 1.0.0 from the registry HOST: the checksum file does not list terraform-provider-unlisted_1.0.0_PLATFORM.zip
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    replaced: failed to verify HOST/acme/replaced 1.0.0 from https://HOST/files/terraform-provider-replaced_1.0.0_PLATFORM.zip: checksum mismatch: expected zh:SUM, found zh:SUM
    hint: retry the download; if the mismatch persists, the package may have been tampered with
    ");
}

#[tokio::test]
async fn detects_modified_checksum_list() {
    let (_authority, registry, context) = setup_registry().await;
    let package = Package::new("acme/random", "1.0.0");
    registry.publish(&package, &[&SigningKey::new()]);
    let checksum = {
        use sha2::Digest as _;
        sha2::Sha256::digest(package.build_archive()).iter().map(|byte| format!("{byte:02x}")).collect::<String>()
    };
    // The same entry, in other words: the list still has the archive.
    let list = format!("{checksum} *{}\n", package.archive_name(&current_platform()));
    registry.replace_file("terraform-provider-random_1.0.0_SHA256SUMS", list.as_bytes());
    insta::assert_snapshot!(context.install_output(&format!("{}/acme/random", registry.host()), "").await, @"
    failed to verify HOST/acme/random 1.0.0 from the registry HOST: the signature from key KEY does not match the checksum file
    hint: the package may have been tampered with; contact the registry's operator, or select another version
    ");
}

#[tokio::test]
async fn expired_key_warns_unless_enforced() {
    let (_authority, registry, mut context) = setup_registry().await;
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&SigningKey::expired()]);
    let address = format!("{}/acme/random", registry.host());
    context.set_env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "true");
    let enforced = context.install_output(&address, "").await;
    context.set_env("OPENTOFU_ENFORCE_GPG_EXPIRATION", "");
    let tolerated = context.install_output(&address, "").await;
    insta::assert_snapshot!(format!("{enforced}\n{tolerated}"), @"
    failed to verify HOST/acme/random 1.0.0 from the registry HOST: the key KEY has expired, and OPENTOFU_ENFORCE_GPG_EXPIRATION is true
    hint: ask the author for a new key, or unset OPENTOFU_ENFORCE_GPG_EXPIRATION to continue with a warning
    installed 1.0.0; HOST/acme/random is signed, but the key KEY has expired
    hint: set OPENTOFU_ENFORCE_GPG_EXPIRATION=true to make this an error
    ");
}

#[tokio::test]
async fn accepts_valid_key_among_expired_keys() {
    let (_authority, registry, context) = setup_registry().await;
    let (good, expired) = (SigningKey::new(), SigningKey::expired());
    registry.publish_signed(&Package::new("acme/random", "1.0.0"), Some(&good), &[&expired, &good]);
    let installed = context.install(&format!("{}/acme/random", registry.host()), "").await.unwrap();
    assert_eq!(installed.warnings, [""; 0]);
}

#[tokio::test]
async fn sha1_requires_opt_in() {
    let (_authority, registry, mut context) = setup_registry().await;
    let (key, package) = (SigningKey::rsa().with_sha1(), Package::new("acme/random", "1.0.0"));
    let address = format!("{}/acme/random", registry.host());
    context.set_env("DENOBRIDGE_PROVIDER_ALLOW_SHA1", "true");
    registry.publish(&package, &[&key]);
    registry.replace_file("terraform-provider-random_1.0.0_SHA256SUMS.sig", &key.sign(b"another document"));
    assert!(context.install_output(&address, "").await.contains("does not match the checksum file"));
    registry.publish(&package, &[&key]);
    insta::assert_snapshot!(context.install_output(&address, "").await, @"installed 1.0.0; accepting the insecure SHA-1 signature of HOST/acme/random because DENOBRIDGE_PROVIDER_ALLOW_SHA1 is set");
}

#[tokio::test]
async fn expired_sha1_signature_warns_about_both() {
    let (_authority, registry, mut context) = setup_registry().await;
    let key = SigningKey::rsa().with_past_expiration().with_sha1();
    registry.publish(&Package::new("acme/random", "1.0.0"), &[&key]);
    context.set_env("DENOBRIDGE_PROVIDER_ALLOW_SHA1", "true");

    let output = context.install_output(&format!("{}/acme/random", registry.host()), "").await;

    assert!(output.contains("is signed, but the key KEY has expired"), "{output}");
    assert!(output.contains("accepting the insecure SHA-1 signature"), "{output}");
}
