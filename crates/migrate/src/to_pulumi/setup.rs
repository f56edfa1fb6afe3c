//! Prepares the destination project: its program, packages, stack and configuration. Each step skips what exists.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use denobridge_hosts::pulumi_state::{Deployment, is_default_provider};
use denobridge_process::files::write_atomically;
use denobridge_process::shell::Shell;

use super::existing_program::ExistingProgram;
use super::plan::MigrationPlan;
use super::program::GeneratedProgram;
use super::rehearsal::Baseline;
use super::stack_config::store_variables;
use super::summary;
use super::variables::ConfigVariable;
use crate::console::Console;
use crate::names::snake_case;
use crate::package::Plugin;
use crate::program::{ConfigType, Language, pcl_source};
use crate::pulumi::project::{PackageEntry, Project};
use crate::pulumi::{Stack, StackConfig, command};
use crate::rollback::Rollback;
use crate::work_dir::{DRAFT, UNFINISHED_MARKER, WorkDir, private_temp_dir};
use crate::{Error, Options, Result};

const PROJECT_FILE: &str = "Pulumi.yaml";

const MOVE_PROGRAM_HINT: &str = "move `resources`, `variables` and `outputs` from Pulumi.yaml to Main.yaml";

/// The relative paths and contents of a project's files.
type ProjectFiles = Vec<(PathBuf, Vec<u8>)>;

pub(super) struct ProjectSetup<'a> {
    pub options: &'a Options,
    pub stack: &'a Stack<'a>,
    pub dir: &'a WorkDir,
    pub plan: &'a MigrationPlan,
    pub plugins: &'a [Plugin],
    pub generated: &'a GeneratedProgram,
    pub language: &'a Language,
    /// The text to save in the project.
    pub summary: Option<&'a str>,
}

