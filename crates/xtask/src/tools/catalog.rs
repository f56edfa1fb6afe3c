//! The tools, their sources, and the pinned versions of conda-forge packages.

use anyhow::{Context, Result};
use denobridge_archive::Platform;

use super::python;

/// Third-party providers, installed as `.tools/providers/terraform-provider-NAME`.
const PROVIDERS: [(&str, &str); 10] = [
    ("archive", "2.8.0"),
    ("aws", "6.46.0"),
    ("cloudinit", "2.4.0"),
    ("kubernetes", "3.1.0"),
    ("local", "2.9.0"),
    ("postgresql", "1.26.0"),
    ("random", "3.9.0"),
    ("restapi", "3.0.0"),
    ("tls", "4.3.0"),
    ("vault", "5.9.0"),
];

/// Further providers, of which only the SDKs are tested.
const SDK_PROVIDERS: [(&str, &str); 3] = [("helm", "3.1.2"), ("http", "3.6.0"), ("null", "3.3.0")];

/// The servers and ShellCheck.
const SERVERS_ENV: CondaEnvironment = CondaEnvironment {
    dir: "conda",
    packages: &[
        "etcd==3.4.16",
        "kubernetes-server==1.34.3",
        "openssl==3.6.5",
        "postgresql==18.6",
        "shellcheck==0.11.0",
        "vault==2.0.1",
    ],
};

/// Gitea and the Git that it runs, which stays off PATH.
const GITEA_ENV: CondaEnvironment = CondaEnvironment { dir: "gitea", packages: &["gitea==1.25.5"] };

/// Pulumi's language host for Python. The environment also has an older CLI, so it stays off PATH.
const PYTHON_HOST_ENV: CondaEnvironment =
    CondaEnvironment { dir: "python-host", packages: &["pulumi-sdk-python==3.125.0"] };

/// The tools of the policy guide's pipelines. The environment also has a Terraform, so it stays off PATH.
const PIPELINES_ENV: CondaEnvironment = CondaEnvironment {
    dir: "pipelines",
    packages: &["conftest==0.68.0", "mise==2026.4.3", "terraform==1.15.5", "terragrunt==1.0.6"],
};

const DOTNET_ENV: CondaEnvironment = CondaEnvironment { dir: "dotnet", packages: &["dotnet-sdk==10.0.401"] };

/// Rust with the standard libraries of other platforms. conda-forge is behind `rust-version`, so its builds ignore that.
const CROSS_TOOLCHAIN: CondaEnvironment = CondaEnvironment {
    dir: "cross",
    packages: &[
        "rust==1.96.0",
        "rust-src==1.96.0",
        "rust-std-aarch64-apple-darwin==1.96.0",
        "rust-std-aarch64-unknown-linux-gnu==1.96.0",
        "rust-std-x86_64-apple-darwin==1.96.0",
        "rust-std-x86_64-pc-windows-msvc==1.96.0",
    ],
};

/// Relocates Wine during its installation.
pub(super) const PATCHELF: &str = "patchelf==0.19.2";

/// A program that the tests, the demo or the benchmarks need.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    /// Runs the scripts.
    Deno,
    /// The oldest supported Deno, which the permission tests also run.
    OldestDeno,
    /// The Terraform version that the tests run on.
    Terraform,
    /// The oldest supported Terraform version, which runs a few cases.
    OldestTerraform,
    /// The prebuilt OpenTofu that the default suite runs.
    OpenTofu,
    /// A newer OpenTofu for optional tasks, which takes minutes to build.
    OpenTofuFromSource,
    /// The Pulumi CLI.
    Pulumi,
    /// Pulumi's language host for YAML programs.
    PulumiYaml,
    /// The `bin` directory of Pulumi's language host for Python programs.
    PulumiPython,
    /// The `bin` directory of the Gitea server.
    Gitea,
    /// The `bin` directory of Conftest, mise and Terragrunt.
    Pipelines,
    /// The directory of the npm and PyPI packages that Pulumi programs import, and of their type checkers.
    LanguagePackages,
    /// Pulumi's SDK generators for several languages, in one executable.
    LanguageHosts,
    /// Pulumi's language host for Java.
    PulumiJava,
    /// Pulumi's language host for .NET, of which only the generator is used.
    PulumiDotnet,
    /// The directory of the JAR files that Java SDKs need.
    JavaLibraries,
    /// The `bin` directory of the .NET SDK, for its C# compiler.
    DotnetSdk,
    /// A small third-party provider, and the baseline of the script benchmark.
    TimeProvider,
    /// A test provider written with terraform-plugin-framework.
    EverythingProvider,
    /// A test provider written with terraform-plugin-sdk.
    ClassicProvider,
    /// The baseline of the framework benchmark, written with terraform-plugin-framework.
    BenchProvider,
    /// The terraform-plugin-framework side of the framework's differential test.
    ParityProvider,
    /// Pulumi's own bridge, for the differential test, migration tests and benchmarks.
    GoBridge,
    /// One of `PROVIDERS` or `SDK_PROVIDERS`.
    Provider(&'static str),
    /// A large provider for the benchmarks and the SDK tests.
    GoogleProvider,
    /// A second large provider for the benchmarks and the SDK tests.
    AzureProvider,
    /// The AWS provider version that the recorded schemas use.
    AwsProviderV3,
    /// An AWS provider version built with terraform-plugin-sdk v1.
    AwsProviderV2,
    /// The `bin` directory of the servers and ShellCheck.
    CondaEnvironment,
    /// The `bin` directory of a Rust toolchain that can compile for the other release platforms.
    CrossToolchain,
    /// The interpreter of a virtual environment with Zig and cargo-zigbuild.
    Zig,
    /// The directory of Wine, qemu and the C library for ARM64.
    Emulators,
    /// Deno for an emulated platform.
    DenoFor(Platform),
    /// OpenTofu for Wine, which takes minutes to build.
    WindowsOpenTofu,
    /// Checks GitHub Actions workflows.
    Actionlint,
    /// Checks the licences and sources of dependencies.
    CargoDeny,
    /// Checks links.
    Lychee,
    /// Builds the manual as a site.
    MdBook,
    /// The interpreter of a virtual environment with moto, pytest, Ruff and mypy.
    Python,
}

