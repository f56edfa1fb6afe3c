//! Builds tools from Go modules with committed checksums: third-party programs in `tests/tools/` and test providers in
//! `tests/providers/`.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use sha2::{Digest, Sha256};

use super::Tool;
use super::store::{self, InstallSpec, ToolStore};
use crate::project::Project;
use crate::{files, process};

/// The build settings of a tool.
struct GoProgram {
    /// The directory that contains the `go.mod` file.
    pin: &'static str,
    /// The pinned module, whose version is the program's.
    module: &'static str,
    /// The import path of the `main` package.
    package: &'static str,
    /// The string variable that holds the program's version, which releases set at link time.
    version_variable: Option<&'static str>,
    /// The folder below `.tools/`: peers are kept off PATH.
    dir: &'static str,
}

/// The package path of a program whose source is in this repository.
const LOCAL_PACKAGE: &str = ".";

/// Disables inlining and debug information outside the standard library, which saves about a third of the compile time.
/// Programs that the benchmarks measure must not use these flags.
const FAST_BUILD_FLAGS: [&str; 2] = ["-gcflags=all=-l -dwarf=false", "-gcflags=std="];

/// Saves compile time in the Pulumi CLI's cloud SDKs, which no test calls.
const CLOUD_SDK_FLAGS: [&str; 5] = [
    "-tags=disable_grpc_modules",
    "-gcflags=cloud.google.com/...=-N -l -dwarf=false",
    "-gcflags=github.com/Azure/...=-N -l -dwarf=false",
    "-gcflags=github.com/aws/...=-N -l -dwarf=false",
    "-gcflags=google.golang.org/api/...=-N -l -dwarf=false",
];

/// The Go workspace in which a module is built, if its directory has this file.
const WORKSPACE_FILE: &str = "fast-start.work";

/// The modules that are built with [`FAST_BUILD_FLAGS`].
const FAST_BUILD_MODULES: [&str; 4] =
    ["tests/tools/java-dotnet", "tests/tools/languages", "tests/tools/pulumi", "tests/tools/pulumi-yaml"];

/// Returns the compiler flags of the module in `dir`. Go compiles a dependency again for each set of flags.
pub fn go_flags(dir: &Path) -> &'static [&'static str] {
    if FAST_BUILD_MODULES.iter().any(|module| dir.ends_with(module)) { &FAST_BUILD_FLAGS } else { &[] }
}

