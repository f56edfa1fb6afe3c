//! The arguments of `denobridge try`.

use std::num::NonZeroU16;
use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args, ValueEnum};
use denobridge_core::hinted::Hinted;
use denobridge_deno::dev_tools::{DevTools, Inspector};
use serde_json::Value as Json;

use super::state_file::LaunchSettings;
use crate::cli::local::package::{ProviderSettings, requested_permissions};
use crate::cli::local::permissions::PermissionFlags;
use crate::cli::local::printer::Verbosity;
use crate::cli::local::{input, permission_list};

/// The kind of component to run the script as.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum ScriptKind {
    /// A managed resource: create, read, update, delete
    Resource,
    /// A data source: read
    Datasource,
    /// An ephemeral resource: open, renew, close
    Ephemeral,
    /// An action: invoke
    Action,
    /// A provider function: call
    Function,
    /// A list resource: list
    List,
}

/// An alternative to running the script's lifecycle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum InspectMode {
    /// Print the schema that the script declares for typed packages
    Schema,
}

/// Run a script locally and print each request and response.
///
/// A script that declares a schema runs as it does in a typed package. Without --state, a resource goes through its whole
/// lifecycle: plan, create, read, an empty plan, the same for every --then, and delete. With --state, each run is one apply.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("step").args(["plan", "refresh", "destroy", "import"]))]
pub(crate) struct TryArgs {
    /// The script's path or Deno specifier (https:, jsr:, npm:)
    pub(super) script: String,
    /// Inspect the script instead of running its lifecycle
    #[arg(value_enum, value_name = "schema")]
    pub(super) only: Option<InspectMode>,
    /// The script's kind [default: the kind that its schema declares, or resource]
    #[arg(long, value_enum)]
    pub(super) kind: Option<ScriptKind>,
    /// Ignore the script's schema and run it as the generic provider does
    #[arg(long, conflicts_with = "only")]
    pub(super) no_schema: bool,
    /// The props, as a JSON object
    #[arg(long, value_name = "JSON", conflicts_with = "props_file")]
    props: Option<String>,
    /// Read --props from a file
    #[arg(long, value_name = "FILE")]
    props_file: Option<PathBuf>,
    /// Props to apply as an update after creation; repeatable
    #[arg(long, value_name = "JSON", conflicts_with_all = ["state", "step"])]
    then: Vec<String>,
    /// Props that are passed to the script but never stored, as a JSON object
    #[arg(long, value_name = "JSON")]
    write_only_props: Option<String>,
    /// The function to call
    #[arg(long, value_name = "NAME", default_value = "")]
    pub(super) function: String,
    /// A function argument, as JSON; repeatable
    #[arg(long, value_name = "JSON", requires = "function")]
    argument: Vec<String>,
    /// The provider settings to pass to the script, as JSON
    #[arg(long, value_name = "JSON")]
    config: Option<String>,
    /// Sensitive provider settings, which are redacted from the output
    #[arg(long, value_name = "JSON")]
    sensitive_config: Option<String>,
    /// Store the state in this file and run one operation per invocation
    #[arg(long, value_name = "FILE")]
    pub(super) state: Option<PathBuf>,
    /// Show the plan without applying it
    #[arg(long)]
    pub(super) plan: bool,
    /// Refresh the state without changing the object
    #[arg(long, requires = "state")]
    pub(super) refresh: bool,
    /// Destroy the object in the state file
    #[arg(long, requires = "state")]
    pub(super) destroy: bool,
    /// Import an existing object by the ID that the script uses
    #[arg(long, value_name = "ID")]
    pub(super) import: Option<String>,
    /// Grant Deno permissions, such as read,write,net=example.com; repeatable
    #[arg(long, value_name = "LIST")]
    allow: Vec<String>,
    /// Deny these Deno permissions; repeatable
    #[arg(long, value_name = "LIST")]
    deny: Vec<String>,
    /// Grant the permissions that the package's denobridge.json requests for the script
    #[arg(long, conflicts_with = "allow_all")]
    pub(super) allow_requested: bool,
    /// Grant all Deno permissions
    #[arg(long)]
    allow_all: bool,
    /// Print the permissions that the run used, ready for denobridge.json; requires --allow-all
    #[arg(long, requires = "allow_all", conflicts_with_all = ["deny", "only"])]
    list_permissions: bool,
    /// Wait for a debugger on 127.0.0.1 before the script runs, and lift the timeouts [default port: 9229]
    #[arg(long, value_name = "PORT", require_equals = true, conflicts_with = "only")]
    #[arg(num_args = 0..=1, default_missing_value = "9229")]
    inspect: Option<NonZeroU16>,
    /// The Deno configuration file, or /dev/null to use none
    #[arg(long, value_name = "FILE", value_parser = crate::cli::local_paths::parse)]
    pub(super) config_file: Option<String>,
    /// The Deno executable [default: `deno` on PATH]
    #[arg(long, value_name = "PATH")]
    pub(super) deno: Option<String>,
    /// Also write script requests and responses to this file, as JSON Lines
    #[arg(long, value_name = "FILE")]
    pub(super) record: Option<PathBuf>,
    /// Also print Deno's command line, every call to the script, its HTTP requests, and Terraform protocol requests
    #[arg(long, short)]
    pub(super) verbose: bool,
}