/// How a tool is installed.
pub(super) enum ToolSource {
    Deno,
    OldestDeno,
    DenoFor(Platform),
    Emulators,
    WindowsOpenTofu,
    Go,
    CondaProgram(CondaProgram),
    CondaEnvironment(CondaEnvironment),
    Python(python::VirtualEnv),
    LanguagePackages,
    JavaLibraries,
}

/// conda-forge packages that are installed together. The solver chooses the versions of their shared libraries.
pub(super) struct CondaEnvironment {
    /// The directory below `.tools/`.
    pub dir: &'static str,
    pub packages: &'static [&'static str],
}

/// A self-contained executable in a conda-forge package.
pub(super) struct CondaProgram {
    pub package: String,
    pub version: &'static str,
    /// The file name, without a version or platform suffix.
    pub executable: String,
    /// The destination directory below `.tools/`.
    pub dir: &'static str,
}

impl Tool {
    /// The tools that the end-to-end cases need, the slowest to install last.
    pub fn for_tests() -> impl Iterator<Item = Self> {
        let downloads = [Self::Terraform, Self::OldestTerraform, Self::OpenTofu, Self::Deno, Self::OldestDeno];
        let providers = [Self::TimeProvider, Self::EverythingProvider, Self::ClassicProvider];
        downloads.into_iter().chain(providers).chain([Self::PulumiYaml, Self::Pulumi])
    }

    /// Third-party providers and the servers that they manage. These take several gigabytes.
    pub fn for_real_providers() -> impl Iterator<Item = Self> {
        [Self::Python, Self::CondaEnvironment].into_iter().chain(PROVIDERS.map(|(name, _)| Self::Provider(name)))
    }

    /// The tools that `cargo xtask test --extended` needs.
    pub fn for_ci() -> impl Iterator<Item = Self> {
        Self::for_real_providers()
            .chain([Self::Actionlint, Self::CargoDeny, Self::Lychee])
            .chain([Self::PulumiPython, Self::Gitea, Self::Pipelines, Self::LanguagePackages])
            .chain(Self::for_tests())
            .chain([Self::ParityProvider, Self::LanguageHosts])
    }

    /// The tools that `cargo xtask test --all` needs.
    pub fn for_all_suites() -> impl Iterator<Item = Self> {
        Self::for_ci().chain([Self::GoBridge])
    }

    /// The tools that `cargo xtask languages` needs.
    pub fn for_languages() -> impl Iterator<Item = Self> {
        let providers = SDK_PROVIDERS.map(|(name, _)| Self::Provider(name));

        Self::for_all_suites()
            .chain([Self::JavaLibraries, Self::DotnetSdk, Self::GoogleProvider, Self::AzureProvider])
            .chain(providers)
            .chain([Self::PulumiJava, Self::PulumiDotnet])
    }

