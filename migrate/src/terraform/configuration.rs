//! Reads the structure of a Terraform configuration, without evaluating it.
//!
//! Native syntax is converted to Terraform's JSON syntax, in which an expression is a string that contains `${`.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use denobridge_core::cty;
use denobridge_process::user_file;
use hcl_edit::Decorate as _;
use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::structure::{Body, Structure};
use serde_json::{Map, Value as Json, json};

use super::Flavor;
use super::state::{ProviderBlock, provider_type};
use crate::address::{Address, Key, Module, parse_path};
use crate::{Error, Result};

/// Limits the modules that call each other through local paths.
const MAX_MODULE_DEPTH: usize = 32;

/// The root module and the modules that it calls.
#[derive(Default)]
pub(crate) struct Configuration {
    /// By path without keys. The root module is first.
    modules: Vec<(Module, ModuleFiles)>,
    positions: HashMap<Module, usize>,
}

/// The blocks of one module.
#[derive(Default)]
struct ModuleFiles {
    /// By `TYPE.NAME`.
    resources: HashMap<String, Json>,
    calls: Map<String, Json>,
    /// By `LOCAL_NAME` or `LOCAL_NAME.ALIAS`.
    providers: Map<String, Json>,
    required_providers: Option<Map<String, Json>>,
    variables: Vec<String>,
}

/// The provider of a type that a configuration uses.
pub(crate) struct Requirement {
    pub local_name: String,
    pub source: String,
    pub is_in_root: bool,
}

impl Configuration {
    /// Reads the root module in `folder`, which need not exist. Remote modules that are not installed are skipped.
    pub fn read(folder: &Path, flavor: Flavor) -> Result<Self> {
        let installed = installed_modules(folder);
        let mut configuration = Self::default();
        let mut pending = vec![(Module::default(), folder.to_owned())];
        while let Some((module, folder)) = pending.pop() {
            let files = ModuleFiles::read(&folder, flavor)?;
            for (name, call) in files.calls.iter().filter(|_| module.0.len() < MAX_MODULE_DEPTH) {
                let mut child = module.clone();
                child.0.push(crate::address::Step::plain(name));
                let key = child.0.iter().map(|step| step.name.as_str()).collect::<Vec<_>>().join(".");
                let local = call["source"].as_str().filter(|it| it.starts_with("./") || it.starts_with("../"));
                let location = local.map(|path| folder.join(path)).or_else(|| installed.get(&key).cloned());
                pending.extend(location.map(|location| (child, location)));
            }
            configuration.positions.insert(module.clone(), configuration.modules.len());
            configuration.modules.push((module, files));
        }
        Ok(configuration)
    }

    fn module(&self, module: &Module) -> Option<&ModuleFiles> {
        Some(&self.modules.get(*self.positions.get(&module.without_keys())?)?.1)
    }

    /// The body of the `resource` block for an address.
    pub fn resource(&self, address: &Address) -> Option<&Json> {
        self.module(&address.module)?.resources.get(&format!("{}.{}", address.type_name, address.resource.name))
    }

    /// Whether the address has a block, and the kind of key that each `count` and `for_each` produces.
    pub fn declares(&self, address: &Address) -> bool {
        let fits = |body: &Json, key: &Option<Key>| match key {
            None => body.get("count").or(body.get("for_each")).is_none(),
            Some(Key::Index(_)) => body.get("count").is_some(),
            Some(Key::Name(_)) => body.get("for_each").is_some(),
        };
        let steps = &address.module.0;
        let calls_fit = steps.iter().enumerate().all(|(depth, step)| {
            let caller = self.module(&Module(steps[..depth].to_vec()));
            caller.and_then(|files| files.calls.get(&step.name)).is_some_and(|call| fits(call, &step.key))
        });
        calls_fit && self.resource(address).is_some_and(|body| fits(body, &address.resource.key))
    }

