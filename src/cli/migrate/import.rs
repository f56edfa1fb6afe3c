//! `denobridge import`: turns existing objects into code. It shares the migration's host and generators.

use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use denobridge_core::hinted::Hinted;
use denobridge_migrate::{Error, ImportOptions};

use super::{absolute_path, detect_flavor, run_until_interrupted, select_flavor};
use crate::cli::hosts::{SystemEnv, Tool, tool_parser};
use crate::cli::print_result;

const SEARCH: &str = "Search options";
const SELECTION: &str = "Selection options";
const TERRAFORM: &str = "Terraform and OpenTofu options";
const PULUMI: &str = "Pulumi options";

/// Arguments of `denobridge import`.
#[derive(Debug, Args)]
pub(in crate::cli) struct ImportArgs {
    /// A provider address such as hashicorp/aws, or the path to a script package or a provider executable.
    provider: String,
    /// The provider version for a new project. Defaults to the latest.
    #[arg(id = "provider_version", value_name = "VERSION")]
    version: Option<String>,
    /// The tool to generate code for.
    #[arg(long, value_name = "TOOL", value_parser = tool_parser(&Tool::ALL))]
    tool: Tool,
    /// The folder of the project, which need not exist. An existing project supplies the provider's version and settings.
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    dir: PathBuf,
    /// A provider setting, which overrides the project's. Values other than strings are JSON. May be repeated.
    #[arg(long, value_name = "SETTING=VALUE")]
    setting: Vec<String>,
    /// Generate the code. Without this option, the command only shows what it found.
    #[arg(long)]
    write: bool,
    /// Write free-form text, such as policies and environment variables, in the code. Review it for secrets.
    #[arg(long)]
    readable_text: bool,
    /// Print the result as JSON.
    #[arg(long)]
    json: bool,

    /// Search these resource types, in which `*` matches any text. Defaults to all, or to none with --ids. May be repeated.
    #[arg(long = "type", value_name = "PATTERN", value_delimiter = ',', help_heading = SEARCH)]
    types: Vec<String>,
    /// Do not import the listed objects of these types. May be repeated.
    #[arg(long, value_name = "PATTERN", value_delimiter = ',', help_heading = SEARCH)]
    exclude_type: Vec<String>,
    /// Import the objects in this file, which has a `TYPE ID` or `TYPE.NAME ID` on each line.
    #[arg(long, value_name = "FILE", help_heading = SEARCH)]
    ids: Option<PathBuf>,
    /// An argument for the lists of these types, such as 'aws_*.region=eu-west-1'. Repeat it to list each value.
    #[arg(long, value_name = "TYPE.ARGUMENT=VALUE", help_heading = SEARCH)]
    list_arg: Vec<String>,
    /// List a type once for each object of another type, which supplies this argument. May be repeated.
    #[arg(long, value_name = "TYPE.ARGUMENT=TYPE.ATTRIBUTE", help_heading = SEARCH)]
    parent: Vec<String>,
    /// The most objects to read from one list.
    #[arg(long, value_name = "COUNT", default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..), help_heading = SEARCH)]
    limit: u32,
    /// The most lists or objects to process at a time.
    #[arg(long, value_name = "COUNT", default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..), help_heading = SEARCH)]
    parallel: u32,
    /// The longest time for one list or one object.
    #[arg(long, value_name = "SECONDS", default_value_t = 600, value_parser = clap::value_parser!(u64).range(1..), help_heading = SEARCH)]
    timeout: u64,

    /// Import only the objects whose name, display name or ID matches. May be repeated.
    #[arg(long, value_name = "PATTERN", help_heading = SELECTION)]
    name: Vec<String>,
    /// Do not import the objects whose name, display name or ID matches. May be repeated.
    #[arg(long, value_name = "PATTERN", help_heading = SELECTION)]
    exclude_name: Vec<String>,
    /// Do not import the objects that the cloud created, such as default security groups.
    #[arg(long, help_heading = SELECTION)]
    exclude_defaults: bool,
    /// Skip the objects of another project: its folder, a Terraform state file or a Pulumi export. May be repeated.
    #[arg(long, value_name = "PATH", help_heading = SELECTION)]
    state: Vec<PathBuf>,

    /// Use the `provider` block with this alias.
    #[arg(long, value_name = "NAME", help_heading = TERRAFORM)]
    alias: Option<String>,
    /// Evaluate the provider's settings with this variable file. May be repeated.
    #[arg(long, value_name = "FILE", help_heading = TERRAFORM)]
    var_file: Vec<PathBuf>,
    /// Write the values of the generated variables to this new .tfvars.json file, in plaintext.
    #[arg(long, value_name = "FILE", help_heading = TERRAFORM)]
    secrets_file: Option<PathBuf>,
    /// Write `import` blocks with IDs, even if the installed tool can import by identity.
    #[arg(long, help_heading = TERRAFORM)]
    by_id: bool,

    /// The stack. Defaults to the selected stack, or else to `dev`.
    #[arg(long, short, help_heading = PULUMI)]
    stack: Option<String>,
    /// The language of a new project. Defaults to yaml.
    #[arg(long, value_parser = ["yaml", "python", "typescript"], help_heading = PULUMI)]
    language: Option<String>,
    /// Write the state even if the rehearsal fails or shows other changes than the report.
    #[arg(long, help_heading = PULUMI)]
    accept_changes: bool,
    /// Options for `pulumi package add`, such as --modules.
    #[arg(last = true, value_name = "PACKAGE_OPTIONS")]
    package_options: Vec<String>,
}