/// The parsed arguments.
pub(super) struct ScriptInputs {
    /// `--props` (or null), followed by each `--then`.
    pub props: Vec<Json>,
    /// The value of `--write-only-props`, or null if the flag is absent.
    pub write_only: Json,
    /// The function arguments passed with `--argument`.
    pub call: Vec<Json>,
    pub settings: ProviderSettings,
    pub launch: LaunchSettings,
}

impl TryArgs {
    /// Parses the JSON arguments and reads the files that they name.
    pub(super) fn read_inputs(&self) -> Result<ScriptInputs, Hinted> {
        if self.script.starts_with("git::") {
            let error = Hinted::new(format!("cannot run {} from a Git repository", self.script));
            return Err(error.or_hint("clone the repository, and specify the script's path"));
        }

        let initial_props = input::read_props(self.props.as_deref(), self.props_file.as_deref())?;
        let mut props = vec![initial_props.unwrap_or_default()];
        for text in &self.then {
            props.push(input::parse_object("--then", text)?);
        }

        let mut permissions = PermissionFlags::parse(self.allow_all, &self.allow, &self.deny)?;
        if self.allow_requested {
            permissions.allow.extend(requested_permissions(Path::new(&self.script))?);
        }
        let launch = LaunchSettings { permissions, config_file: self.config_file.clone() };

        let write_only = match &self.write_only_props {
            Some(text) => input::parse_object("--write-only-props", text)?,
            None => Json::Null,
        };
        let call = self.argument.iter().map(|text| input::parse_json("--argument", text)).collect::<Result<_, _>>()?;
        let settings =
            ProviderSettings::parse(self.config.as_deref(), self.sensitive_config.as_deref(), self.deno.as_deref())?;

        Ok(ScriptInputs { props, write_only, call, settings, launch })
    }

    pub(super) fn dev_tools(&self) -> DevTools {
        DevTools {
            inspector: self.inspect.map(|port| Inspector::new(port.get())),
            recorder: self.list_permissions.then(|| permission_list::new_recorder(&self.allow)),
        }
    }

    pub(super) fn verbosity(&self) -> Verbosity {
        if self.verbose { Verbosity::Protocol } else { Verbosity::Methods }
    }

    /// Rejects flags that do not apply to `kind`.
    pub(super) fn validate_for_kind(&self, kind: ScriptKind) -> Result<(), String> {
        let resource_options = [
            ("--then", !self.then.is_empty()),
            ("--write-only-props", self.write_only_props.is_some()),
            ("--state", self.state.is_some()),
            ("--plan", self.plan),
            ("--import", self.import.is_some()),
        ];
        for (option, is_set) in resource_options {
            if is_set && kind != ScriptKind::Resource {
                return Err(format!("{option} only applies to resources"));
            }
        }

        if kind == ScriptKind::Function && self.function.is_empty() {
            return Err("--kind function requires --function NAME".to_owned());
        }
        if kind != ScriptKind::Function && !self.function.is_empty() {
            return Err("--function requires --kind function".to_owned());
        }
        Ok(())
    }
}
