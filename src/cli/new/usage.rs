//! The Terraform and Pulumi configuration for a new script: typed inside a package, and generic elsewhere.

use std::path::Path;

use denobridge_core::hcl;
use denobridge_core::hinted::Hinted;
use denobridge_package_support::identity::{LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_process::files::relative;
use denobridge_process::shell;
use denobridge_script_package::folder::{self, MANIFEST, Manifest};
use denobridge_script_package::{Kind, PackageScript, ScriptPackage, component_names};
use denobridge_script_provider::generic::PROVIDER_NAME;
use serde_json::{Value as Json, json};

use crate::cli::format_warning;
use crate::cli::local::package::find_package_root;

/// The function of the function starter that the configuration calls.
const FUNCTION: &str = "slug";

/// The parts of one tool's configuration.
struct Snippet {
    /// The lines before the component: the setup command and the provider's settings.
    preamble: String,
    /// The type or function, with its provider.
    target: String,
    arguments: Vec<String>,
}

struct Usage {
    terraform: Snippet,
    pulumi: Snippet,
    /// The provider that the Terraform block must name.
    provider: Option<String>,
}

/// Returns the configuration for a project in the working folder.
pub(super) fn render(kind: Kind, name: &str, script: &Path) -> String {
    let usage = match find_package_root(script) {
        Some(root) => typed_usage(kind, script, &root),
        None => Ok(generic_usage(kind, script)),
    };

    match usage {
        Ok(usage) => format!(
            "Use it from Pulumi:\n{}\nUse it from Terraform:\n{}",
            indent(&pulumi_program(kind, name, &usage.pulumi)),
            indent(&terraform_configuration(kind, name, &usage)),
        ),
        Err(problem) => format_warning(&problem),
    }
}

/// Returns the name of a starter's required input, and a value that is valid in HCL and YAML.
fn example_input(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Resource => ("prefix", "\"web\""),
        Kind::Datasource | Kind::Function => ("text", "\"Any text\""),
        Kind::Ephemeral => ("user", "\"me\""),
        Kind::Action => ("steps", "3"),
    }
}

fn generic_usage(kind: Kind, script: &Path) -> Usage {
    let (terraform_target, pulumi_target) = match kind {
        Kind::Resource => ("denobridge_resource", "Script"),
        Kind::Datasource => ("denobridge_datasource", "getScript"),
        Kind::Ephemeral => ("denobridge_ephemeral_resource", "openScript"),
        Kind::Action => ("denobridge_action", "ScriptAction"),
        Kind::Function => ("provider::denobridge::call", "callScript"),
    };

    // A JSON string is valid YAML. Pulumi reads `$$` as `$`.
    let path = portable_path(script);
    let yaml_path = format!("path: {}", Json::from(path.replace('$', "$$")));
    let hcl_path = hcl::quote(&path);

    let (prop, value) = example_input(kind);
    let terraform = Snippet {
        preamble: terraform_preamble("denobridge install terraform", PROVIDER_NAME),
        target: terraform_target.to_owned(),
        arguments: match kind {
            Kind::Function => vec![hcl_path, hcl::quote(FUNCTION), value.to_owned()],
            _ => vec![format!("path  = {hcl_path}"), format!("props = {{ {prop} = {value} }}")],
        },
    };
    let pulumi = Snippet {
        preamble: "# Set up with: denobridge install pulumi\n".to_owned(),
        target: format!("{PROVIDER_NAME}:{pulumi_target}"),
        arguments: match kind {
            Kind::Function => vec![yaml_path, format!("function: {FUNCTION}"), format!("arguments: [{value}]")],
            _ => vec![yaml_path, format!("props: {{ {prop}: {value} }}")],
        },
    };
    Usage { terraform, pulumi, provider: None }
}

fn typed_usage(kind: Kind, script: &Path, root: &Path) -> Result<Usage, Hinted> {
    let manifest = Manifest::of_folder(root).map_err(|error| error.to_string())?;
    let folder_name = root.file_name().unwrap_or_default().to_string_lossy();
    let package = manifest.name.clone().unwrap_or_else(|| folder::name_of(&folder_name));

    let path = script.canonicalize().ok().and_then(|script| relative(&script, root)).unwrap_or_default();
    let file = path.trim_start_matches("./");
    if !folder::is_discovered(root, manifest.scripts.as_deref(), file) {
        let hint = format!("add {file:?} to `scripts` in {}", root.join(MANIFEST).display());
        return Err(Hinted::new(format!("the package {package} does not include {file}")).or_hint(hint));
    }

    let command = dev_command(root);
    let (terraform_name, pulumi_name) = typed_names(kind, &package, file)?;
    let (prop, value) = example_input(kind);
    let mut terraform = Snippet {
        preamble: terraform_preamble(&command, &package),
        target: terraform_name,
        arguments: vec![format!("{prop} = {value}")],
    };
    let mut pulumi = Snippet {
        preamble: format!("# Set up with: {command}\n"),
        target: format!("{package}:{pulumi_name}"),
        arguments: vec![format!("{prop}: {value}")],
    };

    if kind == Kind::Function {
        terraform.target = format!("provider::{package}::{FUNCTION}");
        terraform.arguments = vec![value.to_owned()];
    }

    let settings = required_settings(&manifest);
    terraform.preamble += &settings;
    pulumi.preamble += &settings;

    // A setting can request a permission too, with `x-env`.
    if !manifest.permissions.is_empty() || manifest.config.is_some() {
        terraform.preamble += &format!("provider \"{package}\" {{\n  permissions = {{ all = true }}\n}}\n\n");
        pulumi.preamble += &format!("config:\n  {package}:permissions: {{ value: {{ all: true }} }}\n");
    }

    // Terraform infers the provider from the first word of a type, which has no dashes.
    let provider = package.contains('-').then_some(package);
    Ok(Usage { terraform, pulumi, provider })
}

