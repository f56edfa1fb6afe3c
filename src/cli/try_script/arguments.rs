//! The arguments of `denobridge try`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueEnum};
use serde_json::Value as Json;

use super::state_file::Launch;
use crate::cli::local::input;
use crate::cli::local::package::Settings;
use crate::cli::local::permissions::PermissionFlags;
use crate::cli::local::printer::Verbosity;

/// What a script is tried as.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    /// Something with a life: create, read, update, delete
    Resource,
    /// Something that is looked up: read
    Datasource,
    /// Something that is lent: open, renew, close
    Ephemeral,
    /// Something that is done: invoke
    Action,
    /// Something that is computed: call
    Function,
    /// Something that is found: list
    List,
}

/// What else can be done with a script than to try it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Only {
    /// Show what it says of itself, as typed packages are made of it
    Schema,
}

/// Run a script locally and print each request and response.
///
/// A script that declares a schema runs as it does in a typed package. Without --state, a resource goes through its whole
/// lifecycle: plan, create, read, an empty plan, the same for every --then, and delete. With --state, each run is one apply.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("step").args(["plan", "refresh", "destroy", "import"]))]
pub(crate) struct Arguments {
    /// The script: a path, or anything that Deno resolves (https:, jsr:, npm:)
    pub(super) script: String,
    /// Only do this
    #[arg(value_enum, value_name = "schema")]
    pub(super) only: Option<Only>,
    /// The script's kind [default: the kind that its schema declares, or resource]
    #[arg(long, value_enum)]
    pub(super) kind: Option<Kind>,
    /// Ignore the script's schema and run it as the generic provider does
    #[arg(long, conflicts_with = "only")]
    pub(super) no_schema: bool,
    /// The props, as a JSON object
    #[arg(long, value_name = "JSON", conflicts_with = "props_file")]
    props: Option<String>,
    /// A file with the props as a JSON object
    #[arg(long, value_name = "FILE")]
    props_file: Option<PathBuf>,
    /// Props to change to after the creation; may be given several times
    #[arg(long, value_name = "JSON", conflicts_with_all = ["state", "step"])]
    then: Vec<String>,
    /// Props that are given to the script and never stored, as a JSON object
    #[arg(long, value_name = "JSON")]
    write_only_props: Option<String>,
    /// The function to call
    #[arg(long, value_name = "NAME", default_value = "")]
    pub(super) function: String,
    /// A function argument, as JSON; may be given several times
    #[arg(long, value_name = "JSON", requires = "function")]
    argument: Vec<String>,
    /// What the provider's configuration tells scripts, as JSON
    #[arg(long, value_name = "JSON")]
    config: Option<String>,
    /// The secret part of that
    #[arg(long, value_name = "JSON")]
    sensitive_config: Option<String>,
    /// Keep the state in this file between runs, and do one step at a time
    #[arg(long, value_name = "FILE")]
    pub(super) state: Option<PathBuf>,
    /// Only say what would be done
    #[arg(long)]
    pub(super) plan: bool,
    /// Only look whether what is in the state is still so
    #[arg(long, requires = "state")]
    pub(super) refresh: bool,
    /// Delete what is in the state
    #[arg(long, requires = "state")]
    pub(super) destroy: bool,
    /// Take over an existing object by the script's own id for it
    #[arg(long, value_name = "ID")]
    pub(super) import: Option<String>,
    /// Deno permissions to give the script, such as read,write,net=example.com; may be given several times
    #[arg(long, value_name = "LIST")]
    allow: Vec<String>,
    /// Deno permissions to take away
    #[arg(long, value_name = "LIST")]
    deny: Vec<String>,
    /// Give the script all Deno permissions
    #[arg(long)]
    allow_all: bool,
    /// The Deno configuration to run the script with; /dev/null for none
    #[arg(long, value_name = "FILE")]
    pub(super) config_file: Option<String>,
    /// The Deno executable, if not the `deno` on PATH
    #[arg(long, value_name = "PATH")]
    pub(super) deno: Option<String>,
    /// Write what goes to the script and comes back to this file too, a JSON object on each line
    #[arg(long, value_name = "FILE")]
    pub(super) record: Option<PathBuf>,
    /// Show the requests of Terraform's protocol too
    #[arg(long, short)]
    pub(super) verbose: bool,
}

/// The parsed arguments.
pub(super) struct Inputs {
    /// `--props` (or null), followed by each `--then`.
    pub props: Vec<Json>,
    /// `--write-only-props`, or null.
    pub write_only: Json,
    /// Each `--argument`.
    pub call: Vec<Json>,
    pub settings: Settings,
    pub launch: Launch,
}

impl Arguments {
    /// Parses the JSON arguments and reads the files that they name.
    pub(super) fn read(&self) -> Result<Inputs, String> {
        let mut props = vec![input::props(self.props.as_deref(), self.props_file.as_deref())?.unwrap_or_default()];
        for text in &self.then {
            props.push(input::object("--then", text)?);
        }
        let write_only = self.write_only_props.as_deref().map(|text| input::object("--write-only-props", text));
        let permissions = PermissionFlags::parse(self.allow_all, &self.allow, &self.deny)?;
        Ok(Inputs {
            props,
            write_only: write_only.transpose()?.unwrap_or_default(),
            call: self.argument.iter().map(|text| input::json("--argument", text)).collect::<Result<_, _>>()?,
            settings: Settings::parse(self.config.as_deref(), self.sensitive_config.as_deref(), self.deno.as_deref())?,
            launch: Launch { permissions, config_file: self.config_file.clone() },
        })
    }

    pub(super) fn verbosity(&self) -> Verbosity {
        if self.verbose { Verbosity::Protocol } else { Verbosity::Script }
    }

    /// Rejects flags that do not apply to `kind`.
    pub(super) fn check_kind(&self, kind: Kind) -> Result<(), String> {
        let resource = kind == Kind::Resource;
        let given = [
            ("--then", !self.then.is_empty()),
            ("--write-only-props", self.write_only_props.is_some()),
            ("--state", self.state.is_some()),
            ("--plan", self.plan),
            ("--import", self.import.is_some()),
        ];
        if let Some((option, _)) = given.into_iter().find(|(_, given)| *given && !resource) {
            return Err(format!("{option} is for resources only"));
        }
        match (kind == Kind::Function, self.function.is_empty()) {
            (true, true) => Err("--kind function needs --function NAME".to_owned()),
            (false, false) => Err("--function is for --kind function only".to_owned()),
            _ => Ok(()),
        }
    }
}