    /// The body of a `provider` block.
    pub fn provider(&self, block: &ProviderBlock) -> Option<&Json> {
        let files = self.module(&block.module)?;
        let wanted = provider_type(&block.source);
        let name = files.requirement(wanted).map_or(wanted, |(name, _)| name);
        files.providers.get(&block.alias.as_ref().map_or_else(|| name.to_owned(), |alias| format!("{name}.{alias}")))
    }

    /// The provider of this type that the configuration requires, explicitly or by using it.
    pub fn requirement(&self, wanted: &str) -> Option<Requirement> {
        let explicit = self.modules.iter().find_map(|(module, files)| {
            let (name, source) = files.requirement(wanted)?;
            Some(Requirement { local_name: name.to_owned(), source, is_in_root: module.is_root() })
        });
        explicit.or_else(|| {
            let mut resources = self.modules.iter().flat_map(|(_, files)| files.resources.keys());
            let is_used = resources.any(|resource| resource.split(['_', '.']).next() == Some(wanted));
            let source = format!("hashicorp/{wanted}");
            is_used.then(|| Requirement { local_name: wanted.to_owned(), source, is_in_root: true })
        })
    }

    /// Whether the root module has a `required_providers` block. A module can only have one.
    pub fn has_required_providers(&self) -> bool {
        self.modules.first().is_some_and(|(_, root)| root.required_providers.is_some())
    }

    /// The input variables of the root module.
    pub fn variables(&self) -> &[String] {
        self.modules.first().map_or(&[], |(_, root)| &root.variables)
    }
}

/// The folders that `init` has installed modules into, by module key.
fn installed_modules(root: &Path) -> HashMap<String, PathBuf> {
    let data = root.join(std::env::var_os("TF_DATA_DIR").unwrap_or_else(|| ".terraform".into()));
    let manifest = std::fs::read(data.join("modules/modules.json")).unwrap_or_default();
    let manifest: Json = serde_json::from_slice(&manifest).unwrap_or_default();
    let entry = |module: &Json| Some((module["Key"].as_str()?.to_owned(), root.join(module["Dir"].as_str()?)));
    blocks(&manifest["Modules"]).filter_map(entry).collect()
}

impl ModuleFiles {
    fn read(folder: &Path, flavor: Flavor) -> Result<Self> {
        let mut module = Self::default();
        for path in configuration_files(folder, flavor) {
            let file = parse_file(&path)?;
            for (type_name, named) in labeled(&file["resource"]) {
                for (name, body) in labeled(named) {
                    merge(module.resources.entry(format!("{type_name}.{name}")).or_default(), body);
                }
            }
            for (name, body) in labeled(&file["module"]) {
                merge(module.calls.entry(name).or_insert(Json::Null), body);
            }
            for (name, body) in labeled(&file["provider"]).flat_map(|(name, all)| blocks(all).map(move |it| (name, it)))
            {
                let key = body["alias"].as_str().map_or_else(|| name.clone(), |alias| format!("{name}.{alias}"));
                merge(module.providers.entry(key).or_insert(Json::Null), body);
            }
            for required in blocks(&file["terraform"]).filter_map(|settings| settings.get("required_providers")) {
                let entries = labeled(required).map(|(name, entry)| (name.clone(), entry.clone()));
                module.required_providers.get_or_insert_default().extend(entries);
            }
            module.variables.extend(labeled(&file["variable"]).map(|(name, _)| name.clone()));
        }
        Ok(module)
    }

    /// The local name and the source address of the required provider of this type.
    fn requirement(&self, wanted: &str) -> Option<(&str, String)> {
        self.required_providers.iter().flatten().find_map(|(name, entry)| {
            let source = entry["source"].as_str().map_or_else(|| format!("hashicorp/{name}"), str::to_lowercase);
            (provider_type(&source) == wanted).then_some((name.as_str(), source))
        })
    }
}

/// Adds the arguments of a block. Those of an override file come last, and replace earlier ones.
fn merge(target: &mut Json, body: &Json) {
    labeled(body).for_each(|(name, value)| target[name] = value.clone());
}

