//! Runs `show -json` with the program, directory and environment of the command that uses a plan file.

use std::cell::LazyCell;
use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use denobridge_hosts::terraform_backend::data_dir;
use denobridge_hosts::terraform_plan::Plan;
use denobridge_process::program;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::arguments::{PlanArgs, PlanUsage};
use super::schemas::ProviderSchemas;
use super::unset::Sources;
use super::{OpenSchemaEntry, SavedPlan, SchemaEntry, SchemaQuery};
use crate::configuration::{Configuration, Inclusion, VARIABLE};
use crate::enforcement::CiWrapper;
use crate::protocol::HostKind;
use crate::run_state::{COMMAND_ENV_VAR, RUN_VARIABLE, RunLocation};
use crate::startup_probe::{Startup, StartupProbe};

/// Prefixes of environment variables that apply to the user's command only.
const EXCLUDED_ENV_PREFIXES: [&str; 4] = ["TF_CLI_ARGS", "TF_LOG", "DENOBRIDGE_RECORD", RUN_VARIABLE];

/// The files through which a wrapper publishes a command's output to a GitHub Actions job.
const STEP_OUTPUT_ENV_VARS: [&str; 4] = ["GITHUB_OUTPUT", "GITHUB_STEP_SUMMARY", "GITHUB_ENV", "GITHUB_STATE"];

const NULL_DEVICE: &str = if cfg!(windows) { "NUL" } else { "/dev/null" };

type Environment = HashMap<OsString, OsString>;

/// A Terraform or OpenTofu command that writes or applies a plan file.
#[derive(Clone)]
pub(crate) struct PlanCommand {
    program: PathBuf,
    dir: PathBuf,
    environment: Environment,
    arguments: PlanArgs,
    /// The user's plan file, if the arguments name a private copy of it.
    original_plan: Option<String>,
}

/// The program, arguments, directory and environment of a process that is about to start.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Invocation {
    program: OsString,
    arguments: Vec<String>,
    directory: OsString,
    environment: Vec<(OsString, OsString)>,
    original_plan: Option<String>,
}

impl Invocation {
    /// Declares that the plan file in the arguments is a copy of `original_plan`. The check creates the copy.
    pub(crate) fn with_original_plan(self, original_plan: Option<String>) -> Self {
        Self { original_plan, ..self }
    }
}

impl From<&std::process::Command> for Invocation {
    fn from(command: &std::process::Command) -> Self {
        let mut environment: Environment = std::env::vars_os().collect();
        for (name, value) in command.get_envs() {
            match value {
                Some(value) => environment.insert(name.to_owned(), value.to_owned()),
                None => environment.remove(name),
            };
        }

        Self {
            program: command.get_program().to_owned(),
            arguments: command.get_args().map(|word| word.to_string_lossy().into_owned()).collect(),
            directory: std::env::current_dir().unwrap_or_else(|_| ".".into()).into(),
            environment: environment.into_iter().collect(),
            original_plan: None,
        }
    }
}

impl PlanCommand {
    /// Returns `None` if the command neither writes nor applies a plan file.
    pub(crate) fn from_invocation(
        Invocation { program, arguments, directory, environment, original_plan }: Invocation,
    ) -> Option<Self> {
        let command = Self::new(program.into(), &arguments, directory.into(), environment.into_iter().collect())?;
        Some(Self { original_plan, ..command })
    }

    /// Creates a command for reading a standalone plan file. `file` must be absolute.
    pub(crate) fn for_file(program: PathBuf, root_module: &Path, file: &Path) -> Self {
        let file = file.display().to_string();
        let arguments = PlanArgs { usage: PlanUsage::Writes, file, chdir: None, variables: Vec::new() };
        let environment = std::env::vars_os().collect();

        Self { program, dir: root_module.to_owned(), environment, arguments, original_plan: None }
    }

    fn new(program: PathBuf, arguments: &[String], dir: PathBuf, environment: Environment) -> Option<Self> {
        let arguments = PlanArgs::parse(arguments, |name| env_var(&environment, name))?;
        let command = Self { program, dir, environment, arguments, original_plan: None };

        // A plan cannot be read back from a special file, as in `-out=/dev/null`.
        if command.usage() == PlanUsage::Writes
            && let Ok(metadata) = command.path().metadata()
            && !metadata.is_file()
        {
            return None;
        }

        Some(command)
    }

    pub(crate) fn usage(&self) -> PlanUsage {
        self.arguments.usage
    }

    /// Returns the plan file as the user spelled it.
    pub(crate) fn file(&self) -> &str {
        self.original_plan.as_deref().unwrap_or(&self.arguments.file)
    }

    /// Returns the absolute path of the user's plan file.
    pub(crate) fn path(&self) -> PathBuf {
        self.root_module_dir().join(self.file())
    }

    /// Returns the absolute path of the file that the command receives: the private copy, or else the user's file.
    fn argument_path(&self) -> PathBuf {
        self.root_module_dir().join(&self.arguments.file)
    }

