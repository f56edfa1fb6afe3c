//! A user's machine: a home folder, variables and a configuration file of its own.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_registry::{Environment, InstallError, InstalledProvider, Installer, PackageHash, Requirement};
use denobridge_registry_testing::{CertificateAuthority, Registry};
use tempfile::TempDir;

pub(crate) struct TestContext {
    pub home: TempDir,
    pub variables: BTreeMap<String, String>,
}

impl TestContext {
    /// One that trusts an authority.
    pub(crate) fn new(authority: &CertificateAuthority) -> Self {
        let home = tempfile::tempdir().unwrap();
        fs::write(home.path().join("ca.pem"), authority.certificate_pem()).unwrap();
        let mut context = Self { home, variables: BTreeMap::new() };
        context.set_env("HOME", context.path("").to_str().unwrap());
        context.set_env("SSL_CERT_FILE", context.path("ca.pem").to_str().unwrap());
        context.set_env("XDG_DATA_DIRS", context.path("share").to_str().unwrap());
        // Repetitions pause for half a second at first.
        context.set_env("TF_REGISTRY_DISCOVERY_RETRY", "1").set_env("TF_PROVIDER_DOWNLOAD_RETRY", "1");
        context
    }

    pub(crate) fn set_env(&mut self, name: &str, value: &str) -> &mut Self {
        self.variables.insert(name.to_owned(), value.to_owned());
        self
    }

    /// The CLI configuration.
    pub(crate) fn write_config(&self, text: &str) -> &Self {
        fs::write(self.path(".terraformrc"), text).unwrap();
        self
    }

    /// Writes a file below the home folder.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), content).unwrap();
    }

    /// Adds an unpacked provider to a mirror or cache.
    pub(crate) fn write_unpacked_provider(
        &self,
        dir: &str,
        address: &str,
        version: &str,
        platform: &str,
        content: &[u8],
    ) {
        let name = address.rsplit('/').next().unwrap();
        self.write(&format!("{dir}/{address}/{version}/{platform}/terraform-provider-{name}"), content);
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    pub(crate) fn environment(&self) -> Environment {
        Environment::new(self.variables.clone(), self.home.path())
    }

    pub(crate) async fn install_requirement(
        &self,
        requirement: &Requirement,
    ) -> Result<InstalledProvider, InstallError> {
        Installer::from_environment(&self.environment())?.install(requirement).await
    }

    pub(crate) async fn install(&self, address: &str, version: &str) -> Result<InstalledProvider, InstallError> {
        self.install_requirement(&Requirement::parse(address, version)?).await
    }

    pub(crate) async fn install_with_hashes(
        &self,
        address: &str,
        version: &str,
        recorded: &[PackageHash],
    ) -> Result<InstalledProvider, InstallError> {
        let recorded = recorded.to_vec();
        self.install_requirement(&Requirement { recorded, ..Requirement::parse(address, version)? }).await
    }

    pub(crate) async fn install_offline(
        &self,
        address: &str,
        version: &str,
    ) -> Result<InstalledProvider, InstallError> {
        self.install_requirement(&Requirement { offline: true, ..Requirement::parse(address, version)? }).await
    }

    /// What a user is told when it does not work, without what differs from run to run.
    pub(crate) async fn install_output(&self, address: &str, version: &str) -> String {
        match self.install(address, version).await {
            Ok(installed) => {
                format!("installed {}; {}", installed.version, self.normalize(&installed.warnings.join("; ")))
            }
            Err(error) => self.normalize(&error.report()),
        }
    }

    pub(crate) fn normalize(&self, text: &str) -> String {
        let text = text.replace(self.home.path().to_str().unwrap(), "HOME");
        let patterns = [
            (r"localhost:\d+", "HOST"),
            (r"\b[0-9a-f]{64}\b", "SUM"),
            (r"h1:[0-9A-Za-z+/=]{44}", "h1:SUM"),
            (r"\b[0-9A-F]{16}\b", "KEY"),
            (r"(linux|darwin|windows)_(amd64|arm64)", "PLATFORM"),
        ];
        patterns.iter().fold(text, |text, (pattern, name)| {
            regex::Regex::new(pattern).unwrap().replace_all(&text, *name).into_owned()
        })
    }

    /// The cache's folder for a version.
    pub(crate) fn cache_path(&self, address: &str, version: &str) -> PathBuf {
        self.path(".pulumi/dynamic_tf_plugins").join(address).join(version)
    }

    /// The names in a folder, in order.
    pub(crate) fn file_names(&self, dir: &Path) -> Vec<String> {
        let entries = fs::read_dir(dir).into_iter().flatten().flatten();
        let mut names: Vec<_> = entries.map(|entry| self.normalize(&entry.file_name().to_string_lossy())).collect();
        names.sort();
        names
    }
}

/// An authority, a registry that it vouches for, and a machine that trusts it.
pub(crate) async fn setup_registry() -> (CertificateAuthority, Registry, TestContext) {
    let authority = CertificateAuthority::new();
    let registry = Registry::start(&authority).await;
    let context = TestContext::new(&authority);
    (authority, registry, context)
}
