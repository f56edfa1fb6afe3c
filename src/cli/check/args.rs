//! The arguments of `denobridge check`.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use serde_json::Value as Json;

use crate::cli::local::input;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("example").args(["props", "props_file"]))]
pub(crate) struct CheckArgs {
    /// The package: a directory, or a single script
    pub(super) package: PathBuf,
    /// Create real objects without asking; required without a terminal
    #[arg(long, short)]
    pub(super) yes: bool,
    /// Also change and remove each prop, create duplicates, write in parallel and delete twice; needs a test server
    #[arg(long)]
    pub(super) probe: bool,
    /// Store the safe fixes that were proved in NAME.fixes.json, beside each script
    #[arg(long)]
    pub(super) fix: bool,
    /// Test the upgrade from this earlier version instead: a folder, or a Git revision of the package's repository
    #[arg(long, value_name = "OLD", conflicts_with_all = ["probe", "fix", "then", "skip_import", "list_permissions"])]
    pub(super) from: Option<String>,
    /// Print the findings as JSON, and all other output to stderr
    #[arg(long)]
    pub(super) json: bool,
    /// Check only this resource, by file name or Terraform type; repeatable
    #[arg(long, value_name = "NAME")]
    pub(super) resource: Vec<String>,
    /// The initial props, overriding the `examples` of the props schema; needs a single resource
    #[arg(long, value_name = "JSON")]
    props: Option<String>,
    /// Read --props from a file
    #[arg(long, value_name = "FILE")]
    props_file: Option<PathBuf>,
    /// Props to apply as an update after --props; repeatable
    #[arg(long, value_name = "JSON", requires = "example")]
    then: Vec<String>,
    /// The provider settings that the package declares, as a JSON object
    #[arg(long, value_name = "JSON")]
    pub(super) config: Option<String>,
    /// Sensitive provider settings, which are redacted from the output
    #[arg(long, value_name = "JSON")]
    pub(super) sensitive_config: Option<String>,
    /// Grant some of the permissions that the package requests, such as read,net=example.com; repeatable
    #[arg(long, value_name = "LIST")]
    pub(super) allow: Vec<String>,
    /// Grant all permissions that the package requests, and no others
    #[arg(long)]
    allow_requested: bool,
    /// Grant every permission, requested or not, for a run with --list-permissions
    #[arg(long, requires = "list_permissions")]
    allow_all: bool,
    /// Print the permissions that the run used, ready for denobridge.json; requires --allow-all
    #[arg(long, requires = "allow_all", conflicts_with_all = ["deny", "allow_requested"])]
    pub(super) list_permissions: bool,
    /// Deny these permissions; repeatable
    #[arg(long, value_name = "LIST")]
    pub(super) deny: Vec<String>,
    /// Skip the import step, for resources that cannot be read by id alone
    #[arg(long)]
    pub(super) skip_import: bool,
    /// The Deno executable [default: `deno` on PATH]
    #[arg(long, value_name = "PATH")]
    pub(super) deno: Option<String>,
    /// Print every call to a script, its HTTP requests and its logs
    #[arg(long, short)]
    pub(super) verbose: bool,
}

impl CheckArgs {
    /// Returns `true` if the package's requests are granted.
    pub(super) fn allows_requested(&self) -> bool {
        self.allow_requested || self.allow_all
    }

    /// The example props given on the command line, if any.
    pub(super) fn examples(&self) -> Result<Vec<Json>, String> {
        let mut examples = Vec::new();
        if let Some(props) = input::read_props(self.props.as_deref(), self.props_file.as_deref())? {
            examples.push(props);
        }
        for text in &self.then {
            examples.push(input::parse_object("--then", text)?);
        }

        Ok(examples)
    }
}