    /// Creates the private copy, if the command applies one.
    pub(crate) async fn copy_original(&self) -> Result<(), String> {
        if self.original_plan.is_none() {
            return Ok(());
        }

        let contents = tokio::fs::read(self.path()).await.map_err(|error| error.to_string())?;

        let copy = self.argument_path();
        let result = tokio::fs::write(&copy, contents).await;
        result.map_err(|error| format!("failed to copy the file to {}: {error}", copy.display()))
    }

    /// Returns the current contents of the file that the command receives, or `None` if it is unreadable.
    pub(crate) async fn contents(&self) -> Option<Vec<u8>> {
        tokio::fs::read(self.argument_path()).await.ok()
    }

    pub(crate) fn program_name(&self) -> String {
        let stem = self.program.file_stem().unwrap_or_default().to_string_lossy();
        stem.trim_end_matches("-bin").to_owned()
    }

    pub(crate) fn location(&self) -> RunLocation {
        let root = self.root_module_dir();
        let canonical_root = root.canonicalize().unwrap_or(root);
        RunLocation::of(HostKind::Terraform, &canonical_root, |name| env_var(&self.environment, name))
    }

    pub(crate) fn root_module_dir(&self) -> PathBuf {
        self.dir.join(self.arguments.chdir.as_deref().unwrap_or_default())
    }

    /// Reads the plan file with `show -json`, along with the data that the integrations require.
    pub(crate) async fn read(
        &self,
        configuration: &Configuration,
        cache: Option<OpenSchemaEntry>,
    ) -> Result<SavedPlan, String> {
        let entry = cache.and_then(|open| open(self.schema_query()?));
        let entry = entry.as_deref();

        // The plan names the schemas to load from the cache. Without cached schemas, run both commands at once.
        let is_cached = entry.is_some_and(SchemaEntry::exists);
        let early_query = async { if is_cached { None } else { self.query_schemas().await } };
        let (document, queried) = tokio::join!(self.query(&["show"], Some(&self.arguments.file)), early_query);
        let document = document.map_err(|reason| self.explain_copy(reason))?;
        let parsed: Plan = document.parse()?;

        // Schemas are optional: `providers schema` needs the configuration, but a plan can be applied without it.
        let query = async { if is_cached { self.query_schemas().await } else { queried } };
        let schemas = cached_schemas(entry, &parsed, query).await.unwrap_or_default();

        let mut plan = SavedPlan::decode(&parsed, &schemas)?;
        plan.needs_variables |= document.needs_variables;
        if configuration.includes(Inclusion::Plan) {
            plan.document = document.parse()?;
        }

        let sources =
            LazyCell::new(|| Sources::from_archive(&self.argument_path()).unwrap_or_else(|| self.read_sources()));
        if plan.only_deletes() {
            plan.add_former_addresses(&sources);
        }
        if configuration.needs_unset_arguments() {
            plan.find_unset_arguments(&parsed, &schemas, &sources);
        }
        Ok(plan)
    }

    /// Finds the unset arguments of a JSON plan. Returns `false` if the program cannot read the root module's schemas.
    pub(crate) async fn find_unset_arguments(
        &self,
        plan: &mut SavedPlan,
        document: &Plan,
        cache: Option<OpenSchemaEntry>,
    ) -> bool {
        if !self.data_dir().is_dir() {
            return false;
        }

        let entry = cache.and_then(|open| open(self.schema_query()?));
        let Some(schemas) = cached_schemas(entry.as_deref(), document, self.query_schemas()).await else {
            return false;
        };

        plan.find_unset_arguments(document, &schemas, &self.read_sources());
        true
    }

    fn read_sources(&self) -> Sources {
        Sources::from_directory(&self.root_module_dir(), &self.data_dir())
    }

    pub(super) fn data_dir(&self) -> PathBuf {
        data_dir(&self.root_module_dir(), |name| env_var(&self.environment, name))
    }

    /// Returns the same command with one more environment variable.
    pub(super) fn with_variable(&self, name: &str, value: &OsStr) -> Self {
        let mut command = self.clone();
        command.environment.insert(name.into(), value.to_owned());
        command
    }

    pub(super) fn variable(&self, name: &str) -> Option<String> {
        env_var(&self.environment, name)
    }

    /// Returns what the tool reports when it starts for `apply`, with absolute paths.
    pub(super) async fn probe_startup(&self) -> Result<Startup, String> {
        let chdir = self.arguments.chdir.iter().map(|dir| format!("-chdir={dir}"));
        let arguments: Vec<_> = chdir.chain(["apply".to_owned()]).collect();

        let startup = StartupProbe::new(self.base_command().into_std(), &arguments, "apply").run().await;
        let mut startup = startup.ok_or("the tool did not log its CLI configuration, perhaps because of a shim")?;
        for file in &mut startup.cli_config_files {
            *file = self.dir.join(&file);
        }
        Ok(startup)
    }

    /// Explains the path of the private copy, if a message from the tool contains it.
    fn explain_copy(&self, message: String) -> String {
        let copy = &self.arguments.file;
        match &self.original_plan {
            Some(original) if message.contains(copy) => format!("{message}\n{copy} is a private copy of {original}."),
            _ => message,
        }
    }

    async fn query_schemas(&self) -> Option<ProviderSchemas> {
        let output = self.query(&["providers", "schema"], None).await.ok()?;
        output.parse().ok()
    }

