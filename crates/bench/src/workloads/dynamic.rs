//! The cost of a script resource, compared with the Python dynamic provider that it replaces.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use xtask::process;
use xtask::project::install_binary;
use xtask::tools::{Tool, ToolPaths};

use crate::bench::BenchContext;
use crate::readme_script;
use crate::table::Table;
use crate::usage;

const SCRIPT_PROGRAM: &str = include_str!("../scripts/script_program.py");
const DYNAMIC_PROGRAM: &str = include_str!("../scripts/dynamic_program.py");
const DYNAMIC_PROVIDER: &str = include_str!("../scripts/dynamic_provider.py");

/// The plugin that runs dynamic providers. Pulumi's installer adds it, but the tests build the CLI from source.
const DYNAMIC_LAUNCHER: &str = "#!/bin/sh\nexec \"$PULUMI_PYTHON_CMD\" -u -m pulumi.dynamic \"$@\"\n";

/// The distribution metadata that pip would install, from which an SDK reads its version.
const SDK_METADATA: &str = "Metadata-Version: 2.1\nName: pulumi_glue\nVersion: 1.0.0\n";

/// Each step's name, its Pulumi command, and the text that the files must have afterwards.
const STEPS: [(&str, &str, Option<&str>); 4] = [
    ("create", "up --yes", Some("first")),
    ("preview", "preview --refresh --expect-no-changes", Some("first")),
    ("update", "up --yes", Some("second")),
    ("destroy", "destroy --yes", None),
];

const SAMPLING_INTERVAL: Duration = Duration::from_millis(100);

const TOOLS: [Tool; 5] = [Tool::Deno, Tool::Pulumi, Tool::PulumiPython, Tool::LanguageHosts, Tool::LanguagePackages];

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&TOOLS)?;
    let mut table = new_table();

    let projects = [with_scripts(bench, &tools, 1, "shared")?, with_dynamic_providers(bench, &tools, 1)?];
    for count in [1, bench.scaled(100)] {
        let [script, dynamic] = bench.measure_cases(&projects, |project| project.measure(count))?;

        table.add_row(&format!("{count} × script"), &script)?;
        table.add_row(&format!("{count} × dynamic provider"), &dynamic)?;
        table.add_target(&format!("CPU for {count}, script / dynamic provider"), script.ratio(&dynamic, "total")?, 1.0);
    }
    Ok(table)
}

/// Compares programs that have one resource of each of many types.
pub(super) fn run_types(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&TOOLS)?;
    let types = bench.scaled(20);

    let projects = [
        with_scripts(bench, &tools, types, "shared")?,
        with_scripts(bench, &tools, types, "isolated")?,
        with_dynamic_providers(bench, &tools, types)?,
    ];
    let [shared, isolated, dynamic] = bench.measure_cases(&projects, |project| project.measure(types))?;

    let mut table = new_table();
    table.add_row(&format!("{types} shared scripts"), &shared)?;
    table.add_row(&format!("{types} isolated scripts"), &isolated)?;
    table.add_row(&format!("{types} dynamic providers"), &dynamic)?;
    table.add_target("CPU, shared scripts / dynamic providers", shared.ratio(&dynamic, "total")?, 1.0);
    Ok(table)
}

fn new_table() -> Table {
    let steps = STEPS.map(|(name, ..)| (name, name));
    let columns = [&steps[..], &[("total", "total"), ("peak PSS, MiB", "peak_mib")]].concat();
    Table::new("CPU seconds of all processes for a Python program", &columns)
}

fn with_scripts<'t>(bench: &BenchContext, tools: &'t ToolPaths, types: usize, process: &str) -> Result<Project<'t>> {
    let project = Project::new(bench, tools, SCRIPT_PROGRAM, types)?;
    project.add_package(process)?;

    // The warm-up fills the caches of Deno, Python and denobridge.
    project.measure(types)?;
    Ok(project)
}

fn with_dynamic_providers<'t>(bench: &BenchContext, tools: &'t ToolPaths, types: usize) -> Result<Project<'t>> {
    let project = Project::new(bench, tools, DYNAMIC_PROGRAM, types)?;
    fs::write(project.dir.join("dynamic_provider.py"), DYNAMIC_PROVIDER)?;
    project.measure(types)?;
    Ok(project)
}

/// A Python project with an empty stack.
struct Project<'t> {
    dir: PathBuf,
    tools: &'t ToolPaths,
    /// The number of resource types, which the resources use in turn.
    types: usize,
}