    /// A unique name, used in messages and for the tool's stamp.
    pub fn name(self) -> String {
        let name = match self {
            Self::Deno => "deno",
            Self::OldestDeno => "deno-oldest",
            Self::Terraform => "terraform",
            Self::OldestTerraform => "terraform-1.11",
            Self::OpenTofu => "tofu-1.11",
            Self::OpenTofuFromSource => "tofu",
            Self::Pulumi => "pulumi",
            Self::PulumiYaml => "pulumi-language-yaml",
            Self::PulumiPython => "python-host-environment",
            Self::Pipelines => "pipelines-environment",
            Self::Gitea => "gitea-environment",
            Self::LanguagePackages => "languages-environment",
            Self::LanguageHosts => "pulumi-language-hosts",
            Self::PulumiJava => "pulumi-language-java",
            Self::PulumiDotnet => "pulumi-language-dotnet",
            Self::JavaLibraries => "java-environment",
            Self::DotnetSdk => "dotnet-environment",
            Self::TimeProvider => "terraform-provider-time",
            Self::EverythingProvider => "terraform-provider-everything",
            Self::ClassicProvider => "terraform-provider-classic",
            Self::BenchProvider => "terraform-provider-bench",
            Self::ParityProvider => "terraform-provider-parity",
            Self::GoBridge => "pulumi-resource-terraform-provider",
            Self::Provider(name) => return format!("terraform-provider-{name}"),
            Self::GoogleProvider => "terraform-provider-google",
            Self::AzureProvider => "terraform-provider-azurerm",
            Self::AwsProviderV3 => "terraform-provider-aws-3",
            Self::AwsProviderV2 => "terraform-provider-aws-2",
            Self::CondaEnvironment => "conda-environment",
            Self::CrossToolchain => "cross-environment",
            Self::Zig => "zig-environment",
            Self::Emulators => "emulators-environment",
            Self::DenoFor(platform) => return format!("deno-{platform}"),
            Self::WindowsOpenTofu => "tofu-windows_amd64",
            Self::MdBook => "mdbook",
            Self::CargoDeny => "cargo-deny",
            Self::Lychee => "lychee",
            Self::Actionlint => "actionlint",
            Self::Python => "python-environment",
        };
        name.to_owned()
    }

    pub(super) fn source(self) -> Result<ToolSource> {
        let conda = |package: &str, version, executable: &str, dir| {
            ToolSource::CondaProgram(CondaProgram {
                package: package.to_owned(),
                version,
                executable: executable.to_owned(),
                dir,
            })
        };
        let provider = |name, version, dir| {
            let package = Self::Provider(name).name();
            conda(&package, version, &package, dir)
        };

        Ok(match self {
            Self::Terraform => conda("terraform", "1.15.5", "terraform", "bin"),
            Self::OldestTerraform => conda("terraform", "1.11.2", "terraform", "terraform-1.11"),
            Self::OpenTofu => conda("opentofu", "1.11.5", "tofu", "bin"),
            Self::GoogleProvider => provider("google", "7.33.0", "peers"),
            Self::AzureProvider => provider("azurerm", "4.74.0", "peers"),
            Self::AwsProviderV3 => provider("aws", "3.39.0", "peers/aws-3"),
            Self::AwsProviderV2 => provider("aws", "2.70.0", "peers/aws-2"),
            Self::Provider(name) => {
                let (_, version) = PROVIDERS
                    .into_iter()
                    .chain(SDK_PROVIDERS)
                    .find(|(pinned, _)| *pinned == name)
                    .with_context(|| format!("provider {name} has no pinned version"))?;
                provider(name, version, "providers")
            }
            Self::Deno => ToolSource::Deno,
            Self::OldestDeno => ToolSource::OldestDeno,
            Self::CondaEnvironment => ToolSource::CondaEnvironment(SERVERS_ENV),
            Self::CrossToolchain => ToolSource::CondaEnvironment(CROSS_TOOLCHAIN),
            Self::Zig => ToolSource::Python(python::ZIG_ENV),
            Self::Emulators => ToolSource::Emulators,
            Self::DenoFor(platform) => ToolSource::DenoFor(platform),
            Self::WindowsOpenTofu => ToolSource::WindowsOpenTofu,
            Self::PulumiPython => ToolSource::CondaEnvironment(PYTHON_HOST_ENV),
            Self::Pipelines => ToolSource::CondaEnvironment(PIPELINES_ENV),
            Self::Gitea => ToolSource::CondaEnvironment(GITEA_ENV),
            Self::LanguagePackages => ToolSource::LanguagePackages,
            Self::JavaLibraries => ToolSource::JavaLibraries,
            Self::DotnetSdk => ToolSource::CondaEnvironment(DOTNET_ENV),
            Self::MdBook => conda("mdbook", "0.5.2", "mdbook", "bin"),
            Self::CargoDeny => conda("cargo-deny", "0.19.0", "cargo-deny", "bin"),
            Self::Lychee => conda("lychee", "0.23.0", "lychee", "bin"),
            Self::Actionlint => conda("actionlint", "1.7.12", "actionlint", "bin"),
            Self::Python => ToolSource::Python(python::TEST_ENV),
            Self::Pulumi
            | Self::PulumiYaml
            | Self::LanguageHosts
            | Self::PulumiJava
            | Self::PulumiDotnet
            | Self::TimeProvider
            | Self::EverythingProvider
            | Self::ClassicProvider
            | Self::BenchProvider
            | Self::ParityProvider
            | Self::OpenTofuFromSource
            | Self::GoBridge => ToolSource::Go,
        })
    }
}
