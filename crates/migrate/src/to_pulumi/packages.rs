//! Selects and loads the Pulumi package for each Terraform provider.

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};

use denobridge_core::well_known::PLUGIN_NAME;
use denobridge_process::files::{relative, without_dots};
use denobridge_pulumi::Parameter;
use denobridge_pulumi::conversion::Converter;
use denobridge_sdk_gen::{ComponentKind, PackageNames, Shape, matches_filter};

use super::source::SourceWorkspace;
use crate::console::Console;
use crate::package::{self, Plugin};
use crate::pulumi::project::PackageEntry;
use crate::report::MigrationReport;
use crate::terraform::state::provider_type;
use crate::{Error, Flavor, Host, Result};

/// The number of resource types above which a package only includes the types in use, because the full SDK would take
/// minutes to generate.
const LARGE_PROVIDER_THRESHOLD: usize = 100;

/// The number of nested types in a resource above which its package is added with `--modules`, which merges identical
/// types. Providers unroll recursive blocks, such as the statements of a WAF rule, into thousands of copies.
const NESTED_TYPES_THRESHOLD: usize = 1000;

const REFRESH_FLAG: &str = "--refresh-before-update";

pub(super) struct Package {
    pub converter: Converter,
    /// The arguments for `pulumi package add`. The generic package has none.
    arguments: Vec<String>,
    /// The project's entry for the package.
    added: Option<PackageEntry>,
    /// The absolute path of local scripts or of a local provider.
    pub location: Option<PathBuf>,
    /// The project's entry includes too few types, so the package must be added again.
    pub is_extended: bool,
}

impl Package {
    /// Loads a package for the project in `dir` that has at least these resource types.
    pub(super) async fn load(
        host: &dyn Host,
        dir: &Path,
        mut arguments: Vec<String>,
        added: Option<PackageEntry>,
        types: &BTreeSet<&str>,
    ) -> Result<Self> {
        // A package that the project already has may be limited by `--include`, so add the types that it lacks.
        let is_extended = added.is_some() && extend_includes(&mut arguments, types);
        let mut converter = package::load(host, Parameter::Arguments(arguments.clone()), dir).await?;

        let tokens = converter.package().package.names.tokens();
        let resource_count = tokens.filter(|(kind, _)| *kind == ComponentKind::Resource).count();
        let is_customized = arguments
            .iter()
            .any(|flag| flag.starts_with("--include") || flag.starts_with("--exclude") || flag == "--modules");

        // The full SDK of a large provider takes minutes to generate, so reload it with only the types in use.
        if resource_count > LARGE_PROVIDER_THRESHOLD && added.is_none() && !is_customized {
            arguments.push(format!("--include={}", Vec::from_iter(types.iter().copied()).join(",")));
            if has_many_nested_types(&converter, types) {
                arguments.push("--modules".to_owned());
            }
            converter = package::load(host, Parameter::Arguments(arguments.clone()), dir).await?;
        }

        let path = arguments.iter().find(|argument| package::is_path(argument));
        let location = path.map(|path| without_dots(&dir.join(path)));
        Ok(Self { converter, arguments, added, location, is_extended })
    }

    pub(super) fn name(&self) -> &str {
        &self.converter.package().name
    }

    pub(super) fn names(&self) -> &PackageNames {
        &self.converter.package().package.names
    }

    pub(super) fn version(&self) -> &str {
        &self.converter.package().version
    }

    pub(super) fn refreshes_before_update(&self) -> bool {
        self.arguments.iter().any(|argument| argument == REFRESH_FLAG)
    }

    /// Loads a separate instance of the package.
    pub(super) async fn reload(&self, source: &SourceWorkspace<'_>) -> Result<Converter> {
        let parameter =
            if self.arguments.is_empty() { Parameter::None } else { Parameter::Arguments(self.arguments.clone()) };
        package::load(source.host, parameter, &source.options.pulumi_folder).await
    }

    /// Returns the location as seen from the project, so that it also works in other checkouts.
    pub(super) fn relative_location(&self, project: &Path) -> Option<String> {
        let location = self.location.as_ref()?;
        let has_same_root = location.iter().next() == project.iter().next();
        if has_same_root { relative(location, project) } else { None }
    }

    pub(super) fn portable_arguments(&self, project: &Path) -> Vec<String> {
        self.arguments
            .iter()
            .map(|argument| match self.relative_location(project) {
                Some(location) if Path::new(argument).is_absolute() => location,
                _ => argument.clone(),
            })
            .collect()
    }
}

#[derive(Default)]
pub(super) struct PackageCache {
    pub all: Vec<Package>,
    by_source: HashMap<String, Result<usize>>,
}

impl PackageCache {
    pub(super) fn from_package(package: Package) -> Self {
        Self { all: vec![package], by_source: HashMap::new() }
    }

    /// Returns the index of the package for a provider's source address, loading the package on first use.
    pub(super) async fn get_or_load(
        &mut self,
        source: &str,
        context: &SourceWorkspace<'_>,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<usize> {
        if let Some(cached) = self.by_source.get(source) {
            return cached.clone();
        }

        console.print_step(&format!("Loading the provider {source}"));
        let index = load_package(source, context, report).await.and_then(|package| {
            if self.all.iter().any(|other| other.name() == package.name()) {
                let hint = format!("rename one with --package '{source}={source} VERSION --provider-name NAME'");
                return Err(Error::new(format!("two providers have the package name {}", package.name())).hint(hint));
            }

            self.all.push(package);
            Ok(self.all.len() - 1)
        });

        self.by_source.insert(source.to_owned(), index.clone());
        index
    }