fn go_program(tool: Tool) -> Result<GoProgram> {
    Ok(match tool {
        Tool::Pulumi => GoProgram {
            pin: "tests/tools/pulumi",
            module: "github.com/pulumi/pulumi/pkg/v3",
            package: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi",
            version_variable: Some("github.com/pulumi/pulumi/sdk/v3/go/common/version.Version"),
            dir: "bin",
        },
        Tool::PulumiYaml => GoProgram {
            pin: "tests/tools/pulumi-yaml",
            module: "github.com/pulumi/pulumi-yaml",
            package: "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml",
            version_variable: Some("github.com/pulumi/pulumi-yaml/pkg/version.Version"),
            dir: "bin",
        },
        Tool::LanguageHosts => GoProgram {
            pin: "tests/tools/languages",
            module: "github.com/pulumi/pulumi/pkg/v3",
            package: LOCAL_PACKAGE,
            version_variable: None,
            dir: "peers",
        },
        Tool::PulumiJava => GoProgram {
            pin: "tests/tools/java-dotnet",
            module: "github.com/pulumi/pulumi-java",
            package: "github.com/pulumi/pulumi-java/pkg/cmd/pulumi-language-java",
            version_variable: None,
            dir: "peers",
        },
        Tool::PulumiDotnet => GoProgram {
            pin: "tests/tools/java-dotnet",
            module: "github.com/pulumi/pulumi-dotnet/pulumi-language-dotnet/v3",
            package: "github.com/pulumi/pulumi-dotnet/pulumi-language-dotnet/v3",
            version_variable: None,
            dir: "peers",
        },
        Tool::TimeProvider => GoProgram {
            pin: "tests/tools/terraform-provider-time",
            module: "github.com/hashicorp/terraform-provider-time",
            package: "github.com/hashicorp/terraform-provider-time",
            version_variable: None,
            dir: "bin",
        },
        Tool::EverythingProvider => GoProgram {
            pin: "tests/providers/everything",
            module: "github.com/hashicorp/terraform-plugin-framework",
            package: LOCAL_PACKAGE,
            version_variable: None,
            dir: "bin",
        },
        Tool::ClassicProvider => GoProgram {
            pin: "tests/providers/classic",
            module: "github.com/hashicorp/terraform-plugin-sdk/v2",
            package: LOCAL_PACKAGE,
            version_variable: None,
            dir: "bin",
        },
        Tool::OpenTofuFromSource => GoProgram {
            pin: "tests/tools/opentofu",
            module: "github.com/opentofu/opentofu",
            package: "github.com/opentofu/opentofu/cmd/tofu",
            version_variable: None,
            dir: "opentofu",
        },
        Tool::GoBridge => GoProgram {
            pin: "tests/tools/go-bridge",
            module: "github.com/pulumi/pulumi-terraform-bridge/v3",
            package: "github.com/pulumi/pulumi-terraform-bridge/v3/dynamic",
            version_variable: None,
            dir: "peers",
        },
        Tool::BenchProvider => GoProgram {
            pin: "tests/tools/bench-provider",
            module: "github.com/hashicorp/terraform-plugin-framework",
            package: LOCAL_PACKAGE,
            version_variable: None,
            dir: "peers",
        },
        Tool::ParityProvider => GoProgram {
            pin: "tests/tools/parity-provider",
            module: "github.com/hashicorp/terraform-plugin-framework",
            package: LOCAL_PACKAGE,
            version_variable: None,
            dir: "peers",
        },
        _ => bail!("{} is not built from Go modules", tool.name()),
    })
}

/// Returns the install spec of a tool, with a fingerprint of its current sources.
pub(super) fn install_spec(project: &Project, tool: Tool) -> Result<InstallSpec> {
    let program = go_program(tool)?;
    let pin = project.path(program.pin);
    let read = |name: &str| {
        let path = pin.join(name);
        std::fs::read_to_string(&path).with_context(|| format!("failed to read {}", path.display()))
    };

    let go_mod = read("go.mod")?;
    let go_sum = read("go.sum")?;
    let version = required_version(&go_mod, program.module)
        .with_context(|| format!("{} does not require {}", pin.join("go.mod").display(), program.module))?;
    let source = read_sources(&pin)?;

    let mut digest = Sha256::new();
    let pinned = [go_mod.as_str(), &go_sum, program.package, program.version_variable.unwrap_or_default()];
    for part in pinned.into_iter().chain(source.iter().map(String::as_str)) {
        digest.update(part.as_bytes());
        digest.update([0]);
    }
    let fingerprint = hex::encode(digest.finalize());

    let path = store::executable_path(program.dir, &tool.name());
    Ok(InstallSpec { name: tool.name(), path, version: version.to_owned(), fingerprint })
}

/// The contents of a module's Go files and workspace, in a stable order.
fn read_sources(dir: &Path) -> Result<Vec<String>> {
    let files = files::find(dir, &|name| name.ends_with(".go") || name == WORKSPACE_FILE)?;

    files
        .iter()
        .map(|file| std::fs::read_to_string(file).with_context(|| format!("failed to read {}", file.display())))
        .collect()
}

/// Builds the tool in a temporary directory and installs it atomically.
pub(super) fn build(project: &Project, store: &ToolStore, tool: Tool, spec: &InstallSpec) -> Result<PathBuf> {
    build_in(&project.path(go_program(tool)?.pin), store, tool, spec)
}