/// The files that the tool loads, in the order in which it merges them.
fn configuration_files(folder: &Path, flavor: Flavor) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut files: Vec<_> = entries
        .filter_map(|entry| {
            let name = entry.file_name().into_string().ok().filter(|name| !name.starts_with('.'))?;
            let native = name.trim_end_matches(".json");
            let (stem, extension) = native.rsplit_once('.')?;
            let is_loaded = match (extension, flavor) {
                ("tf", Flavor::Terraform) | ("tofu", Flavor::OpenTofu) => true,
                ("tf", Flavor::OpenTofu) => !folder.join(format!("{stem}.tofu{}", &name[native.len()..])).exists(),
                _ => false,
            };
            let is_override = stem == "override" || stem.ends_with("_override");
            (is_loaded && entry.path().is_file()).then(|| (is_override, entry.path()))
        })
        .collect();
    files.sort();
    files.into_iter().map(|(_, path)| path).collect()
}

/// Errors omit the parser's message, which quotes a line that may hold a secret.
fn parse_file(path: &Path) -> Result<Json> {
    let text = user_file::read_text(path).map_err(Error::io("read", path))?;
    let parsed = match path.extension().is_some_and(|extension| extension == "json") {
        true => serde_json::from_str(&text).map_err(|error| error.line()),
        false => hcl_edit::parser::parse_body(&text).map(|body| from_body(&body)).map_err(|it| it.location().line()),
    };
    parsed.map_err(|line| Error::io("parse", path)(format!("invalid syntax on line {line}")))
}

fn from_body(body: &Body) -> Json {
    let mut object = Map::new();
    for structure in body {
        match structure {
            Structure::Attribute(attribute) => {
                object.insert(attribute.key.as_str().to_owned(), from_expression(&attribute.value));
            }
            Structure::Block(block) => {
                let labels = block.labels.iter().rev();
                let content = labels.fold(from_body(&block.body), |content, label| json!({label.as_str(): content}));
                if let Json::Array(all) = object.entry(block.ident.as_str()).or_insert_with(|| json!([])) {
                    all.push(content);
                }
            }
        }
    }
    Json::Object(object)
}

fn from_expression(expression: &Expression) -> Json {
    let structured = match expression {
        Expression::Null(_) => Some(Json::Null),
        Expression::Bool(value) => Some((*value.value()).into()),
        Expression::Number(number) => number.value().to_string().parse().ok().map(Json::Number),
        Expression::String(text) => Some(text.as_str().into()),
        Expression::Array(items) => Some(items.iter().map(from_expression).collect()),
        Expression::Object(entries) => {
            let entries = entries.iter().map(|(key, value)| match key {
                ObjectKey::Ident(name) => Some((name.as_str(), from_expression(value.expr()))),
                ObjectKey::Expression(key) => Some((key.as_str()?, from_expression(value.expr()))),
            });
            entries.collect()
        }
        _ => None,
    };
    structured.unwrap_or_else(|| {
        let mut bare = expression.clone();
        bare.decor_mut().clear();
        format!("${{{bare}}}").into()
    })
}

/// Whether a string is an expression or a template.
pub(crate) fn is_expression(text: &str) -> bool {
    text.contains("${") || text.contains("%{")
}

/// The blocks of one type, which JSON syntax writes as an object or as an array.
pub(crate) fn blocks(json: &Json) -> impl Iterator<Item = &Json> {
    json.as_array().map_or(std::slice::from_ref(json), Vec::as_slice).iter().filter(|block| !block.is_null())
}

/// The blocks of one type, by their first label.
fn labeled(json: &Json) -> impl Iterator<Item = (&String, &Json)> {
    blocks(json).filter_map(Json::as_object).flatten()
}

/// The `content` of each `dynamic` block in `body` that generates blocks of type `name`.
pub(crate) fn dynamic_blocks<'a>(body: &'a Json, name: &'a str) -> impl Iterator<Item = &'a Json> {
    let generators = labeled(&body["dynamic"]).filter(move |(label, _)| *label == name);
    generators.flat_map(|(_, generator)| blocks(generator)).map(|generator| &generator["content"])
}

