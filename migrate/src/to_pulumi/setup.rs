//! Prepares the destination project: its program, packages, stack and configuration. Each step skips what exists.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use denobridge_process::files::copy_atomically;

use super::plan::Plan;
use super::program::{Program, Variable};
use crate::console::Console;
use crate::names::snake_case;
use crate::package::Plugin;
use crate::pulumi::deployment::Deployment;
use crate::pulumi::project::Project;
use crate::pulumi::{Setting, Stack, command};
use crate::work_folder::WorkFolder;
use crate::{Error, Options, Result};

/// This file exists from the generation of a project until its state is written.
const UNFINISHED: &str = "unfinished";

const PROJECT_FILE: &str = "Pulumi.yaml";

pub(super) type Settings = BTreeMap<String, Setting>;

pub(super) struct Setup<'a> {
    pub options: &'a Options,
    pub stack: &'a Stack<'a>,
    pub folder: &'a WorkFolder,
    pub plan: &'a Plan,
    pub program: &'a Program,
    pub language: &'a str,
}

impl Setup<'_> {
    fn is_generated(&self) -> bool {
        self.folder.path(UNFINISHED).exists()
    }

    /// Generates the project if there is none, and adds the missing packages. Returns whether the project is new.
    pub async fn project(&self, plugins: &[Plugin], console: &mut Console) -> Result<(Project, bool)> {
        let folder = &self.options.pulumi_folder;
        let is_new = Project::read(folder)?.is_none();
        if is_new {
            console.step("Generating the program");
            let marker = self.folder.path(UNFINISHED);
            std::fs::write(&marker, "").map_err(Error::io("create", &marker))?;
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            self.generate(plugins, &snake_case(&name).replace('_', "-"), folder).await?;
        }
        let project = Project::read(folder)?.ok_or_else(|| Error::new("`pulumi convert` generated no project"))?;
        for (package, plugin) in self.plan.packages.all.iter().zip(plugins) {
            // YAML programs need no SDK for a package without parameters.
            let needs_sdk = plugin.parameter.is_some() || project.runtime() != "yaml";
            if needs_sdk && !project.lists(package.name()) && !project.lists(&format!("{}-generic", package.name())) {
                console.step(&format!("Adding the package {}", package.name()));
                let add = command(folder, "package add").arguments([&plugin.name, "--"]);
                add.arguments(package.arguments_from(folder)).run().await?;
                if plugin.parameter.is_none() && plugins.len() > 1 {
                    let rename = "under `packages`, rename the key `denobridge` to `denobridge-generic`";
                    console.list("Warnings:", [format!("{rename}, or `pulumi install` will skip the other packages")]);
                }
            }
        }
        if self.is_generated() && project.runtime() != "yaml" {
            console.step("Installing the program's dependencies");
            command(folder, "install").arguments(["--no-plugins"]).run().await?;
        }
        Ok((project, is_new))
    }

    /// Runs Pulumi's code generator, and copies the files to `destination` without replacing any.
    async fn generate(&self, plugins: &[Plugin], name: &str, destination: &Path) -> Result<()> {
        let scratch = tempfile::tempdir().map_err(Error::io("create a folder in", &std::env::temp_dir()))?;
        let (source, out) = (scratch.path().join("main.pp"), scratch.path().join("out"));
        std::fs::write(&source, self.program.source(self.plan, plugins)).map_err(Error::io("write", &source))?;
        let flags = ["--from=pcl", "--generate-only", "--out=out", "--language", self.language, "--name", name];
        command(scratch.path(), "convert").arguments(flags).run().await?;
        let mut files = generated_files(&out, Path::new(""))?;
        files.retain(|file| file != Path::new(".gitignore") || !destination.join(file).exists());
        // The project file comes last, so that an interrupted copy is repeated.
        files.sort_by_key(|file| file == Path::new(PROJECT_FILE));
        let read = |folder: &Path, file| std::fs::read(folder.join(file)).ok();
        if let Some(file) =
            files.iter().find(|it| destination.join(it).exists() && read(destination, *it) != read(&out, *it))
        {
            return Err(Error::new(format!(
                "the generated program would replace {}",
                destination.join(file).display()
            ))
            .hint("move the file, or specify another folder with --to"));
        }
        files.iter().try_for_each(|file| {
            let target = destination.join(file);
            let created = std::fs::create_dir_all(target.parent().unwrap_or(destination));
            created.and_then(|()| copy_atomically(&out.join(file), &target)).map_err(Error::io("write", &target))
        })
    }

    /// Creates the stack. A new project may share its name with an existing one, whose resources were not compared.
    pub async fn empty_stack(&self, console: &mut Console) -> Result<Deployment> {
        let name = &self.stack.name;
        let mut deployment = self.stack.export().await?;
        if deployment.is_none() {
            console.step(&format!("Creating the stack {name}"));
            self.stack.create().await?;
            deployment = self.stack.export().await?;
        }
        deployment.filter(|it| it.resources.is_empty() && it.pending_operations.is_empty()).ok_or_else(|| {
            Error::new(format!("the backend already has a stack {name} with resources for a project of this name"))
                .hint(format!("change `name` in {PROJECT_FILE} or pass --stack, then run this command again"))
        })
    }

    /// Sets the variables of a generated program, and requires the user to set the others. A provider without its
    /// settings could refresh or destroy against the wrong account or region.
    pub async fn configuration(&self, project: &Project, console: &mut Console) -> Result<Settings> {
        let mut settings = self.stack.configuration().await?;
        let is_generated = self.is_generated();
        let is_needed = |variable: &&Variable| is_generated || (variable.is_provider_setting && !self.options.verify);
        let mut missing = Vec::new();
        for variable in self.program.variables.iter().filter(is_needed) {
            let key = variable.qualified_key(&project.name);
            if settings.contains_key(&key) {
                continue;
            }
            // In an existing project, other resources may use the default provider.
            match variable.value.clone().filter(|_| is_generated || !variable.configures_default_provider()) {
                Some(value) => {
                    console.step(&format!("Setting {}", variable.key));
                    let setting = Setting { value, secret: variable.is_secret };
                    self.stack.configure(&key, &setting).await?;
                    settings.insert(key, setting);
                }
                None => missing.push(self.set_command(variable)),
            }
        }
        settings.values().filter(|setting| setting.secret).for_each(|it| console.secrets.add_text(&it.value));
        if missing.is_empty() {
            return Ok(settings);
        }
        Err(Error::new(format!("no state was written, because these variables are not set:{}", missing.concat()))
            .hint("set them, then run this command again. Write lists and objects as JSON"))
    }

    fn set_command(&self, variable: &Variable) -> String {
        let (flag, value) = if variable.is_secret { (" --secret", "") } else { ("", " VALUE") };
        format!("\n  {}{flag} {}{value}", self.stack.command_line("config set"), variable.key)
    }

    /// Generates code for the user to merge into an existing program, and returns the error that says so.
    pub async fn offer_code(
        &self,
        plugins: &[Plugin],
        project: &Project,
        settings: &Settings,
        undeclared: &[String],
    ) -> Result<Error> {
        let folder = self.folder.path("program");
        if folder.exists() {
            std::fs::remove_dir_all(&folder).map_err(Error::io("remove", &folder))?;
        }
        self.generate(plugins, &project.name, &folder).await?;
        for variable in self.program.variables.iter().filter(|variable| !variable.configures_default_provider()) {
            let key = variable.qualified_key(&project.name);
            if let Some(value) = variable.value.clone().filter(|_| !settings.contains_key(&key)) {
                self.stack.configure(&key, &Setting { value, secret: variable.is_secret }).await?;
            }
        }
        let list = undeclared.join("\n  ");
        let problem =
            "no state was written, because `pulumi up` would delete resources that the program does not declare";
        let code = folder.display();
        Ok(Error::new(format!("{problem}:\n  {list}"))
            .hint(format!("map them to the program's names with --names, or add the code in {code} to the program")))
    }

    pub fn finish(&self) {
        // The marker only exists for a generated project.
        let _ = std::fs::remove_file(self.folder.path(UNFINISHED));
    }
}

/// The files below `root`, except the SDKs, which `pulumi package add` generates with portable paths.
fn generated_files(root: &Path, inside: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(root.join(inside)).map_err(Error::io("read", root))? {
        let path = inside.join(entry.map_err(Error::io("read", root))?.file_name());
        if !root.join(&path).is_dir() {
            files.push(path);
        } else if path != Path::new("sdks") {
            files.extend(generated_files(root, &path)?);
        }
    }
    Ok(files)
}
