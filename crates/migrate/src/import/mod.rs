//! Turns existing objects into code whose plan shows no change.
//!
//! 1. [`selection`] and [`settings`] choose the provider for the [`project`], and [`managed`] reads the objects that
//!    are already in a state.
//! 2. [`scan`] lists the objects, and [`verify`] imports each one and plans a minimal configuration for it.
//! 3. [`naming`], [`cloud_defaults`] and the user's filters choose among them. [`equivalents`] and [`overlap`] give each
//!    object one owner.
//! 4. [`references`] links the objects, and the generators of the migration write the code.
//!
//! Only the last step writes anything, and no step changes an object.

mod arguments;
mod cloud_defaults;
mod equivalents;
mod fingerprint;
pub(crate) mod ignored;
mod import_id;
mod inline_children;
mod json_documents;
mod listing;
mod managed;
mod naming;
mod overlap;
mod parents;
mod project;
mod provider;
mod reference_targets;
mod references;
mod report;
mod scan;
mod secrets;
mod selection;
mod settings;
mod verify;
mod write;

use std::collections::{BTreeMap, HashSet};
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_hosts::tool::Tool;
use denobridge_pulumi::conversion::{ImportKey, TerraformObject, Verification};
use denobridge_sdk_gen::matches_filter;

use self::import_id::IdPolicy;
use self::managed::ManagedObjects;
use self::project::Project;
use self::provider::Provider;
use self::report::ImportReport;
use crate::address::{Address, AddressStep, ModulePath};
use crate::console::Console;
use crate::{Error, Flavor, Host, Options, Overrides, Result};

/// The settings of an import. All paths are absolute. `denobridge import --help` describes each field.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ImportOptions {
    pub provider: String,
    pub version: Option<String>,
    pub package_arguments: Vec<String>,
    pub target: Tool,
    pub folder: PathBuf,
    /// The tool for the Terraform project in `folder`.
    pub flavor: Option<Flavor>,
    pub stack: Option<String>,
    pub language: Option<String>,
    pub alias: Option<String>,
    pub settings: Vec<(String, String)>,
    pub types: Vec<String>,
    pub excluded_types: Vec<String>,
    pub list_arguments: Vec<(String, String)>,
    pub parents: Vec<(String, String)>,
    pub ids_file: Option<PathBuf>,
    /// Additional states to read, each with the tool to use if the path is a Terraform project.
    pub states: Vec<(PathBuf, Flavor)>,
    pub names: Vec<String>,
    pub excluded_names: Vec<String>,
    pub excludes_defaults: bool,
    pub by_id: bool,
    pub limit: Option<u32>,
    pub parallel: Option<NonZeroUsize>,
    pub timeout: Option<Duration>,
    pub secrets_file: Option<PathBuf>,
    pub readable_text: bool,
    pub json: bool,
    pub write: bool,
    pub overrides: Overrides,
}

/// An object to consider for import, either listed by the provider or specified by the user.
#[derive(Clone)]
struct Candidate {
    type_name: Arc<str>,
    key: ImportKey,
    display_name: String,
    /// The resource name from the file of IDs.
    name: Option<String>,
    /// Whether the object was specified in the `--ids` file.
    is_explicit: bool,
}

/// An object with a valid configuration whose plan does not replace the object.
struct VerifiedObject {
    candidate: Candidate,
    address: Address,
    /// The import key that `state` was read with.
    key: ImportKey,
    state: TerraformObject,
    verification: Verification,
    is_cloud_default: bool,
}

impl VerifiedObject {
    fn type_name(&self) -> &str {
        &self.candidate.type_name
    }

    fn text(&self, attribute: &str) -> Option<&str> {
        text_attribute(&self.state.value, attribute)
    }

    /// Returns `true` if the configuration sets a top-level attribute or block.
    fn sets(&self, attribute: &str) -> bool {
        self.verification.config.attribute(attribute).is_some_and(has_content)
    }

    fn matches_any(&self, patterns: &[String]) -> bool {
        let address = self.address.to_string();
        let key = report::format_key(&self.key);
        let names = [&address, &self.address.resource.name, &self.candidate.display_name, &key];

        names.into_iter().map(String::as_str).chain(self.text("id")).any(|name| matches_any(patterns, name))
    }
}

/// Returns a top-level attribute if it is a non-empty string.
fn text_attribute<'v>(object: &'v Value, attribute: &str) -> Option<&'v str> {
    object.attribute(attribute)?.as_str().filter(|text| !text.is_empty())
}

/// Returns all non-empty strings in `value`, at any depth.
fn nested_strings(value: &Value) -> HashSet<&str> {
    let mut strings: HashSet<_> = value.children().flat_map(nested_strings).collect();
    if let Some(text) = value.as_str()
        && !text.is_empty()
    {
        strings.insert(text);
    }
    strings
}