impl ProjectSetup<'_> {
    /// Generates the project if there is none, and adds the missing packages. Returns the project, and whether this run
    /// generated its program.
    pub(super) async fn ensure_project(
        &self,
        rollback: &mut Rollback,
        console: &mut Console,
    ) -> Result<(Project, bool)> {
        let dir = &self.options.pulumi_folder;
        let unfinished_marker = self.dir.path(UNFINISHED_MARKER);
        let is_new_project = Project::read(dir)?.is_none();
        let generates_program = is_new_project || self.generated.replaces_draft;

        // Keep a generated project after a failure, so that the user can set its configuration or correct its code.
        rollback.keep_changes = generates_program || unfinished_marker.exists();

        if is_new_project {
            console.print_step("Generating the program");
            std::fs::write(&unfinished_marker, "").map_err(Error::io("create", &unfinished_marker))?;
            self.write_new_project().await?;
        }
        if generates_program {
            self.write_draft()?;
        }

        let project = Project::read(dir)?.ok_or_else(|| Error::new("`pulumi convert` generated no project"))?;
        if project.has_inline_program() && dir.join("Main.yaml").exists() {
            let problem = "Pulumi ignores the resources in Pulumi.yaml, because Main.yaml exists";
            return Err(Error::new(problem).hint(MOVE_PROGRAM_HINT));
        }

        self.ensure_separate_keys(&project)?;
        self.add_packages(&project, rollback, console).await?;

        // The marker also remains after an interrupted run, so that the next run finishes the installation.
        let needs_install = self.installs_packages_in_bulk() || matches!(self.language, Language::Other(_));
        if needs_install && unfinished_marker.exists() {
            console.print_step("Installing the program's dependencies");
            command(dir, "install").args(["--no-plugins"]).run().await?;
        }

        // Ignore the error, since the marker does not exist for a project that was already set up.
        let _ = std::fs::remove_file(unfinished_marker);
        Ok((project, generates_program))
    }

    /// Fails if a default provider would receive the program's keys, because both use the same namespace.
    fn ensure_separate_keys(&self, project: &Project) -> Result<()> {
        let name = &project.name;
        let has_keys = self.generated.variables.iter().any(|variable| variable.package().is_none());
        let program = &self.generated.program;
        let has_default_provider = program.declarations.iter().any(|declaration| {
            declaration.provider.is_none() && declaration.token.split(':').next() == Some(name.as_str())
        });
        if !has_keys || !has_default_provider {
            return Ok(());
        }

        let problem = format!(
            "the project is named like the provider {name}, so its configuration keys would become provider settings"
        );
        Err(Error::new(problem).hint(format!(
            "change `name` in Pulumi.yaml, for example to {name}-infra. \
             First move each existing stack with `pulumi stack rename ORGANIZATION/{name}-infra/STACK`"
        )))
    }

    /// Writes the files of a new project, which is named after its folder.
    async fn write_new_project(&self) -> Result<()> {
        let dir = &self.options.pulumi_folder;
        let folder_name = dir.file_name().unwrap_or_default().to_string_lossy();
        let mut project_name = snake_case(&folder_name).replace('_', "-");

        // A project would share its configuration namespace with a package of the same name.
        while self.plan.packages.all.iter().any(|package| package.name() == project_name) {
            project_name.push_str("-infra");
        }

        let mut files = self.generate_files(&project_name).await?;
        for (file, content) in &mut files {
            if self.installs_packages_in_bulk() && file == Path::new(PROJECT_FILE) {
                content.extend(self.render_packages()?.into_bytes());
            }
        }

        write_new_files(files, dir)
    }

    /// Writes the program, along with a copy that lets a later run detect whether the user has edited the program.
    fn write_draft(&self) -> Result<()> {
        let files = self.language.project_files("", &self.generated.program).unwrap_or_default();

        // The draft of a program from `pulumi convert` is empty. It only shows that the project is unfinished.
        let program = files.first().map_or("", |(_, program)| program);
        let program_path = files.first().map(|(name, _)| self.options.pulumi_folder.join(name));

        for path in program_path.into_iter().chain([self.dir.path(DRAFT)]) {
            write_atomically(&path, program.as_bytes()).map_err(Error::io("write", &path))?;
        }
        Ok(())
    }

    /// Writes the state. The new resources need their packages and keys, so those are only rolled back if the stack is
    /// known to be unchanged.
    pub(super) async fn import_state(&self, deployment: &Deployment, mut rollback: Rollback) -> Result<()> {
        if let Some(text) = self.summary {
            summary::save(text, &self.options.pulumi_folder, &mut rollback)?;
        }

        let draft = self.dir.path(DRAFT);
        if draft.exists() {
            std::fs::remove_file(&draft).map_err(Error::io("remove", &draft))?;
        }

        // Disarm the rollback first, since a failed or interrupted import may still have written the state.
        let is_new_project = std::mem::replace(&mut rollback.keep_changes, true);
        let Err(error) = self.stack.import(deployment).await else { return Ok(()) };

        // `deployment.resources` lists only the original entries, so an equal count means that nothing was imported.
        if let Ok(Some(current)) = self.stack.export().await
            && current.resources.len() == deployment.resources.len()
        {
            rollback.keep_changes = is_new_project;
        }
        Err(error)
    }

    /// Returns `true` if a new project lists its packages for one `pulumi install`. Each `pulumi package add` would
    /// build the earlier SDKs again.
    fn installs_packages_in_bulk(&self) -> bool {
        matches!(self.language, Language::Python | Language::TypeScript)
            && self.plugins.iter().all(|plugin| plugin.parameter.is_some())
    }

    fn render_packages(&self) -> Result<String> {
        let mut packages = BTreeMap::new();
        for (package, plugin) in self.plan.packages.all.iter().zip(self.plugins) {
            let parameters = package.portable_arguments(&self.options.pulumi_folder);
            let entry = PackageEntry { source: plugin.name.clone(), version: Some(plugin.version.clone()), parameters };
            packages.insert(package.name(), entry);
        }

        yaml_serde::to_string(&BTreeMap::from([("packages", packages)])).map_err(Error::new)
    }

    async fn add_packages(&self, project: &Project, rollback: &mut Rollback, console: &mut Console) -> Result<()> {
        let dir = &self.options.pulumi_folder;
        for (package, plugin) in self.plan.packages.all.iter().zip(self.plugins) {
            // YAML programs need no SDK for a package without parameters.
            let needs_sdk = plugin.parameter.is_some() || project.runtime() != "yaml";

            // Only add a listed package again if it has gained types. The warning below explains the `-generic` key.
            let is_listed =
                project.has_package(package.name()) || project.has_package(&format!("{}-generic", package.name()));
            if !needs_sdk || (is_listed && !package.is_extended) {
                continue;
            }

            let mut arguments = vec![plugin.name.clone(), "--".to_owned()];
            arguments.extend(package.portable_arguments(dir));
            if project.uses_global_python(dir) {
                let words = ["pulumi", "package", "add"].into_iter().chain(arguments.iter().map(String::as_str));
                let add = Shell::current().format_command(words);

                let problem =
                    "the project has no virtual environment, so adding a package would change the Python on PATH";
                let hint = format!("set the runtime option `virtualenv`, or run `{add}` yourself");
                return Err(Error::new(problem).hint(hint));
            }

            for path in project.package_paths(package.name()) {
                rollback.track(&path)?;
            }

            console.print_step(&format!("Adding the package {}", package.name()));
            command(dir, "package add").args(arguments).run().await?;

            if plugin.parameter.is_none() && self.plugins.len() > 1 {
                let rename = "under `packages`, rename the key `denobridge` to `denobridge-generic`";
                console
                    .print_list("Warnings:", [format!("{rename}, or `pulumi install` will skip the other packages")]);
            }
        }
        Ok(())
    }

    async fn generate_files(&self, project: &str) -> Result<ProjectFiles> {
        // Languages without a built-in generator go through PCL, which `pulumi convert` translates.
        let Language::Other(language) = self.language else {
            let files = self.language.project_files(project, &self.generated.program).into_iter().flatten();
            return Ok(files.map(|(name, text)| (name.into(), text.into())).collect());
        };

        // The generator runs in another folder, so local packages need absolute paths.
        let mut plugins = self.plugins.to_vec();
        for (plugin, package) in plugins.iter_mut().zip(&self.plan.packages.all) {
            if let Some(location) = &package.location
                && let Some(parameter) = plugin.parameter.take()
            {
                plugin.parameter = Some(parameter.with_location(&location.to_string_lossy()));
            }
        }

        let scratch = private_temp_dir()?;
        let source = scratch.path().join("main.pp");
        std::fs::write(&source, pcl_source(&self.generated.program, &plugins)).map_err(Error::io("write", &source))?;

        let flags = ["--from=pcl", "--generate-only", "--out=out", "--language", language, "--name", project];
        command(scratch.path(), "convert").args(flags).run().await?;
        read_converted_files(&scratch.path().join("out"), Path::new(""))
    }

    /// Creates the stack if needed, and checks that it is empty. A new project may share its name with an existing
    /// project, whose resources were not compared.
    pub(super) async fn create_empty_stack(&self, console: &mut Console) -> Result<Deployment> {
        let name = &self.stack.name;
        let mut deployment = self.stack.export().await?;
        if deployment.is_none() {
            console.print_step(&format!("Creating the stack {name}"));
            self.stack.create().await?;
            deployment = self.stack.export().await?;
        }

        if let Some(deployment) = deployment
            && deployment.resources.is_empty()
            && deployment.pending_operations.is_empty()
        {
            return Ok(deployment);
        }

        let problem = format!("the backend already has a stack {name} with resources for a project of this name");
        let hint = format!("change `name` in {PROJECT_FILE} or pass --stack, then run this command again");
        Err(Error::new(problem).hint(hint))
    }

    /// Sets the variables that the program reads and the settings of its default providers, and requires the user to
    /// set those without a value. A provider without its settings could use the wrong server, account or region.
    pub(super) async fn apply_configuration(
        &self,
        project: &Project,
        deployment: &Deployment,
        baseline: Baseline<'_>,
        rollback: &mut Rollback,
        console: &mut Console,
    ) -> Result<StackConfig> {
        rollback.track(&project.stack_file(self.stack.short_name()))?;
        let mut settings = self.stack.read_config().await?;

        let program = ExistingProgram::read(&self.options.pulumi_folder);
        self.ensure_secrets_stay_secret(&program, project, &settings)?;

        let in_use: Vec<_> = deployment
            .resources
            .iter()
            .filter(|entry| is_default_provider(entry.name()))
            .filter_map(|entry| entry.provided_package())
            .collect();
        let is_needed = |variable: &&ConfigVariable| match variable.package() {
            // Do not configure a default provider that is in use, since that would also affect its existing resources.
            Some(package) => !in_use.contains(&package),
            None => program.reads_key(&variable.key) || (variable.is_provider_setting && !self.options.verify),
        };

        // Never overwrite an existing key. If its value differs, tell the user how to remove it.
        let mut unset = Vec::new();
        let mut removal_commands = Vec::new();
        for variable in self.generated.variables.iter().filter(is_needed) {
            let Some(setting) = settings.get(&variable.qualified_key(&project.name)) else {
                unset.push(variable);
                continue;
            };
            if variable.package().is_none() && variable.differs_from(&setting.value) {
                removal_commands.push(self.stack.format_command(["config", "rm", &variable.key]));
            }
        }

        let title =
            "The stack has other values than the workspace for these keys. To copy them again, run this and repeat:";
        console.print_list(title, removal_commands);
        store_variables(self.stack, &project.name, &unset, console).await?;

        let missing: Vec<_> = unset
            .iter()
            .filter(|variable| variable.value.is_none())
            .map(|variable| self.config_set_command(variable))
            .collect();
        if !unset.is_empty() && missing.is_empty() {
            // The rehearsal must see the values as Pulumi stored them.
            settings = self.stack.read_config().await?;
        }

        for setting in settings.values().filter(|setting| setting.secret) {
            console.secrets.add_text(&setting.value);
        }

        if !missing.is_empty() {
            let message = format!("no state was written, because these variables are not set:{}", missing.concat());
            let hint = match baseline {
                Baseline::Plan(_) => {
                    "set them, then run this command again. For provider settings, you can also pass --var-file"
                }
                Baseline::Updates(_) => {
                    "the provider cannot read these secrets. Set each to its current value, or remove the key and its \
                     argument from the program if the object has none. Then run this command again. Until then, do not \
                     run `pulumi up`, which would create the resources a second time"
                }
            };
            return Err(Error::new(message).hint(hint));
        }
        Ok(settings)
    }

    /// Fails if the program reads an encrypted key as plaintext, because an update would then store it in the state.
    fn ensure_secrets_stay_secret(
        &self,
        program: &ExistingProgram,
        project: &Project,
        settings: &StackConfig,
    ) -> Result<()> {
        let mut exposed = String::new();
        for variable in self.generated.variables.iter().filter(|variable| variable.is_secret) {
            // A key that the user has stored in plaintext is not a secret.
            let is_encrypted =
                settings.get(&variable.qualified_key(&project.name)).is_none_or(|setting| setting.secret);
            if is_encrypted && program.reads_plaintext(&variable.key) {
                exposed.push_str(&format!("\n  {} ({})", variable.key, variable.origin));
            }
        }
        if exposed.is_empty() {
            return Ok(());
        }

        let method = if *self.language == Language::Python { "require_secret" } else { "requireSecret" };
        let problem = "no state was written, because the program reads these keys as plaintext, and their values in \
                       this workspace are secret or not committed";
        Err(Error::new(format!("{problem}:{exposed}")).hint(format!(
            "read them with `config.{method}`, then run this command again. If a value is not secret, commit its file \
             or set the key yourself with `{}`",
            self.stack.format_command(["config", "set", "--plaintext", "KEY"])
        )))
    }

    /// Formats the `pulumi config set` command for a variable, on a new line. For a secret, the command prompts.
    fn config_set_command(
        &self,
        ConfigVariable { key, kind, is_secret, value, example, .. }: &ConfigVariable,
    ) -> String {
        let command = if *is_secret {
            self.stack.format_command(["config", "set", "--secret", key])
        } else {
            self.stack.format_command(["config", "set", key, value.as_ref().unwrap_or(example)])
        };

        if *is_secret && *kind != ConfigType::String && value.is_none() {
            format!("\n  {command}\n    Enter a value such as {example}")
        } else {
            format!("\n  {command}")
        }
    }

    /// Returns the error for configuration keys that differ from the `provider` blocks.
    pub(super) fn settings_mismatch_error(&self, keys: &BTreeSet<String>) -> Error {
        let commands: String = self
            .generated
            .variables
            .iter()
            .filter(|variable| keys.contains(&variable.key))
            .map(|variable| self.config_set_command(variable))
            .collect();

        let problem =
            "no state was written, because the stack's default provider lacks these settings of the `provider` block";
        Error::new(format!("{problem}:{commands}")).hint(
            "set them if they also suit the stack's other resources, or give the moving resources an explicit provider. \
             To keep the stack's settings, pass --accept-changes",
        )
    }

    /// Generates code for the user to merge into an existing program, and returns the error that says so.
    pub(super) async fn write_code_to_merge(
        &self,
        project: &Project,
        undeclared: &[String],
        baseline: Baseline<'_>,
    ) -> Result<Error> {
        // Discard the code from an earlier attempt.
        let dir = self.dir.path("program");
        if dir.exists() {
            std::fs::remove_dir_all(&dir).map_err(Error::io("remove", &dir))?;
        }
        write_new_files(self.generate_files(&project.name).await?, &dir)?;

        let list = undeclared.join("\n  ");
        let problem =
            "no state was written, because `pulumi up` would delete resources that the program does not declare";
        let code = dir.display();

        let mut error = Error::new(format!("{problem}:\n  {list}"));
        if project.has_inline_program() && !self.generated.program.inputs.is_empty() {
            error = error
                .hint(format!("the new `config` entries are not valid in Pulumi.yaml, so first {MOVE_PROGRAM_HINT}"));
        }

        // A migration (`Plan`) can also map resources to existing declarations. An import (`Updates`) needs the code.
        Ok(error.hint(match baseline {
            Baseline::Plan(_) => format!("map them to the program's names with --names, or add the code in {code} to the program"),
            Baseline::Updates(_) => format!(
                "add the code in {code} to the program, then run this command again. Until then, do not run `pulumi up`, \
                 which would create the resources a second time"
            ),
        }))
    }
}