/// The meta-arguments of a resource that affect its lifecycle.
#[derive(Default)]
pub(crate) struct Lifecycle {
    pub prevent_destroy: bool,
    pub create_before_destroy: bool,
    pub ignores_all: bool,
    pub ignore_changes: Vec<cty::Path>,
    /// The settings that Pulumi has no counterpart for, or whose values are expressions.
    pub unsupported: Vec<String>,
}

impl Lifecycle {
    pub fn of(resource: &Json) -> Self {
        let mut lifecycle = Self::default();
        let bare = |text: &str| text.strip_prefix("${").and_then(|it| it.strip_suffix('}')).unwrap_or(text).to_owned();
        for (name, value) in labeled(&resource["lifecycle"]) {
            match (name.as_str(), value) {
                ("prevent_destroy", Json::Bool(flag)) => lifecycle.prevent_destroy = *flag,
                ("create_before_destroy", Json::Bool(flag)) => lifecycle.create_before_destroy = *flag,
                ("ignore_changes", Json::String(all)) if bare(all) == "all" => lifecycle.ignores_all = true,
                ("ignore_changes", Json::Array(paths)) => {
                    let paths = paths.iter().filter_map(|path| parse_path(&bare(path.as_str()?)));
                    lifecycle.ignore_changes.extend(paths);
                }
                _ => lifecycle.unsupported.push(name.clone()),
            }
        }
        lifecycle.unsupported.extend(resource.get("provisioner").map(|_| "provisioner".to_owned()));
        lifecycle
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(files: &[(&str, &str)], flavor: Flavor) -> Result<Configuration> {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("child")).unwrap();
        for (name, text) in files {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        Configuration::read(folder.path(), flavor)
    }

    fn address(text: &str) -> Address {
        Address::parse(text).unwrap()
    }

    #[test]
    fn both_syntaxes_and_override_files_describe_the_same_lifecycle() {
        let native = "resource t a {\n lifecycle {\n ignore_changes = [\n# why\n tags[\"a.b\"], rule.0.x ]\n}\n}\n";
        let json = r#"{"resource": {"t": {"a": {"lifecycle": {"ignore_changes": ["tags[\"a.b\"]", "rule[0].x"]}}}}}"#;
        let overridden = "resource t a {\n lifecycle { ignore_changes = all }\n}\n";
        for files in
            [&[("a.tf", native)][..], &[("a.tf.json", json)], &[("a_override.tf", native), ("z.tf", overridden)]]
        {
            let lifecycle = Lifecycle::of(read(files, Flavor::Terraform).unwrap().resource(&address("t.a")).unwrap());
            let paths: Vec<_> = lifecycle.ignore_changes.iter().map(crate::code::traversal).collect();
            assert_eq!(paths, [r#"tags["a.b"]"#, "rule[0].x"]);
        }
    }

    #[test]
    fn an_address_is_declared_only_with_the_right_kinds_of_keys() {
        let root = "module m {\n source = \"./child\"\n for_each = var.x\n}\n";
        let files = [("a.tf", root), ("child/a.tf", "resource t a { count = 2 }"), ("child/a.tofu", "resource t b {}")];
        let declares = |flavor, text| read(&files, flavor).unwrap().declares(&address(text));
        assert!(declares(Flavor::Terraform, r#"module.m["k"].t.a[1]"#));
        assert!(declares(Flavor::OpenTofu, r#"module.m["k"].t.b"#));
        assert!(!declares(Flavor::OpenTofu, r#"module.m["k"].t.a[1]"#));
        for text in ["t.a[1]", "module.m.t.a[1]", "module.m[0].t.a[1]", r#"module.m["k"].t.a"#] {
            assert!(!declares(Flavor::Terraform, text), "{text}");
        }
    }

    #[test]
    fn a_syntax_error_does_not_quote_the_line() {
        let error = read(&[("a.tf", "\npassword = \"hunter2\" }")], Flavor::Terraform).err().unwrap().to_string();
        assert!(error.ends_with("a.tf: invalid syntax on line 2"), "{error}");
    }
}
