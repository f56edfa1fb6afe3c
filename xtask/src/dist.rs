//! `cargo xtask dist`: packages denobridge in the layout that each registry expects.
//!
//! | folder | for | files |
//! |---|---|---|
//! | `terraform` | the Terraform and OpenTofu registries | a zip for each platform, the manifest, `SHA256SUMS` and its signature |
//! | `pulumi` | Pulumi's plugin downloads | a tar.gz for each platform, and checksums |
//! | `cli` | direct downloads | the same, with the executable named `denobridge`, and shell completions |
//!
//! Only the host platform is built; pass executables for other platforms with `--binary`. The output is reproducible.

mod notices;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use clap::Args;
use denobridge_release::{Content, Entry, Packager, Target, UNSIGNED_NOTICE, require_empty};

use crate::process;
use crate::project::{Profile, Project};

/// The workspace version.
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The build-time variable that sets the plugin download URL in the Pulumi schema.
const DOWNLOAD_URL_ENV_VAR: &str = "DENOBRIDGE_PLUGIN_DOWNLOAD_URL";

/// Each shell and the file name under which it looks for the completion script.
const COMPLETIONS: [(&str, &str); 4] = [
    ("bash", "denobridge.bash"),
    ("fish", "denobridge.fish"),
    ("powershell", "denobridge.ps1"),
    ("zsh", "_denobridge"),
];

/// Arguments of `cargo xtask dist`.
#[derive(Args)]
pub(crate) struct Options {
    /// The output folder. Must be empty or not exist.
    #[arg(long, value_name = "FOLDER", default_value = "dist")]
    out: PathBuf,
    /// Package this executable for a Go-style platform, such as linux_arm64=PATH, instead of building. May be repeated.
    #[arg(long, value_name = "PLATFORM=PATH")]
    binary: Vec<Target>,
    /// Sign the checksums with this command, such as a gpg wrapper. It receives the checksum file as its last argument
    /// and must write a detached signature to FILE.sig.
    #[arg(long, value_name = "COMMAND")]
    sign: Option<String>,
    /// The URL from which Pulumi downloads the plugin, such as github://api.github.com/OWNER/REPOSITORY.
    #[arg(long, value_name = "URL")]
    download_url: Option<String>,
}

impl Options {
    /// Builds for this platform, without a signature.
    pub(crate) fn unsigned(out: &Path) -> Self {
        Self { out: out.to_owned(), binary: Vec::new(), sign: None, download_url: None }
    }
}

/// The files that accompany the executable.
#[derive(Default)]
struct ExtraFiles {
    /// For every archive.
    licences: Vec<Entry>,
    /// For the archives that people unpack themselves.
    manual: Vec<Entry>,
}

/// Builds and packages the release.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    require_empty(&options.out)?;
    let mut binaries = options.binary.clone();
    if binaries.is_empty() {
        binaries.push(build(project, options.download_url.as_deref())?);
    }
    for file in
        write_artifacts(&options.out, &binaries, &collect_extra_files(project, &binaries)?, options.sign.as_deref())?
    {
        println!("{}", file.display());
    }
    if options.sign.is_none() {
        println!("{UNSIGNED_NOTICE}");
    }
    Ok(())
}

fn build(project: &Project, download_url: Option<&str>) -> Result<Target> {
    let mut cargo = project.cargo();
    // Cargo passes its environment to the compiler, where `option_env!` reads the variable.
    cargo.envs(download_url.map(|url| (DOWNLOAD_URL_ENV_VAR, url)));
    let program = project.build_with(cargo, "denobridge", "denobridge", Profile::Dist)?;
    let (system, architecture) = current_platform();
    Ok(Target { system: system.to_owned(), architecture: architecture.to_owned(), program })
}

/// Go's names for this operating system and architecture.
fn current_platform() -> (&'static str, &'static str) {
    let system = if std::env::consts::OS == "macos" { "darwin" } else { std::env::consts::OS };
    let architecture = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    (system, architecture)
}

fn collect_extra_files(project: &Project, binaries: &[Target]) -> Result<ExtraFiles> {
    let entry = |name: &str, content| Entry { name: name.to_owned(), content, is_program: false };
    let copied = |name: &str| entry(name, Content::File(project.path(name)));
    let third_party = entry("THIRD-PARTY-LICENSES", Content::Bytes(notices::third_party_licences(project)?.into()));
    let runnable = binaries.iter().find(|target| (&*target.system, &*target.architecture) == current_platform());
    let program = match runnable {
        Some(target) => std::path::absolute(&target.program)?,
        None => project.build_binary(Profile::Dev)?,
    };
    let mut manual = vec![copied("README.md"), copied("CHANGELOG.md")];
    for (shell, file) in COMPLETIONS {
        let script = process::capture(Command::new(&program).args(["completions", shell]))?.into_stdout()?;
        manual.push(entry(&format!("completions/{file}"), Content::Bytes(script.into())));
    }
    Ok(ExtraFiles { licences: vec![copied("LICENSE-APACHE"), copied("LICENSE-MIT"), third_party], manual })
}

