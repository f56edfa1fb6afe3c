//! A Terraform project that uses a script package.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value as Json, json};
use xtask::terraform::isolate;
use xtask::tools::{Tool, ToolPaths};

use crate::bench::BenchContext;
use crate::terraform::TerraformCpu;
use crate::usage;

const PROVIDER: &str = r#"
terraform {
  required_providers { demo = { source = "denobridge.invalid/local/demo" } }
}
provider "demo" {
  url         = "URL"
  permissions = { all = true }
}
"#;

/// A Terraform project whose script package is in the subdirectory `demo` and has a `url` setting.
pub(crate) struct PackageProject {
    pub dir: PathBuf,
    binary: PathBuf,
    tools: ToolPaths,
}

impl PackageProject {
    pub(crate) fn new(bench: &BenchContext) -> Result<Self> {
        Self::with_binary(bench, bench.binary()?)
    }

    /// Creates a project for the given denobridge executable.
    pub(crate) fn with_binary(bench: &BenchContext, binary: PathBuf) -> Result<Self> {
        let dir = bench.create_temp_dir()?;
        let mirror =
            format!("provider_installation {{\n filesystem_mirror {{ path = {:?} }}\n}}\n", dir.join("mirror"));
        std::fs::write(dir.join("terraform.rc"), mirror)?;

        let tools = bench.install_tools(&[Tool::Terraform, Tool::Deno])?;
        Ok(Self { dir, binary, tools })
    }

    /// Creates a project whose package has one script, which may send requests to `url`.
    pub(crate) fn with_script(bench: &BenchContext, name: &str, script: &str) -> Result<Self> {
        let project = Self::new(bench)?;
        let package = project.dir.join("demo");
        let manifest =
            json!({"config": {"properties": {"url": {"type": "string"}}}, "permissions": {"*": ["net={url}"]}});

        std::fs::create_dir(&package)?;
        std::fs::write(package.join("denobridge.json"), manifest.to_string())?;
        std::fs::write(package.join(name), script)?;
        Ok(project)
    }

    /// Installs the package and creates the resources.
    pub(crate) fn deploy(&self, url: &str, resources: &str) -> Result<()> {
        self.install(url, resources)?;
        self.terraform(&["apply", "-auto-approve"])?;
        Ok(())
    }

    /// Writes the configuration, and installs the package.
    pub(crate) fn install(&self, url: &str, resources: &str) -> Result<()> {
        std::fs::write(self.dir.join("main.tf"), PROVIDER.replace("URL", url) + resources)?;

        self.denobridge(&["dev", "demo", "--mirror", "mirror"])?;
        self.terraform(&["init"])?;
        Ok(())
    }

    /// Measures a plan, which must be empty.
    pub(crate) fn plan(&self) -> Result<Json> {
        self.terraform(&["plan", "-detailed-exitcode"])
    }

    pub(crate) fn denobridge(&self, arguments: &[&str]) -> Result<Json> {
        self.measure(Command::new(&self.binary).args(arguments))
    }

    pub(crate) fn terraform(&self, arguments: &[&str]) -> Result<Json> {
        self.measure(Command::new(self.tools.get(Tool::Terraform)?).args(arguments))
    }

    fn measure(&self, command: &mut Command) -> Result<Json> {
        isolate(command, &self.dir.join("terraform.rc"));
        command.current_dir(&self.dir).env("PATH", self.tools.path_env(&[])?);

        let mut peak: f64 = 0.0;
        let mut host_cpu = TerraformCpu::default();
        let usage = usage::measure(command, Duration::from_millis(20), |processes| {
            host_cpu.sample(&processes);
            peak = peak.max(usage::total_pss_mib(&processes));
        })?;

        let mut measurements = usage.to_json();
        measurements["provider_cpu_s"] = json!(host_cpu.remaining_secs(usage.cpu));
        measurements["peak_mib"] = json!(peak);
        Ok(measurements)
    }
}