/// Returns the names of a script's component in Terraform and in Pulumi.
fn typed_names(kind: Kind, package: &str, file: &str) -> Result<(String, String), String> {
    let description = serde_json::from_value(json!({ "kind": kind })).map_err(|error| error.to_string())?;
    let script = PackageScript { file: file.to_owned(), location: String::new(), description, asks: Vec::new() };
    let package = ScriptPackage { scripts: vec![script], ..super::package::empty_package(package) };

    match component_names(&package).map_err(|error| error.to_string())?.pop_first() {
        Some(((_, terraform), pulumi)) => Ok((terraform, pulumi)),
        // Functions do not take their names from the file.
        None => Ok((FUNCTION.to_owned(), FUNCTION.to_owned())),
    }
}

/// Returns a comment for each provider setting that only the user can supply.
fn required_settings(manifest: &Manifest) -> String {
    let Some(config) = &manifest.config else { return String::new() };

    let mut comments = String::new();
    for name in config["required"].as_array().into_iter().flatten().filter_map(Json::as_str) {
        let setting = &config["properties"][name];
        if setting.get("default").is_some() {
            continue;
        }

        comments += &match setting["x-env"].as_str() {
            Some(variable) => format!("# Also set the environment variable {variable}.\n"),
            None => format!("# Also configure the provider's setting `{name}`.\n"),
        };
    }
    comments
}

fn dev_command(root: &Path) -> String {
    let working_dir = Path::new(".").canonicalize().ok();
    let path = working_dir.and_then(|dir| relative(root, &dir)).unwrap_or_else(|| portable_path(root));
    format!("denobridge dev {}", shell::quote(&path))
}

/// Formats a path with forward slashes, and with an explicit `./` if it is relative.
fn portable_path(path: &Path) -> String {
    let text = path.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/");
    if path.is_absolute() || text.starts_with('.') { text } else { format!("./{text}") }
}

fn terraform_preamble(command: &str, provider: &str) -> String {
    let source = format!("{provider} = {{ source = \"{LOCAL_REGISTRY_HOST}/{LOCAL_NAMESPACE}/{provider}\" }}");
    let requirements = block("terraform", &block("required_providers", &source));
    format!("# Set up with: {command} && terraform init\n{requirements}\n")
}

fn terraform_configuration(kind: Kind, name: &str, usage: &Usage) -> String {
    let Snippet { preamble, target, arguments } = &usage.terraform;

    let attributes = arguments.join("\n");
    let (keyword, mut body) = match kind {
        Kind::Resource => ("resource", attributes),
        Kind::Datasource => ("data", attributes),
        Kind::Ephemeral => ("ephemeral", attributes),
        Kind::Action => ("action", block("config", &attributes)),
        Kind::Function => {
            let value = format!("value = {target}({})", arguments.join(", "));
            return preamble.clone() + &block(&format!("output \"{name}\""), &value);
        }
    };

    if let Some(provider) = &usage.provider {
        body = format!("provider = {provider}\n\n{body}");
    }
    preamble.clone() + &block(&format!("{keyword} \"{target}\" \"{name}\""), &body)
}

fn pulumi_program(kind: Kind, name: &str, snippet: &Snippet) -> String {
    let Snippet { preamble, target, arguments } = snippet;
    let mapping = |key: &str, body: &str| format!("{key}:\n{}", indent(body));

    let arguments = arguments.join("\n");
    let section = if matches!(kind, Kind::Resource | Kind::Action) {
        let resource = format!("type: {target}\n{}", mapping("properties", &arguments));
        mapping("resources", &mapping(name, &resource))
    } else {
        let call = format!("function: {target}\n{}", mapping("arguments", &arguments));
        mapping("variables", &mapping(name, &mapping("fn::invoke", &call)))
    };
    preamble.clone() + &section
}

fn block(header: &str, body: &str) -> String {
    format!("{header} {{\n{}}}\n", indent(body))
}

fn indent(text: &str) -> String {
    text.lines().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("  {line}\n") }).collect()
}
