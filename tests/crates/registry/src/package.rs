//! Archives of providers.

use std::io::{Cursor, Write as _};
use std::path::Path;

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

/// A version of a provider, for this platform unless another is named.
#[derive(Clone, Debug)]
pub struct Package {
    pub(crate) namespace: String,
    pub(crate) provider_type: String,
    pub(crate) version: String,
    pub(crate) platforms: Vec<String>,
    pub(crate) protocols: Vec<String>,
    files: Vec<(String, Vec<u8>)>,
    links: Vec<(String, String)>,
    renamed: Vec<(Vec<u8>, Vec<u8>)>,
}

/// This platform, as registries name it.
#[must_use]
pub fn current_platform() -> String {
    let system = if cfg!(target_os = "macos") { "darwin" } else { std::env::consts::OS };
    let architecture = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    format!("{system}_{architecture}")
}

impl Package {
    /// A provider whose executable is a script that prints its version.
    ///
    /// # Panics
    /// The name is not `NAMESPACE/TYPE`.
    #[must_use]
    pub fn new(name: &str, version: &str) -> Self {
        let (namespace, provider_type) = name.split_once('/').unwrap();
        Self {
            namespace: namespace.to_owned(),
            provider_type: provider_type.to_owned(),
            version: version.to_owned(),
            platforms: vec![current_platform()],
            protocols: vec!["5.0".to_owned()],
            files: Vec::new(),
            links: Vec::new(),
            renamed: Vec::new(),
        }
        .with_executable(format!("#!/bin/sh\necho {version}\n").as_bytes())
    }

    /// Replaces the executable.
    #[must_use]
    pub fn with_executable(mut self, content: &[u8]) -> Self {
        let name = format!("terraform-provider-{}_v{}", self.provider_type, self.version);
        self.files.retain(|(known, _)| *known != name);
        self.with_file(&name, content)
    }

    /// Reads the executable from a file.
    ///
    /// # Panics
    /// The file cannot be read.
    #[must_use]
    pub fn with_executable_from(self, path: &Path) -> Self {
        let content = std::fs::read(path).unwrap();
        self.with_executable(&content)
    }

    /// Adds a file.
    #[must_use]
    pub fn with_file(mut self, name: &str, content: &[u8]) -> Self {
        self.files.push((name.to_owned(), content.to_vec()));
        self
    }

    /// Adds a symbolic link, which precedes all files in the archive.
    #[must_use]
    pub fn with_symlink(mut self, name: &str, target: &str) -> Self {
        self.links.push((name.to_owned(), target.to_owned()));
        self
    }

    /// Replaces a name in the finished archive with one of the same length, which may be a duplicate or not UTF-8.
    #[must_use]
    pub fn rename_entry(mut self, from: &[u8], to: &[u8]) -> Self {
        self.renamed.push((from.to_vec(), to.to_vec()));
        self
    }

    /// Removes all files.
    #[must_use]
    pub fn without_files(mut self) -> Self {
        self.files.clear();
        self
    }

    /// Sets the platforms. Their archives differ only in name.
    #[must_use]
    pub fn for_platforms(mut self, platforms: &[&str]) -> Self {
        self.platforms = platforms.iter().map(|platform| (*platform).to_owned()).collect();
        self
    }

    /// Sets the plugin protocol versions.
    #[must_use]
    pub fn with_protocols(mut self, protocols: &[&str]) -> Self {
        self.protocols = protocols.iter().map(|protocol| (*protocol).to_owned()).collect();
        self
    }

    /// The name of its archive.
    #[must_use]
    pub fn archive_name(&self, platform: &str) -> String {
        format!("terraform-provider-{}_{}_{platform}.zip", self.provider_type, self.version)
    }

    /// Its archive.
    #[must_use]
    pub fn build_archive(&self) -> Vec<u8> {
        let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, target) in &self.links {
            writer.add_symlink(name, target, SimpleFileOptions::default()).unwrap();
        }
        for (name, content) in &self.files {
            let mode = if name.starts_with("terraform-provider-") { 0o755 } else { 0o644 };
            writer.start_file(name, SimpleFileOptions::default().unix_permissions(mode)).unwrap();
            writer.write_all(content).unwrap();
        }
        let mut archive = writer.finish().unwrap().into_inner();
        for (from, to) in &self.renamed {
            while let Some(at) = archive.windows(from.len()).position(|window| window == from) {
                archive[at..at + from.len()].copy_from_slice(to);
            }
        }
        archive
    }
}