    /// Describes `providers schema` for the cache. Returns `None` if a variable is not valid Unicode.
    fn schema_query(&self) -> Option<SchemaQuery> {
        let command = self.base_command().into_std();
        let working_dir = std::path::absolute(&self.dir).ok()?;
        let tool = which::which_in(command.get_program(), env_var(&self.environment, "PATH"), &working_dir).ok()?;

        let mut variables = Vec::new();
        for (name, value) in command.get_envs() {
            variables.push((name.to_str()?.to_owned(), value?.to_str()?.to_owned()));
        }

        Some(SchemaQuery { tool, working_dir, root_module: self.root_module_dir(), variables })
    }

    /// Prepares a query, without its arguments.
    fn base_command(&self) -> tokio::process::Command {
        let mut command = query_command(&self.program, &self.environment);
        command.current_dir(&self.dir);
        command
    }

    async fn query(&self, subcommand: &[&str], file: Option<&str>) -> Result<QueryOutput, String> {
        let mut output = self.run_query(subcommand, &[], file).await;

        // OpenTofu may need the variables to decrypt a plan. Pass them only on a retry, because tools that do not need
        // the flags reject them. If the retry also fails, report the first error.
        let needs_variables = output.is_err() && !self.arguments.variables.is_empty();
        if needs_variables {
            output = self.run_query(subcommand, &self.arguments.variables, file).await.or(output);
        }

        let name = format!("`{} {} -json`", self.program_name(), subcommand.join(" "));
        let stdout = output.map_err(|reason| format!("{name} failed: {reason}"))?;
        Ok(QueryOutput { name, stdout, needs_variables })
    }

    async fn run_query(&self, subcommand: &[&str], flags: &[String], file: Option<&str>) -> Result<Vec<u8>, String> {
        let mut command = self.base_command();

        // Participating providers record themselves in the command's folder.
        if let Some(command_dir) = self.environment.get(OsStr::new(COMMAND_ENV_VAR)) {
            command.env(COMMAND_ENV_VAR, command_dir);
        }

        if let Some(dir) = &self.arguments.chdir {
            command.arg(format!("-chdir={dir}"));
        }
        command.args(subcommand).args(["-json", "-no-color"]).args(flags);
        if let Some(file) = file {
            command.args(["--", file]);
        }

        let output = command.output().await.map_err(|error| error.to_string())?;
        if !output.status.success() {
            let stderr = String::from_utf8_lossy(&output.stderr);
            return Err(format!("{}\n{}", output.status, stderr.trim()));
        }

        Ok(output.stdout)
    }
}

/// Loads the schemas that `plan` needs from the cache, or else runs `query` and caches its result.
async fn cached_schemas(
    entry: Option<&dyn SchemaEntry>,
    plan: &Plan,
    query: impl Future<Output = Option<ProviderSchemas>>,
) -> Option<ProviderSchemas> {
    if let Some(schemas) = entry.and_then(|entry| ProviderSchemas::load(entry, plan)) {
        return Some(schemas);
    }

    let schemas = query.await?;
    if let Some(entry) = entry
        && let Ok(sections) = schemas.to_sections(plan)
    {
        entry.save(&sections);
    }
    Some(schemas)
}

struct QueryOutput {
    /// The command, for messages.
    name: String,
    stdout: Vec<u8>,
    /// Whether the command failed without the variable flags.
    needs_variables: bool,
}

impl QueryOutput {
    fn parse<T: DeserializeOwned>(&self) -> Result<T, String> {
        // Skip any other lines that version managers and CI wrappers print.
        let json = self.stdout.split(|byte| *byte == b'\n').find(|line| line.starts_with(b"{")).unwrap_or_default();

        // Omit the parser's message, which can quote a sensitive value.
        serde_json::from_slice(json)
            .map_err(|error| format!("{} printed unexpected output at byte {}", self.name, error.column()))
    }
}

/// Keeps a wrapper from publishing the output of a command that the user did not request.
pub(crate) fn mute_step_outputs(command: &mut std::process::Command) {
    command.envs(STEP_OUTPUT_ENV_VARS.map(|name| (name, NULL_DEVICE)));
}

/// Prepares a read-only command of the host, without the settings that apply to the user's command only.
pub(crate) fn query_command(program: &Path, environment: &Environment) -> tokio::process::Command {
    let program = match CiWrapper::detect(program) {
        Some(wrapper) => wrapper.executable,
        None => program::resolve(program),
    };

    let mut command = tokio::process::Command::new(program);
    command.env_clear();
    for (name, value) in environment {
        let is_excluded = EXCLUDED_ENV_PREFIXES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix));
        if !is_excluded {
            command.env(name, value);
        }
    }
    mute_step_outputs(command.as_std_mut());

    // Providers that start for a schema or to read the state need no integrations.
    command.env(VARIABLE, "").stdin(Stdio::null()).kill_on_drop(true);
    command
}

fn env_var(environment: &Environment, name: &str) -> Option<String> {
    environment.get(OsStr::new(name)).map(|value| value.to_string_lossy().into_owned())
}
