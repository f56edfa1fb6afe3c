//! An unpacked provider is hashed at most once, and only if the hash is needed.

use std::fs;
use std::path::PathBuf;

use denobridge_registry::{Checksum, InstallError, Installer, PackageHash, Requirement};
use denobridge_registry_testing::{CertificateAuthority, current_platform};

use super::context::TestContext;

const EXECUTABLE: &str = "terraform-provider-x";

fn setup_mirror() -> (TestContext, Installer, Requirement, PathBuf) {
    let context = TestContext::new(&CertificateAuthority::new());
    let dir = context.path("mirror/unreachable.example/acme/x/1.0.0").join(current_platform());
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join(EXECUTABLE), "one").unwrap();
    context.write_config("provider_installation { filesystem_mirror { path = \"mirror\" } }");
    let installer = Installer::from_environment(&context.environment()).unwrap();
    (context, installer, Requirement::parse("unreachable.example/acme/x", "1.0.0").unwrap(), dir.join(EXECUTABLE))
}

fn expected_hashes(content: &[u8]) -> Vec<PackageHash> {
    vec![PackageHash::of_files([(EXECUTABLE, Checksum::of(content))])]
}

#[tokio::test]
async fn skips_hashing_without_recorded_hashes() {
    let (_machine, installer, requirement, _) = setup_mirror();
    let installer = installer.hash_only_to_verify();
    assert!(installer.install(&requirement).await.unwrap().hashes.is_empty());
    let result = installer.install(&Requirement { recorded: expected_hashes(b"other"), ..requirement }).await;
    assert!(matches!(result, Err(InstallError::NotAsRecorded { .. })), "{result:?}");
}

#[tokio::test]
async fn hashes_once_with_unwritable_cache() {
    for (is_writable, records) in [(true, ".pulumi/dynamic_tf_plugins/.checked"), (false, "fallback")] {
        let (context, installer, requirement, executable) = setup_mirror();
        if !is_writable {
            fs::write(context.path(".pulumi"), "").unwrap();
        }
        let installer = installer.with_checksum_fallback(context.path("fallback"));
        assert_eq!(installer.install(&requirement).await.unwrap().hashes, expected_hashes(b"one"));

        // The marker is returned only if the file is not hashed again.
        let record = fs::read_dir(context.path(records)).unwrap().next().unwrap().unwrap().path();
        let text = fs::read_to_string(&record).unwrap();
        fs::write(&record, text.replace(&Checksum::of(b"one").to_string(), &Checksum::of(b"marker").to_string()))
            .unwrap();
        assert_eq!(installer.install(&requirement).await.unwrap().hashes, expected_hashes(b"marker"));

        fs::write(executable, "changed").unwrap();
        assert_eq!(installer.install(&requirement).await.unwrap().hashes, expected_hashes(b"changed"));
    }
}