/// Prints the objects, and generates their code if `--write` is given.
pub(in crate::cli) async fn run(arguments: ImportArgs) -> ExitCode {
    let options = match arguments.into_options(&SystemEnv::current()) {
        Ok(options) => options,
        Err(error) => return print_result(Err(error.to_string())),
    };
    let _project_dir = match ProjectDir::enter(&options.folder) {
        Ok(guard) => guard,
        Err(error) => return print_result(Err(error.to_string())),
    };

    run_until_interrupted("import", async |host| denobridge_migrate::import(host, &options).await).await
}

/// A guard that makes the project the working directory, which is where providers run during a plan.
///
/// Dropping the guard removes the folders that it created, if they are still empty.
struct ProjectDir {
    created: Vec<PathBuf>,
}

impl ProjectDir {
    fn enter(folder: &Path) -> Result<Self, Error> {
        // Create the guard first, so that it also cleans up after a failure.
        let created = folder.ancestors().take_while(|dir| !dir.exists()).map(Path::to_owned).collect();
        let guard = Self { created };

        std::fs::create_dir_all(folder)
            .and_then(|()| std::env::set_current_dir(folder))
            .map_err(|error| Error::new(format!("failed to open the folder {}: {error}", folder.display())))?;
        Ok(guard)
    }
}

impl Drop for ProjectDir {
    fn drop(&mut self) {
        for dir in &self.created {
            // Windows cannot remove the working directory.
            let _ = std::env::set_current_dir(dir.parent().unwrap_or(dir));
            let _ = std::fs::remove_dir(dir);
        }
    }
}

impl ImportArgs {
    fn ensure_options_apply(&self) -> Result<(), Error> {
        let terraform_options = [
            ("--alias", self.alias.is_some()),
            ("--var-file", !self.var_file.is_empty()),
            ("--secrets-file", self.secrets_file.is_some()),
            ("--by-id", self.by_id),
        ];
        let pulumi_options = [
            ("--stack", self.stack.is_some()),
            ("--language", self.language.is_some()),
            ("--accept-changes", self.accept_changes),
            ("a package option", !self.package_options.is_empty()),
        ];

        // Reject the options that only apply to the other destination.
        let (other_options, other_tool) = if self.tool == Tool::Pulumi {
            (terraform_options, "terraform or opentofu")
        } else {
            (pulumi_options, "pulumi")
        };
        for (option, is_set) in other_options {
            if is_set {
                return Err(Error::new(format!("{option} needs --tool {other_tool}")));
            }
        }

        // Terraform only parses a variable file as JSON if its name ends with `.json`.
        if let Some(file) = &self.secrets_file
            && file.extension().is_none_or(|extension| extension != "json")
        {
            return Err(Error::new(
                Hinted::new("the name of --secrets-file must end with .json").or_hint("use secrets.auto.tfvars.json"),
            ));
        }
        Ok(())
    }

    fn into_options(self, system: &SystemEnv) -> Result<ImportOptions, Error> {
        self.ensure_options_apply()?;
        let absolute = |path: &PathBuf| absolute_path(system, path);

        let mut options = ImportOptions::default();
        options.folder = absolute(&self.dir);
        options.flavor = Some(select_flavor(Some(self.tool), system, &options.folder));
        options.target = self.tool;
        options.stack = self.stack;
        options.language = self.language;

        // A leading dot marks a relative path rather than a registry address.
        options.provider = if self.provider.starts_with('.') {
            absolute_path(system, Path::new(&self.provider)).display().to_string()
        } else {
            self.provider
        };
        options.version = self.version;
        options.package_arguments = self.package_options;
        options.alias = self.alias;
        options.settings = split_pairs("--setting", "SETTING=VALUE", &self.setting)?;

        options.types = self.types;
        options.excluded_types = self.exclude_type;
        options.list_arguments = split_pairs("--list-arg", "TYPE.ARGUMENT=VALUE", &self.list_arg)?;
        options.parents = split_pairs("--parent", "TYPE.ARGUMENT=TYPE.ATTRIBUTE", &self.parent)?;
        options.ids_file = self.ids.as_ref().map(absolute);

        let state_paths = self.state.iter().map(absolute);
        options.states = state_paths.map(|path| (path.clone(), detect_flavor(system, &path))).collect();
        options.names = self.name;
        options.excluded_names = self.exclude_name;
        options.excludes_defaults = self.exclude_defaults;

        options.limit = Some(self.limit);
        options.parallel = NonZeroUsize::new(self.parallel as usize);
        options.timeout = Some(Duration::from_secs(self.timeout));

        options.by_id = self.by_id;
        options.secrets_file = self.secrets_file.as_ref().map(absolute);
        options.readable_text = self.readable_text;
        options.json = self.json;
        options.write = self.write;
        options.overrides.accept_changes = self.accept_changes;
        options.overrides.variable_files = self.var_file.iter().map(absolute).collect();
        Ok(options)
    }
}

/// Parses `KEY=VALUE` arguments. This avoids clap, whose error would quote a value that may be a secret.
fn split_pairs(flag: &str, format: &str, values: &[String]) -> Result<Vec<(String, String)>, Error> {
    let mut pairs = Vec::new();
    for text in values {
        let Some((key, value)) = text.split_once('=') else {
            return Err(Error::new(format!("{flag} must have the format {format}")));
        };
        pairs.push((key.to_owned(), value.to_owned()));
    }
    Ok(pairs)
}