fn has_content(value: &Value) -> bool {
    !value.is_null() && value.as_str() != Some("") && value.as_elements().is_none_or(|items| !items.is_empty())
}

fn matches_any(patterns: &[String], text: &str) -> bool {
    patterns.iter().any(|pattern| matches_filter(pattern, text))
}

fn root_address(type_name: &str, name: &str) -> Address {
    Address { module: ModulePath::default(), type_name: type_name.to_owned(), resource: AddressStep::without_key(name) }
}

/// Returns the options with which the migration's modules read and write the projects in `dir`.
fn project_options(dir: &Path, flavor: Flavor, stack: Option<String>) -> Options {
    Options {
        terraform_folder: dir.to_owned(),
        flavor,
        pulumi_folder: dir.to_owned(),
        stack,
        targets: Vec::new(),
        names: None,
        packages: BTreeMap::new(),
        write: true,
        partial: false,
        verify: true,
        overrides: Overrides::default(),
    }
}

/// Finds existing objects and prints them. With [`ImportOptions::write`], also generates their code.
///
/// Providers resolve relative paths against the working directory, so that must be [`ImportOptions::folder`].
///
/// # Errors
/// An option is invalid, a tool fails, or nothing could be searched.
pub async fn import(host: &dyn Host, options: &ImportOptions) -> Result<()> {
    let mut console = Console::new();
    console.prints_json = options.json;
    run(host, options, &mut console).await.map_err(|error| console.redact_error(&error))
}

async fn run(host: &dyn Host, options: &ImportOptions, console: &mut Console) -> Result<()> {
    let paths = Options {
        overrides: options.overrides.clone(),
        ..project_options(&options.folder, options.flavor.unwrap_or(Flavor::Terraform), options.stack.clone())
    };
    let (mut project, converter) = Project::open(host, options, &paths, console).await?;

    let explicit = match &options.ids_file {
        Some(file) => arguments::read_ids(file, &converter)?,
        None => Vec::new(),
    };
    if let Some(file) = &options.ids_file
        && explicit.is_empty()
        && options.types.is_empty()
    {
        let error = Error::new(format!("{} lists no objects", file.display()));
        return Err(error.hint("write a `TYPE ID` on each line, or omit --ids to search every type"));
    }
    let searches = scan::plan_searches(&converter, options)?;

    let settings = project.settings(&converter, console).await?;
    let mut provider = Provider::connect(host, options, project.scan_arguments(), converter, settings).await?;
    let managed = ManagedObjects::read(&project, &mut provider, console).await?;

    let mut report = ImportReport::default();
    if let Some(warning) = project.states.other_states_warning().await {
        report.warnings.insert(warning);
    }

    // Find the objects, and a configuration for each.
    let candidates = scan::run(&mut provider, searches, explicit, &mut report, console).await?;
    let id_policy = IdPolicy::for_project(&project);
    let (mut resources, defaults) =
        verify::run(&mut provider, candidates, &managed, id_policy, &mut report, console).await?;
    secrets::register(&resources, &managed, provider.converter(), console);

    // Names and cloud defaults come first, since the user's filters match on them.
    let used_addresses = project.used_addresses(provider.converter())?;
    naming::assign(&mut resources, &used_addresses, &mut report, console);
    cloud_defaults::mark(&mut resources, &mut provider, &mut report, console).await?;
    for resource in resources.extract_if(.., |resource| !is_selected(resource, options)) {
        report.add_excluded(&resource);
    }

    // Ensure that no object gets two owners, whether under another ID or type, or as an attribute of its parent.
    equivalents::leave_out(&mut resources, &managed, provider.converter(), &mut report);
    overlap::resolve(&mut resources, &managed, &mut provider, &defaults, &mut report, console).await?;

    if options.write && options.readable_text {
        json_documents::normalize(&mut resources, &mut provider, console).await?;
    }

    let existing = reference_targets::managed_targets(&project, &managed);
    let references = references::infer(&mut resources, &existing, provider.converter());

    let uses_identity = resources.iter().any(|resource| matches!(resource.key, ImportKey::Identity(_)));
    if id_policy == IdPolicy::Preferred && uses_identity {
        let warning = "some `import` blocks use `identity`, so every run of the project needs version 1.12 or later";
        report.warnings.insert(Hinted::new(warning).or_hint("pass --by-id to use only IDs").to_string());
    }

    for resource in &resources {
        report.add_imported(resource);
    }
    report.print(options, console)?;

    if options.write && !resources.is_empty() {
        write::run(project, provider.converter(), &resources, &existing, &references, console).await?;
    }
    Ok(())
}

fn is_selected(resource: &VerifiedObject, options: &ImportOptions) -> bool {
    (options.names.is_empty() || resource.matches_any(&options.names))
        && !resource.matches_any(&options.excluded_names)
        && !(options.excludes_defaults && resource.is_cloud_default)
}