/// Writes `files` to `dir`. Returns an error if that would change an existing file.
fn write_new_files(mut files: ProjectFiles, dir: &Path) -> Result<()> {
    // Keep the user's `.gitignore`, if there is one.
    files.retain(|(file, _)| file != Path::new(".gitignore") || !dir.join(file).exists());

    // Write the project file last, so that the next run generates the project again if this run is interrupted.
    files.sort_by_key(|(file, _)| file == Path::new(PROJECT_FILE));

    for (file, content) in &files {
        let target = dir.join(file);
        if target.exists() && !std::fs::read(&target).is_ok_and(|existing| existing == *content) {
            let error = Error::new(format!("the generated program would replace {}", target.display()));
            return Err(error.hint("move the file, or specify another folder"));
        }
    }

    for (file, content) in &files {
        let target = dir.join(file);
        std::fs::create_dir_all(target.parent().unwrap_or(dir)).map_err(Error::io("write", &target))?;
        write_atomically(&target, content).map_err(Error::io("write", &target))?;
    }

    Ok(())
}

/// Returns the files below `root`, except the SDKs, which `pulumi package add` generates with portable paths.
fn read_converted_files(root: &Path, inside: &Path) -> Result<ProjectFiles> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(root.join(inside)).map_err(Error::io("read", root))? {
        let entry = entry.map_err(Error::io("read", root))?;
        let path = inside.join(entry.file_name());

        if !entry.path().is_dir() {
            let content = std::fs::read(entry.path()).map_err(Error::io("read", &path))?;
            files.push((path, content));
        } else if path != Path::new("sdks") {
            files.extend(read_converted_files(root, &path)?);
        }
    }
    Ok(files)
}