impl<'t> Project<'t> {
    fn new(bench: &BenchContext, tools: &'t ToolPaths, program: &str, types: usize) -> Result<Self> {
        let dir = bench.create_temp_dir()?;
        let bin = dir.join("bin");
        fs::create_dir(&bin)?;
        fs::create_dir(dir.join("files"))?;
        fs::write(dir.join("Pulumi.yaml"), "name: bench\nruntime: python\n")?;
        fs::write(dir.join("__main__.py"), program)?;

        let host = tools.get(Tool::PulumiPython)?.join("pulumi-language-python");
        install_binary(&host, &bin, "pulumi-language-python")?;
        bench.link_pulumi_plugin(&bin)?;
        write_executable(&bin.join("pulumi-resource-pulumi-python"), DYNAMIC_LAUNCHER)?;

        let project = Self { dir, tools, types };
        process::capture(&mut project.pulumi("stack init bench")?)?.into_stdout()?;
        Ok(project)
    }

    /// Writes the script package, generates its SDK and grants its permissions.
    fn add_package(&self, process_mode: &str) -> Result<()> {
        let manifest = json!({
            "version": "1.0.0",
            "edition": 3,
            "process": process_mode,
            "permissions": { "*": ["read=files", "write=files"] },
        });
        readme_script::write_package(&self.dir.join("glue"), &manifest, self.types)?;

        // Pulumi's own Python host is too old to generate the SDK of a parameterized package.
        let generators = self.dir.join("generators");
        fs::create_dir(&generators)?;
        install_binary(self.tools.get(Tool::LanguageHosts)?, &generators, "pulumi-language-python")?;

        let mut generate =
            self.pulumi("package gen-sdk ./bin/pulumi-resource-denobridge --language python -- ./glue")?;
        process::capture(generate.env("PATH", self.tools.path_env(&[&generators])?))?.into_stdout()?;

        let metadata = self.dir.join("sdk/python/pulumi_glue-1.0.0.dist-info");
        fs::create_dir(&metadata)?;
        fs::write(metadata.join("METADATA"), SDK_METADATA)?;

        process::capture(&mut self.pulumi("config set --path glue:permissions.all true")?)?.into_stdout()?;
        Ok(())
    }

    /// Runs all steps for `count` resources, and returns the CPU seconds of each.
    fn measure(&self, count: usize) -> Result<Value> {
        let mut measurements = json!({});
        let mut total = 0.0;
        let mut peak: f64 = 0.0;

        for (name, arguments, text) in STEPS {
            let mut command = self.pulumi(arguments)?;
            command.env("FILE_COUNT", count.to_string()).env("FILE_TEXT", text.unwrap_or_default());
            command.env("TYPE_COUNT", self.types.to_string());

            let usage = usage::measure(&mut command, SAMPLING_INTERVAL, |processes| {
                peak = peak.max(usage::total_pss_mib(&processes));
            })?;
            let seconds = usage.cpu.as_secs_f64();

            for index in 0..count {
                let found = fs::read_to_string(self.dir.join(format!("files/{index}"))).ok();
                ensure!(found.as_deref() == text, "after the {name}, file {index} has {found:?} instead of {text:?}");
            }

            measurements[name] = json!(seconds);
            total += seconds;
        }

        measurements["total"] = json!(total);
        measurements["peak_mib"] = json!(peak);
        Ok(measurements)
    }

    fn pulumi(&self, arguments: &str) -> Result<Command> {
        let mut command = Command::new(self.tools.get(Tool::Pulumi)?);
        xtask::pulumi::isolate(&mut command, &self.dir.join("home"), &self.dir);
        process::remove_env_vars(&mut command, &["DENOBRIDGE_"]);

        command.env("PATH", self.tools.path_env(&[&self.dir.join("bin")])?);
        command.env("PULUMI_PYTHON_CMD", self.tools.get(Tool::LanguagePackages)?.join("venv/bin/python"));
        command.env("PYTHONPATH", self.dir.join("sdk/python")).env("PIP_DISABLE_PIP_VERSION_CHECK", "1");
        command.current_dir(&self.dir).args(["--non-interactive", "--color=never"]).args(arguments.split(' '));
        Ok(command)
    }
}

fn write_executable(path: &Path, text: &str) -> Result<()> {
    fs::write(path, text)?;

    #[cfg(unix)]
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o755))?;
    Ok(())
}