    /// Returns the plugin of each package. A package that the project already has keeps its plugin.
    pub(super) fn plugins(&self) -> Result<Vec<Plugin>> {
        let mut plugins = Vec::new();
        for package in &self.all {
            let mut plugin = Plugin::from_package(package.converter.package())?;
            if let Some(entry) = &package.added {
                plugin.name.clone_from(&entry.source);
                if let Some(version) = &entry.version {
                    plugin.version.clone_from(version);
                }
            }
            plugins.push(plugin);
        }
        Ok(plugins)
    }
}

fn has_many_nested_types(converter: &Converter, types: &BTreeSet<&str>) -> bool {
    types.iter().filter_map(|name| converter.resource_type(name).ok()).any(|resource| {
        let count: usize = resource.names().fields().map(|field| count_nested_types(&field.shape)).sum();
        count > NESTED_TYPES_THRESHOLD
    })
}

fn count_nested_types(shape: &Shape) -> usize {
    match shape {
        Shape::Object(names) => 1 + names.fields().map(|field| count_nested_types(&field.shape)).sum::<usize>(),
        _ => shape.element().map_or(0, count_nested_types),
    }
}

/// Adds the `types` that the `--include` options lack, if there are such options. Returns whether it added any.
fn extend_includes(arguments: &mut Vec<String>, types: &BTreeSet<&str>) -> bool {
    // Accept both `--include LIST` and `--include=LIST`.
    let separate = arguments.windows(2).filter(|pair| pair[0] == "--include").map(|pair| pair[1].as_str());
    let inline = arguments.iter().filter_map(|argument| argument.strip_prefix("--include="));
    let patterns: BTreeSet<_> = separate.chain(inline).flat_map(|list| list.split(',')).map(str::trim).collect();
    if patterns.is_empty() {
        return false;
    }

    let missing: Vec<_> =
        types.iter().copied().filter(|name| !patterns.iter().any(|pattern| matches_filter(pattern, name))).collect();
    if missing.is_empty() {
        return false;
    }

    arguments.push(format!("--include={}", missing.join(",")));
    true
}

async fn load_package(source: &str, context: &SourceWorkspace<'_>, report: &mut MigrationReport) -> Result<Package> {
    let &SourceWorkspace { host, options, project, .. } = context;
    if source == "terraform.io/builtin/terraform" {
        return Err(Error::new("it is built into Terraform, so no Pulumi package can manage it")
            .hint("it has no infrastructure, so pass --partial to leave it behind"));
    }

    let name = provider_type(source);
    let dir = &options.pulumi_folder;
    if name == PLUGIN_NAME {
        // denobridge's own provider is the plugin itself, so it needs no parameter.
        let converter = package::load(host, Parameter::None, dir).await?;
        return Ok(Package { converter, arguments: Vec::new(), added: None, location: None, is_extended: false });
    }

    let locked = host.locked_package(&options.terraform_folder, source)?;
    let explicit = options.packages.get(source).or(options.packages.get(name));
    let added = if explicit.is_some() { None } else { project.and_then(|project| project.package(name)) };

    // `--package` takes precedence over the project's entry, which takes precedence over Terraform's lock file.
    let chosen = explicit.or(added.as_ref().map(|added| &added.parameters)).or(locked.as_ref());
    let mut arguments = if let Some(arguments) = chosen {
        arguments.clone()
    } else {
        report.warn(format!("the lock file does not list {source}, so its version is not pinned"));
        vec![source.to_owned()]
    };
    if added.is_none() && !arguments.iter().any(|argument| argument.starts_with("--replacement-order")) {
        // Keep Terraform's order of deleting and creating during a replacement, which the configuration was written
        // for.
        arguments.push("--replacement-order=terraform".to_owned());
    }
    if added.is_none() && name == "time" && !arguments.iter().any(|argument| argument == REFRESH_FLAG) {
        // Only a read finds that a `time_rotating` has expired.
        arguments.push(REFRESH_FLAG.to_owned());
    }

    let types = context.resource_types(source);
    let package = Package::load(host, dir, arguments, added, &types).await.map_err(|mut error| {
        if error.message.contains("`provider_installation`") && source.starts_with(Flavor::Terraform.default_registry())
        {
            error = error.hint("include the hostname in its patterns; the Pulumi plugin assumes registry.opentofu.org");
        }
        error.hint(format!(
            "to get the provider from another source, pass --package '{name}=ADDRESS VERSION' or {name}=PATH"
        ))
    })?;

    // The package must be compatible with any package of the same name that the project already uses.
    if let Some(project) = project {
        let rename = format!("choose another name with --package '{name}={source} VERSION --provider-name NAME'");
        project.ensure_not_native(package.name()).map_err(|error| error.hint(rename))?;

        let has_modules = |arguments: &[String]| arguments.iter().any(|argument| argument == "--modules");
        let listed = project.package(package.name());
        if listed.is_some_and(|listed| has_modules(&listed.parameters) != has_modules(&package.arguments)) {
            return Err(Error::new(format!("--package and the project's package {name} disagree on --modules"))
                .hint("omit --package, or run `pulumi package add` with the same arguments first"));
        }
    }

    // `--package` or the project may select another version than Terraform uses. Only compare registry packages.
    if let Some([address, version]) = locked.as_deref()
        && address == source
        && package.location.is_none()
        && version != package.version()
    {
        report.warn(format!("the package {name} has version {}, but the lock file has {version}", package.version()));
    }
    Ok(package)
}