/// Writes all files and returns them in order.
fn write_artifacts(out: &Path, binaries: &[Target], extras: &ExtraFiles, sign: Option<&str>) -> Result<Vec<PathBuf>> {
    let plugins = Packager { name: "denobridge", version: VERSION, targets: binaries, files: &extras.licences };
    let mut files = plugins.terraform(&out.join("terraform"), sign)?;
    files.extend(plugins.pulumi(&out.join("pulumi"), None)?);
    let all = [extras.licences.as_slice(), &extras.manual].concat();
    files.extend(Packager { files: &all, ..plugins }.cli(&out.join("cli"))?);
    Ok(files)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn client_libraries_have_workspace_version() {
        for file in ["script-sdk/deno.json", "script-sdk/src/version.ts", "clients/python/pyproject.toml"] {
            let text = fs::read_to_string(Project::locate().path(file)).unwrap();
            let line = text.lines().find(|line| line.to_lowercase().contains("version") && line.contains('"'));
            assert!(line.unwrap().contains(&format!("\"{VERSION}\"")), "{file} has another version");
        }
    }

    fn fake_binaries(dir: &Path) -> Vec<Target> {
        let path = dir.join("program");
        fs::write(&path, "program").unwrap();
        ["linux_amd64", "windows_amd64"]
            .map(|platform| format!("{platform}={}", path.display()).parse().unwrap())
            .into()
    }

    #[test]
    fn file_names_match_registry_conventions() {
        let dir = tempfile::tempdir().unwrap();
        let out = dir.path().join("dist");
        let files = write_artifacts(&out, &fake_binaries(dir.path()), &ExtraFiles::default(), None).unwrap();
        let names: Vec<String> =
            files.iter().map(|file| file.strip_prefix(&out).unwrap().to_string_lossy().replace(VERSION, "V")).collect();
        assert_eq!(
            names,
            [
                "terraform/terraform-provider-denobridge_V_linux_amd64.zip",
                "terraform/terraform-provider-denobridge_V_windows_amd64.zip",
                "terraform/terraform-provider-denobridge_V_manifest.json",
                "terraform/terraform-provider-denobridge_V_SHA256SUMS",
                "pulumi/pulumi-resource-denobridge-vV-linux-amd64.tar.gz",
                "pulumi/pulumi-resource-denobridge-vV-windows-amd64.tar.gz",
                "pulumi/SHA256SUMS",
                "cli/denobridge-vV-linux-amd64.tar.gz",
                "cli/denobridge-vV-windows-amd64.tar.gz",
                "cli/SHA256SUMS",
            ]
        );
        let again =
            write_artifacts(&dir.path().join("again"), &fake_binaries(dir.path()), &ExtraFiles::default(), None)
                .unwrap();
        for (one, other) in files.iter().zip(&again) {
            assert_eq!(fs::read(one).unwrap(), fs::read(other).unwrap(), "{}", one.display());
        }
    }

    #[cfg(unix)]
    #[test]
    fn checksums_verify_and_can_be_signed() {
        let dir = tempfile::tempdir().unwrap();
        let signer = dir.path().join("sign.sh");
        fs::write(&signer, "cp \"$1\" \"$1.sig\"\n").unwrap();
        let out = dir.path().join("dist");
        let files = write_artifacts(
            &out,
            &fake_binaries(dir.path()),
            &ExtraFiles::default(),
            Some(&format!("sh {}", signer.display())),
        )
        .unwrap();
        assert!(files.iter().any(|file| file.to_string_lossy().ends_with("SHA256SUMS.sig")));
        let checked = std::process::Command::new("sha256sum")
            .args(["--check", "--strict"])
            .arg(format!("terraform-provider-denobridge_{VERSION}_SHA256SUMS"))
            .current_dir(out.join("terraform"))
            .output()
            .unwrap();
        assert!(checked.status.success(), "{checked:?}");
        let error =
            write_artifacts(&dir.path().join("more"), &fake_binaries(dir.path()), &ExtraFiles::default(), Some("true"))
                .unwrap_err();
        assert!(error.to_string().contains("did not create"), "{error}");
    }
}