/// Returns the newest release of the tool's module.
pub(super) fn newest_version(project: &Project, tool: Tool) -> Result<String> {
    ensure_installed()?;
    let program = go_program(tool)?;

    let mut list = Command::new("go");
    list.args(["list", "-m", "-f", "{{.Version}}"]).arg(format!("{}@latest", program.module));
    list.current_dir(project.path(program.pin)).env("GOWORK", "off");

    Ok(process::capture(&mut list)?.into_stdout()?.trim().to_owned())
}

/// Builds the version in `spec` instead of the pinned one.
///
/// Upgrading a copy of the pinned module keeps its `replace` directives, and reuses most of Go's build cache.
pub(super) fn build_version(project: &Project, store: &ToolStore, tool: Tool, spec: &InstallSpec) -> Result<PathBuf> {
    let program = go_program(tool)?;
    let module = store.temp_dir()?;
    for name in ["go.mod", "go.sum"] {
        std::fs::copy(project.path(program.pin).join(name), module.path().join(name))?;
    }

    let mut upgrade = Command::new("go");
    upgrade.arg("get").arg(format!("{}@{}", program.package, spec.version));
    process::capture(upgrade.current_dir(&module).env("GOWORK", "off"))?.into_stdout()?;

    build_in(module.path(), store, tool, spec)
}

/// Builds the tool with the `go.mod` in `module`.
fn build_in(module: &Path, store: &ToolStore, tool: Tool, spec: &InstallSpec) -> Result<PathBuf> {
    ensure_installed()?;
    let program = go_program(tool)?;
    println!("{:<36} {:<10} building from Go modules …", tool.name(), spec.version);

    let work = store.temp_dir()?;
    let binary = work.path().join(tool.name());

    // The symbol tables are a third of the size and serve no test.
    let mut linker_flags = "-s -w".to_owned();
    if let Some(variable) = program.version_variable {
        linker_flags.push_str(&format!(" -X {variable}={}", spec.version));
    }

    let mut build = Command::new("go");
    build.current_dir(module);
    build.arg("build").args(go_flags(Path::new(program.pin))).env("GOGC", "400");
    // As in the tools' own releases. A static executable also starts sooner.
    build.env("CGO_ENABLED", "0");
    if tool == Tool::Pulumi {
        build.args(CLOUD_SDK_FLAGS);
    }

    // Fail if the modules do not match the committed checksums.
    build.args(["-mod=readonly", "-ldflags", &linker_flags, "-o"]).arg(&binary).arg(program.package);

    // A user's go.work would add other modules.
    let workspace = module.join(WORKSPACE_FILE);
    build.env("GOWORK", if workspace.exists() { &workspace } else { Path::new("off") });
    process::run(&mut build)?;

    store.commit(spec, &binary)
}

pub(super) fn ensure_installed() -> Result<()> {
    if process::find_on_path("go").is_none() {
        bail!("go is not on PATH\nhint: install Go 1.27 or newer from https://go.dev/dl/");
    }

    Ok(())
}

/// The version in a `require` line, within a block or alone.
fn required_version<'text>(go_mod: &'text str, module: &str) -> Option<&'text str> {
    go_mod.lines().find_map(|line| {
        let mut words = line.trim().trim_start_matches("require ").split_whitespace();
        if words.next()? == module { words.next() } else { None }
    })
}

#[cfg(test)]
mod tests {
    use super::required_version;

    #[test]
    fn parses_block_and_inline_requirements() {
        let go_mod = "module m\nrequire a.example/one v1.2.3\nrequire (\n\ta.example/two v0.1.0 // indirect\n)\n\
                      replace a.example/one => a.example/fork v9.9.9\n";
        assert_eq!(required_version(go_mod, "a.example/one"), Some("v1.2.3"));
        assert_eq!(required_version(go_mod, "a.example/two"), Some("v0.1.0"));
        assert_eq!(required_version(go_mod, "a.example/o"), None);
    }
}
