//! Makes Deno trust the certificate authorities that denobridge's own downloads trust.
//!
//! By default, Deno trusts only Mozilla's authorities. Its `system` store adds those of the operating system, but
//! ignores most files in `SSL_CERT_DIR` and fails if `SSL_CERT_FILE` is unusable. Deno therefore receives custom
//! certificates as one file in the cache.

use std::collections::BTreeMap;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};

use denobridge_http::custom_certificates;
use denobridge_process::files::write_if_changed;
use sha2::{Digest as _, Sha256};

use crate::install::{cache_folder, fallback_cache};

const STORE_ENV_VAR: &str = "DENO_TLS_CA_STORE";
const CERT_ENV_VAR: &str = "DENO_CERT";

/// The cache subfolder for certificate bundles.
const BUNDLES_DIR: &str = "certificates";

/// The cache folder, and the values of `SSL_CERT_FILE` and `SSL_CERT_DIR`.
type BundleSource = (Option<PathBuf>, [Option<OsString>; 2]);

/// The bundles that this process has stored, so that it reads and hashes the certificates only once.
static BUNDLES: Mutex<BTreeMap<BundleSource, PathBuf>> = Mutex::new(BTreeMap::new());

/// Adds the certificate settings to a Deno command. Call this after setting the command's other variables.
///
/// Does nothing if the user configured Deno's certificates.
pub fn share_trust(deno: &mut Command) {
    let setting = trust_setting(&|name| effective_variable(deno, name), cache_folder().as_deref());
    deno.envs(setting);
}

/// Returns the value that the command sets, or else the value that it inherits.
fn effective_variable(command: &Command, name: &str) -> Option<OsString> {
    match command.get_envs().find(|(key, _)| *key == name) {
        Some((_, value)) => value.map(ToOwned::to_owned),
        None => env::var_os(name),
    }
}

/// Returns the variable to add to an environment.
fn trust_setting(
    variable: &dyn Fn(&str) -> Option<OsString>,
    cache: Option<&Path>,
) -> Option<(&'static str, OsString)> {
    if variable(STORE_ENV_VAR).is_some() || variable(CERT_ENV_VAR).is_some() {
        return None;
    }

    let source = (cache.map(Path::to_owned), ["SSL_CERT_FILE", "SSL_CERT_DIR"].map(variable));
    let mut bundles = BUNDLES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(bundle) = bundles.get(&source).filter(|bundle| bundle.is_file()) {
        return Some((CERT_ENV_VAR, bundle.into()));
    }

    let Some(certificates) = custom_certificates(variable) else {
        return Some((STORE_ENV_VAR, "mozilla,system".into()));
    };

    // Without a writable cache, Deno keeps its defaults. Many scripts need no other authority.
    let cache = cache?;
    let bundle = store_bundle(cache, &certificates).or_else(|| store_bundle(&fallback_cache(cache)?, &certificates))?;
    bundles.insert(source, bundle.clone());
    Some((CERT_ENV_VAR, bundle.into()))
}

/// Stores a bundle under its checksum, so that processes with different settings never share a file.
fn store_bundle(cache: &Path, pem: &str) -> Option<PathBuf> {
    let digest = hex::encode(Sha256::digest(pem));
    let path = cache.join(BUNDLES_DIR).join(format!("{digest}.pem"));

    write_if_changed(&path, pem.as_bytes()).ok()?;
    Some(path)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use denobridge_registry_testing::{CertificateAuthority, Response, Server};
    use denobridge_test_macros::needs;

    use super::*;
    use crate::tests::{deno, oldest_deno};

    fn setting_for(variables: &[(&str, &str)], cache: &Path) -> Option<(&'static str, OsString)> {
        let lookup = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.into());
        trust_setting(&lookup, Some(cache))
    }

    #[test]
    fn uses_system_store_by_default() {
        let cache = tempfile::tempdir().unwrap();
        let defaults = [("SSL_CERT_FILE", "/etc/ssl/certs/ca-certificates.crt"), ("SSL_CERT_DIR", "/etc/ssl/certs")];

        assert_eq!(setting_for(&[], cache.path()), Some((STORE_ENV_VAR, "mozilla,system".into())));
        if defaults.iter().all(|(_, path)| Path::new(path).exists()) {
            assert_eq!(setting_for(&defaults, cache.path()), setting_for(&[], cache.path()));
        }
        assert_eq!(fs::read_dir(&cache).unwrap().count(), 0);
    }

    #[test]
    fn reuses_bundle_until_deleted() {
        let cache = tempfile::tempdir().unwrap();
        let file = cache.path().join("company.pem");
        let bundle_for_new_authority = || {
            fs::write(&file, CertificateAuthority::new().certificate_pem()).unwrap();
            setting_for(&[("SSL_CERT_FILE", file.to_str().unwrap())], cache.path()).unwrap().1
        };

        let first = bundle_for_new_authority();
        assert_eq!(bundle_for_new_authority(), first);

        fs::remove_file(&first).unwrap();
        assert!(Path::new(&bundle_for_new_authority()).is_file());
    }

    #[test]
    fn keeps_deno_settings() {
        for (name, value) in [(STORE_ENV_VAR, "mozilla"), (CERT_ENV_VAR, "own.pem")] {
            let mut command = Command::new("deno");
            command.env(name, value).env("SSL_CERT_FILE", "company.pem");

            share_trust(&mut command);

            assert_eq!(effective_variable(&command, name), Some(value.into()));
            assert_eq!(command.get_envs().count(), 2);
        }
    }

    #[needs(deno, oldest_deno)]
    #[tokio::test]
    async fn imports_from_private_authority() {
        let authority = CertificateAuthority::new();
        let module =
            |_: &_| Response::bytes(b"console.log('imported')".into()).header("Content-Type", "text/javascript");
        let server = Server::start(&authority, module).await;

        // Deno's own loader would reject the malformed block, and skip a file whose name is not a hash.
        let home = tempfile::tempdir().unwrap();
        let path = |name: &str| home.path().join(name).to_str().unwrap().to_owned();
        let malformed = "-----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n";
        write_if_changed(path("dir/ca.crt").as_ref(), [malformed, authority.certificate_pem()].concat().as_bytes())
            .unwrap();

        let (file, dir, missing) = (path("dir/ca.crt"), path("dir"), path("missing"));
        let cases: [(&[(&str, &str)], bool); 3] = [
            (&[("SSL_CERT_FILE", &file)], true),
            (&[("SSL_CERT_FILE", &missing), ("SSL_CERT_DIR", &dir)], true),
            (&[("SSL_CERT_FILE", &missing)], false),
        ];

        for program in [deno(), oldest_deno()] {
            for (variables, is_trusted) in cases {
                let mut command = tokio::process::Command::new(&program);
                command.args(["run", "--reload", "--no-config", "--allow-import", &format!("{}/a.js", server.url())]);
                command.env_remove(STORE_ENV_VAR).env_remove(CERT_ENV_VAR).env_remove("SSL_CERT_DIR");
                command.envs([("DENO_DIR", path("deno").as_str()), ("DENO_NO_UPDATE_CHECK", "1"), ("NO_PROXY", "*")]);
                command.envs(variables.iter().copied()).envs(setting_for(variables, home.path()));

                let output = command.output().await.unwrap();
                let stderr = String::from_utf8_lossy(&output.stderr);
                assert_eq!(output.stdout == b"imported\n", is_trusted, "{variables:?}: {stderr}");
                assert_eq!(stderr.contains("UnknownIssuer"), !is_trusted, "{variables:?}: {stderr}");
            }
        }
    }
}
