//! `cargo xtask dist`: packages denobridge in the layout that each registry expects.
//!
//! | folder | for | files |
//! |---|---|---|
//! | `terraform` | the Terraform and OpenTofu registries | a zip for each platform, the manifest, `SHA256SUMS` and its signature |
//! | `pulumi` | Pulumi's plugin downloads | a tar.gz for each platform, and checksums |
//! | `cli` | direct downloads | the same, with the executable named `denobridge`, and shell completions |
//! | `pypi` | pip and uv | a wheel for each platform |
//! | `npm` | npm and pnpm | a tarball for each platform |
//! | `npm/umbrella` | the npm registry | the `denobridge` package, and the platform packages that it depends on |
//!
//! The same executables always produce the same files.

mod executables;
mod notices;
pub(crate) mod npm;
mod package;
pub(crate) mod wheel;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, ensure};
use clap::Args;
use denobridge_archive::{Content, Entry, Packager, Platform, Target, UNSIGNED_NOTICE, require_empty};

pub(crate) use self::executables::Executables;
pub(crate) use self::package::DENO_VERSION;
use crate::project::{Profile, Project};
use crate::{docs, process};

/// The workspace version.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");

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
    pub(crate) out: PathBuf,
    #[command(flatten)]
    pub(crate) executables: Executables,
    /// Sign the checksums with this command, such as a gpg wrapper. It receives the checksum file as its last argument
    /// and must write a detached signature to FILE.sig.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) sign: Option<String>,
    /// Also write the packages for the npm registry: `denobridge`, and the platform packages that it installs.
    #[arg(long)]
    pub(crate) npm_umbrella: bool,
    /// The URL of the source repository, for the metadata of the wheels and npm packages.
    #[arg(long, value_name = "URL")]
    pub(crate) repository: Option<String>,
}

impl Options {
    /// Builds for this platform, without a signature.
    pub(crate) fn unsigned(out: &Path) -> Self {
        Self {
            out: out.to_owned(),
            executables: Executables::default(),
            sign: None,
            npm_umbrella: false,
            repository: None,
        }
    }
}

/// The files that accompany the executable.
#[derive(Default)]
struct ExtraFiles {
    /// The licence files, which every archive includes.
    licences: Vec<Entry>,
    /// The documentation and shell completions, which only the CLI archives include.
    manual: Vec<Entry>,
}

/// Builds and packages the release.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    require_empty(&options.out)?;
    ensure!(
        !options.npm_umbrella || options.executables.cover_all_platforms(),
        "the npm umbrella package needs a package for every platform\nhint: pass --target all, or --binary for each platform"
    );

    let binaries = options.executables.collect(project)?;
    let extras = collect_extra_files(project, &binaries)?;
    let release = Packager { name: "denobridge", version: VERSION, targets: &binaries, files: &extras.licences };
    let repository = options.repository.as_deref();

    let mut files = write_artifacts(&options.out, &binaries, &extras, options.sign.as_deref())?;
    files.extend(write_packages(&release, repository, &options.out)?);
    if options.npm_umbrella {
        files.extend(npm::write_for_registry(&release, repository, &options.out.join(npm::REGISTRY_DIR))?);
    }

    for file in files {
        println!("{}", file.display());
    }
    if options.sign.is_none() {
        println!("{UNSIGNED_NOTICE}");
    }

    Ok(())
}

/// Writes the wheel and the npm package of each platform, and returns their paths.
pub(crate) fn write_packages(release: &Packager<'_>, repository: Option<&str>, out: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for target in release.targets {
        let Some(platform) = Platform::from_target(target) else {
            println!("no wheel or npm package: {} is not a release platform", target.platform_name());
            continue;
        };

        files.push(wheel::write(release, repository, platform, &target.program, &out.join("pypi"))?);
        files.push(npm::write_standalone(release, repository, platform, &target.program, &out.join("npm"))?);
    }

    Ok(files)
}

/// The licence files that every archive and package includes.
pub(crate) fn licence_files(project: &Project) -> Result<Vec<Entry>> {
    let third_party = package::text_entry("THIRD-PARTY-LICENSES", &notices::third_party_licences(project)?);

    Ok(vec![project_file(project, "LICENSE-APACHE"), project_file(project, "LICENSE-MIT"), third_party])
}

fn project_file(project: &Project, name: &str) -> Entry {
    Entry { name: name.to_owned(), content: Content::File(project.path(name)), is_program: false }
}

fn collect_extra_files(project: &Project, binaries: &[Target]) -> Result<ExtraFiles> {
    let runnable = binaries.iter().find(|target| **target == Target::for_current_platform(target.program.clone()));
    let program = match runnable {
        Some(target) => std::path::absolute(&target.program)?,
        None => project.build_binary(Profile::Dev)?,
    };

    let mut manual =
        Vec::from(["README.md", "CHANGELOG.md", "docs/upgrade.md"].map(|name| project_file(project, name)));
    manual.extend(docs::specifications(project)?.iter().map(|path| project_file(project, path)));

    for (shell, file) in COMPLETIONS {
        let script = process::capture(Command::new(&program).args(["completions", shell]))?.into_stdout()?;
        manual.push(package::text_entry(format!("completions/{file}"), &script));
    }

    Ok(ExtraFiles { licences: licence_files(project)?, manual })
}

/// Writes the archives and their checksums, and returns them in order.
fn write_artifacts(out: &Path, binaries: &[Target], extras: &ExtraFiles, sign: Option<&str>) -> Result<Vec<PathBuf>> {
    let plugins = Packager { name: "denobridge", version: VERSION, targets: binaries, files: &extras.licences };
    let mut files = plugins.terraform(&out.join("terraform"), sign, &|_| Vec::new())?;
    files.extend(plugins.pulumi(&out.join("pulumi"), None, &|_| Vec::new())?);

    let cli_files = [extras.licences.as_slice(), &extras.manual].concat();
    let packager = Packager { files: &cli_files, ..plugins };
    files.extend(packager.cli(&out.join("cli"))?);
    Ok(files)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn client_libraries_have_workspace_version() {
        for file in
            ["libraries/typescript/deno.json", "libraries/typescript/src/version.ts", "libraries/python/pyproject.toml"]
        {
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
