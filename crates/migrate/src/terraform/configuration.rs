//! Reads the structure of a Terraform configuration, without evaluating it.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use denobridge_hosts::terraform_module;
use denobridge_process::files::{relative, without_dots};
use denobridge_process::user_file;
use hcl_edit::expr::Expression;
use serde_json::{Map, Value as Json, json};

use super::location::{Definition, SourceFile};
use super::state::{ProviderAddress, provider_type};
use super::syntax::{
    argument_names, argument_source, dynamic_blocks, iter_blocks, labeled_entries, literal_string, parse, parse_content,
};
use super::{Flavor, data_dir};
use crate::address::{Address, InstanceKey, ModulePath};
use crate::{Error, Result};

/// The maximum module nesting, which stops modules that call each other through local paths.
const MAX_MODULE_DEPTH: usize = 32;

/// The root module and the modules that it calls.
#[derive(Default)]
pub(crate) struct Configuration {
    /// The modules, each with its path without instance keys. The root module is first.
    modules: Vec<(ModulePath, ModuleConfig)>,
    positions: HashMap<ModulePath, usize>,
}

/// The blocks of one module.
#[derive(Default)]
struct ModuleConfig {
    dir: PathBuf,
    /// The blocks, keyed by `TYPE.NAME`, `data.TYPE.NAME`, `module.NAME`, `var.NAME`, `output.NAME` or `local`.
    blocks: HashMap<String, Block>,
    /// The `provider` blocks, keyed by `LOCAL_NAME` or `LOCAL_NAME.ALIAS`.
    providers: HashMap<String, Block>,
    /// The names of the `check` blocks.
    checks: Vec<String>,
    required_providers: Option<Map<String, Json>>,
    imports: Vec<Json>,
    has_encryption: bool,
}

/// A configuration block, with any override files applied.
#[derive(Default)]
pub(crate) struct Block {
    pub body: Json,
    arguments: HashMap<String, Argument>,
    /// The first file that has the block. `None` for generated code.
    file: Option<Arc<SourceFile>>,
}

struct Argument {
    /// The parsed expression, which is cached on first use.
    expression: OnceLock<Option<Expression>>,
    /// `None` for generated code.
    definition: Option<Arc<Definition>>,
}

impl Block {
    pub(crate) fn argument_names(&self) -> impl Iterator<Item = &String> {
        argument_names(&self.body).into_iter()
    }

    pub(crate) fn has_argument(&self, name: &str) -> bool {
        self.arguments.contains_key(name)
    }

    /// Returns an argument, or the blocks of one type. Returns `None` if it is absent or cannot be parsed.
    pub(crate) fn argument(&self, name: &str) -> Option<&Expression> {
        let parse = || hcl_edit::parser::parse_expr(&argument_source(&self.body, name)).ok();
        self.arguments.get(name)?.expression.get_or_init(parse).as_ref()
    }

    pub(crate) fn definition(&self, name: &str) -> Option<&Arc<Definition>> {
        self.arguments.get(name)?.definition.as_ref()
    }

    /// Returns the path from the root module of the file that sets an argument.
    pub(crate) fn file_name(&self, name: &str) -> Option<&str> {
        Some(self.definition(name)?.file.name())
    }

    /// Like [`Self::file_name`], for the file that declares the block.
    pub(crate) fn declaring_file(&self) -> Option<&str> {
        Some(self.file.as_ref()?.name())
    }

    /// Returns the description of a variable or an output.
    pub(crate) fn description(&self) -> Option<String> {
        literal_string(self.body["description"].as_str()?)
    }

    /// Returns `true` if a variable or an output is declared as sensitive.
    pub(crate) fn is_sensitive(&self) -> bool {
        self.body.get("sensitive").is_some_and(|flag| *flag != false)
    }

    /// Returns `true` if the block has `count` or `for_each`.
    pub(crate) fn is_repeated(&self) -> bool {
        self.has_argument("count") || self.has_argument("for_each")
    }

    /// Adds the arguments of a block that `file` has under `labels`.
    fn merge(&mut self, body: &Json, file: Option<&Arc<SourceFile>>, labels: &[&str]) {
        merge(&mut self.body, body);
        self.file = self.file.take().or_else(|| file.cloned());

        for name in iter_blocks(body).flat_map(argument_names) {
            let path = labels.iter().copied().chain([name.as_str()]).map(str::to_owned).collect();
            let definition = file.map(|file| Arc::new(Definition { file: Arc::clone(file), path }));
            self.arguments.insert(name.clone(), Argument { expression: OnceLock::new(), definition });
        }
    }
}

/// A provider that a configuration requires.
pub(crate) struct ProviderRequirement {
    pub local_name: String,
    pub source: String,
    pub is_in_root: bool,
}

impl Configuration {
    /// Reads the module in `root`, which need not exist. Remote modules that are not installed are skipped.
    pub(crate) fn read(root: &Path, flavor: Flavor) -> Result<Self> {
        let installed = terraform_module::installed(root, &data_dir(root));

        let mut configuration = Self::default();
        let mut pending = vec![(ModulePath::default(), root.to_owned())];
        while let Some((module, dir)) = pending.pop() {
            let files = ModuleConfig::read(&dir, root, flavor)?;

            // Limit the depth, since local modules can call each other in a cycle.
            if module.0.len() < MAX_MODULE_DEPTH {
                for (name, call) in files.labeled_blocks("module") {
                    let mut child = module.clone();
                    child.0.push(crate::address::AddressStep::without_key(name));
                    let key = child.0.iter().map(|step| step.name.as_str()).collect::<Vec<_>>().join(".");

                    // Read a local module in place. Any other module is only available if `init` has installed it.
                    let source = call.body["source"].as_str().unwrap_or_default();
                    if source.starts_with("./") || source.starts_with("../") {
                        pending.push((child, dir.join(source)));
                    } else if let Some(location) = installed.get(&key) {
                        pending.push((child, location.clone()));
                    }
                }
            }

            configuration.positions.insert(module.clone(), configuration.modules.len());
            configuration.modules.push((module, files));
        }

        Ok(configuration)
    }

    /// Creates a root module with one file of generated code.
    pub(crate) fn from_code(code: &str) -> Result<Self> {
        let file = parse(code).map_err(|error| Error::new(format!("failed to parse the generated code: {error}")))?;

        let mut root = ModuleConfig::default();
        root.add_file(&file, None);
        Ok(Self { modules: vec![(ModulePath::default(), root)], positions: [(ModulePath::default(), 0)].into() })
    }

    fn module(&self, module: &ModulePath) -> Option<&ModuleConfig> {
        let position = *self.positions.get(&module.without_keys())?;
        self.modules.get(position).map(|(_, config)| config)
    }

    fn root(&self) -> Option<&ModuleConfig> {
        self.modules.first().map(|(_, root)| root)
    }

    pub(crate) fn module_dir(&self, module: &ModulePath) -> Option<&Path> {
        Some(&self.module(module)?.dir)
    }

    /// Returns `true` if a file belongs to a module that `init` has downloaded.
    pub(crate) fn is_downloaded(&self, file: &Path) -> bool {
        self.root().is_some_and(|root| without_dots(file).starts_with(data_dir(&root.dir)))
    }

    /// Returns the path of each module, without instance keys.
    pub(crate) fn module_paths(&self) -> impl Iterator<Item = &ModulePath> {
        self.modules.iter().map(|(path, _)| path)
    }

    /// Returns the names of a module's `check` blocks.
    pub(crate) fn checks(&self, module: &ModulePath) -> &[String] {
        self.module(module).map_or(&[], |module| &module.checks)
    }

    /// Returns the blocks of a module, with the names that [`Self::block`] takes.
    pub(crate) fn blocks(&self, module: &ModulePath) -> impl Iterator<Item = (&String, &Block)> + use<'_> {
        self.module(module).into_iter().flat_map(|module| &module.blocks)
    }

    /// Returns the body of the `resource` block for an address.
    pub(crate) fn resource_body(&self, address: &Address) -> Option<&Json> {
        let name = format!("{}.{}", address.type_name, address.resource.name);
        self.block(&address.module, &name).map(|block| &block.body)
    }

    /// Returns the block `TYPE.NAME`, `data.TYPE.NAME`, `module.NAME`, `var.NAME` or `output.NAME`. All local values
    /// are the arguments of the block `local`.
    pub(crate) fn block(&self, module: &ModulePath, name: &str) -> Option<&Block> {
        self.module(module)?.blocks.get(name)
    }

    /// Returns `true` if `address` has a block, and each of its keys has the kind that `count` or `for_each` produces.
    pub(crate) fn declares(&self, address: &Address) -> bool {
        let matches = |body: &Json, key: &Option<InstanceKey>| match key {
            None => body.get("count").or(body.get("for_each")).is_none(),
            Some(InstanceKey::Index(_)) => body.get("count").is_some(),
            Some(InstanceKey::Name(_)) => body.get("for_each").is_some(),
        };

        let ModulePath(steps) = &address.module;
        for (depth, step) in steps.iter().enumerate() {
            let parent = ModulePath(steps[..depth].to_vec());
            let call = self.block(&parent, &format!("module.{}", step.name));
            if !call.is_some_and(|call| matches(&call.body, &step.key)) {
                return false;
            }
        }

        self.resource_body(address).is_some_and(|body| matches(body, &address.resource.key))
    }

    /// Returns the body of a `provider` block.
    pub(crate) fn provider_body(&self, block: &ProviderAddress) -> Option<&Json> {
        self.provider_block(block).map(|block| &block.body)
    }

    pub(crate) fn provider_block(&self, block: &ProviderAddress) -> Option<&Block> {
        let module = self.module(&block.module)?;
        let type_name = provider_type(&block.source);
        let name = module.required_provider(type_name).map_or(type_name, |(name, _)| name);

        match &block.alias {
            Some(alias) => module.providers.get(&format!("{name}.{alias}")),
            None => module.providers.get(name),
        }
    }

    /// Returns the provider of this type that the configuration requires, explicitly or by using it.
    pub(crate) fn provider_requirement(&self, type_name: &str) -> Option<ProviderRequirement> {
        for (path, module) in &self.modules {
            if let Some((name, source)) = module.required_provider(type_name) {
                return Some(ProviderRequirement { local_name: name.to_owned(), source, is_in_root: path.is_root() });
            }
        }

        // Without an explicit requirement, a resource type such as `aws_vpc` implies the provider `hashicorp/aws`.
        let is_used = self
            .modules
            .iter()
            .flat_map(|(_, module)| module.blocks.keys())
            .filter_map(|name| name.split_once(['_', '.']))
            .any(|(prefix, _)| prefix == type_name);
        if !is_used {
            return None;
        }

        let source = format!("hashicorp/{type_name}");
        Some(ProviderRequirement { local_name: type_name.to_owned(), source, is_in_root: true })
    }

    /// Returns the version constraints of all modules on the provider of this type, or `None` if one is unknown.
    ///
    /// `root_variable` supplies the constraint that an expression such as `var.aws_version` has in the root module.
    pub(crate) fn version_constraints(
        &self,
        type_name: &str,
        root_variable: impl Fn(&str) -> Option<String>,
    ) -> Option<Vec<String>> {
        let mut constraints = Vec::new();
        for (path, module) in &self.modules {
            let Some((name, _)) = module.required_provider(type_name) else { continue };
            let entry = module.required_providers.as_ref()?.get(name)?;
            let Some(text) = entry.as_str().or(entry["version"].as_str()) else { continue };

            if text.contains("${") {
                let variable = text.strip_prefix("${var.")?.strip_suffix('}').filter(|_| path.is_root())?;
                constraints.push(root_variable(variable)?);
            } else {
                constraints.push(text.to_owned());
            }
        }
        Some(constraints)
    }

    /// Returns the addresses of the root module's `resource` blocks.
    pub(crate) fn root_resources(&self) -> impl Iterator<Item = Address> {
        self.root()
            .into_iter()
            .flat_map(|root| root.blocks.keys())
            .filter_map(|name| Address::parse(name))
            .filter(|address| !matches!(address.type_name.as_str(), "var" | "output"))
    }

    /// Returns the bodies of the root module's `import` blocks.
    pub(crate) fn imports(&self) -> &[Json] {
        self.root().map_or(&[], |root| &root.imports)
    }

    /// Returns the names of the root module's variables.
    pub(crate) fn variable_names(&self) -> HashSet<String> {
        let Some(root) = self.root() else { return HashSet::new() };
        root.labeled_blocks("var").map(|(name, _)| name.to_owned()).collect()
    }

    /// Returns `true` if the root module has a `required_providers` block. A module can only have one.
    pub(crate) fn has_required_providers(&self) -> bool {
        self.root().is_some_and(|root| root.required_providers.is_some())
    }

    /// Returns `true` if OpenTofu encrypts the state or the plan.
    pub(crate) fn has_encryption(&self) -> bool {
        self.root().is_some_and(|root| root.has_encryption) || std::env::var_os("TF_ENCRYPTION").is_some()
    }
}

impl ModuleConfig {
    fn read(dir: &Path, root: &Path, flavor: Flavor) -> Result<Self> {
        let mut module = Self { dir: dir.to_owned(), ..Self::default() };
        for path in configuration_files(dir, flavor) {
            let text = user_file::read_text(&path).map_err(Error::io("read", &path))?;
            let content = parse_content(&path, &text)?;

            let name = relative(&path, root).unwrap_or_else(|| path.display().to_string());
            let source = SourceFile::new(name.trim_start_matches("./").to_owned(), text);
            module.add_file(&content, Some(&Arc::new(source)));
        }
        Ok(module)
    }

    fn add_file(&mut self, file: &Json, source: Option<&Arc<SourceFile>>) {
        // Index each block by the name that expressions use for it. Blocks with the same name are merged, as override
        // files and multiple `locals` blocks require.
        let mut add = |name: String, body, labels: &[&str]| {
            self.blocks.entry(name).or_default().merge(body, source, labels);
        };
        for (kind, prefix) in [("resource", ""), ("data", "data.")] {
            for (type_name, blocks) in labeled_entries(&file[kind]) {
                for (name, body) in labeled_entries(blocks) {
                    add(format!("{prefix}{type_name}.{name}"), body, &[kind, type_name, name]);
                }
            }
        }

        for (kind, prefix) in [("module", "module"), ("variable", "var"), ("output", "output")] {
            for (name, body) in labeled_entries(&file[kind]) {
                add(format!("{prefix}.{name}"), body, &[kind, name]);
            }
        }
        for body in iter_blocks(&file["locals"]) {
            add("local".to_owned(), body, &["locals"]);
        }

        for (name, blocks) in labeled_entries(&file["provider"]) {
            for body in iter_blocks(blocks) {
                let key = match body["alias"].as_str() {
                    Some(alias) => format!("{name}.{alias}"),
                    None => name.clone(),
                };
                self.providers.entry(key).or_default().merge(body, source, &["provider", name]);
            }
        }

        for settings in iter_blocks(&file["terraform"]) {
            if let Some(required) = settings.get("required_providers") {
                let entries = labeled_entries(required).map(|(name, entry)| (name.clone(), entry.clone()));
                self.required_providers.get_or_insert_default().extend(entries);
            }
            self.has_encryption |= settings.get("encryption").is_some();
        }

        self.checks.extend(labeled_entries(&file["check"]).map(|(name, _)| name.clone()));
        self.imports.extend(iter_blocks(&file["import"]).cloned());
    }

    fn labeled_blocks(&self, kind: &str) -> impl Iterator<Item = (&str, &Block)> {
        self.blocks.iter().filter_map(move |(name, block)| {
            let label = name.strip_prefix(kind)?.strip_prefix('.')?;
            Some((label, block))
        })
    }

    /// Returns the local name and the source address of the required provider of this type.
    fn required_provider(&self, type_name: &str) -> Option<(&str, String)> {
        for (name, entry) in self.required_providers.as_ref()? {
            let source = match entry["source"].as_str() {
                Some(source) => source.to_lowercase(),
                None => format!("hashicorp/{name}"),
            };
            if provider_type(&source) == type_name {
                return Some((name, source));
            }
        }
        None
    }
}

/// Merges the arguments of `body` into `target`. Override files are merged last, so they replace earlier arguments.
fn merge(target: &mut Json, body: &Json) {
    let mut merged = if let Json::Object(earlier) = target.take() { earlier } else { Map::new() };

    // Track `dynamic` blocks separately, since they share one key but are overridden by the block type they generate.
    let earlier = json!({"dynamic": merged.get("dynamic")});
    let mut generators: Vec<_> = dynamic_blocks(&earlier).collect();

    for body in iter_blocks(body) {
        // Blocks replace all earlier blocks of their type, whether static or dynamic.
        let replaced = argument_names(body);
        merged.retain(|name, _| name == "lifecycle" || !replaced.contains(&name));
        generators.retain(|(name, _)| !replaced.contains(name));
        generators.extend(dynamic_blocks(body));

        for (name, value) in labeled_entries(body) {
            let slot = merged.entry(name).or_insert(Json::Null);
            if name != "lifecycle" || slot.is_null() {
                slot.clone_from(value);
                continue;
            }

            // `lifecycle` merges by argument. An empty list replaces nothing, and `ignore_changes = all` always stays.
            let ignores_all = labeled_entries(slot).any(|(name, value)| name == "ignore_changes" && value.is_string());
            let overrides = labeled_entries(value)
                .filter(|(name, value)| **value != json!([]) && !(ignores_all && *name == "ignore_changes"));
            *slot = labeled_entries(slot).chain(overrides).map(|(name, value)| (name.clone(), value.clone())).collect();
        }
    }

    // Rebuild the `dynamic` entry from the blocks that were not overridden.
    if dynamic_blocks(&earlier).next().is_some() || !generators.is_empty() {
        merged.shift_remove("dynamic");
    }
    if !generators.is_empty() {
        let blocks = generators.into_iter().map(|(name, generator)| json!({name: generator}));
        merged.insert("dynamic".to_owned(), blocks.collect());
    }

    *target = merged.into();
}

/// Returns the files that the tool loads, in the order in which it merges them.
pub(crate) fn configuration_files(dir: &Path, flavor: Flavor) -> Vec<PathBuf> {
    terraform_module::files(dir, Some(flavor.tool())).into_iter().map(|file| file.path).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terraform::lifecycle::Lifecycle;

    fn read(files: &[(&str, &str)], flavor: Flavor) -> Result<Configuration> {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("child")).unwrap();
        for (name, text) in files {
            std::fs::write(dir.path().join(name), text).unwrap();
        }
        Configuration::read(dir.path(), flavor)
    }

    fn address(text: &str) -> Address {
        Address::parse(text).unwrap()
    }

    #[test]
    fn version_constraint_may_be_an_expression() {
        for (version, expected) in [("\"~> 1\"", Some("~> 1")), ("var.pin", Some("2.0")), ("local.pin", None)] {
            let text = format!("terraform {{\n required_providers {{\n aws = {{ version = {version} }}\n}}\n}}\n");
            let configuration = read(&[("a.tf", &text)], Flavor::Terraform).unwrap();

            let constraints = configuration.version_constraints("aws", |name| (name == "pin").then(|| "2.0".into()));
            assert_eq!(constraints.map(|found| found.concat()).as_deref(), expected, "{version}");
        }
    }

    #[test]
    fn reads_lifecycle_from_all_syntaxes() {
        let native = "resource t a {\n lifecycle {\n ignore_changes = [\n# why\n tags[\"a.b\"], rule.0.x ]\n}\n}\n";
        let json = r#"{"resource": {"t": {"a": {"lifecycle": {"ignore_changes": ["tags[\"a.b\"]", "rule[0].x"]}}}}}"#;
        let overridden = "resource t a {\n lifecycle { ignore_changes = [other] }\n}\n";
        for files in
            [&[("a.tf", native)][..], &[("a.tf.json", json)], &[("a_override.tf", native), ("z.tf", overridden)]]
        {
            let lifecycle = Lifecycle::from_resource(
                read(files, Flavor::Terraform).unwrap().resource_body(&address("t.a")).unwrap(),
            );
            let paths: Vec<_> = lifecycle.ignore_changes.iter().map(crate::hcl_writer::format_traversal).collect();
            assert_eq!(paths, [r#"tags["a.b"]"#, "rule[0].x"]);
        }
    }

    #[test]
    fn ignoring_all_changes_survives_overrides() {
        let [all, list] =
            ["all", "[a]"].map(|it| format!("resource t a {{\n lifecycle {{ ignore_changes = {it} }}\n}}"));
        for (base, changes) in [(&all, &list), (&list, &all)] {
            let configuration = read(&[("main.tf", base), ("override.tf", changes)], Flavor::Terraform).unwrap();
            assert!(
                Lifecycle::from_resource(configuration.resource_body(&address("t.a")).unwrap()).ignores_all,
                "{base}"
            );
        }
    }

    #[test]
    fn overrides_merge_lifecycle_and_replace_blocks() {
        let generator = |name| format!("dynamic {name} {{\n for_each = x\n content {{}}\n}}\n");
        let lifecycle = "lifecycle {\n prevent_destroy = true\n ignore_changes = [a]\n}\n";
        let base = format!("resource t a {{\n{lifecycle}{}{}c {{}}\n}}", generator("a"), generator("b"));
        let lifecycle = "lifecycle {\n destroy = false\n ignore_changes = []\n}\n";
        let changes = format!("resource t a {{\n{lifecycle}a {{}}\n{}}}", generator("c"));
        let configuration = read(&[("main.tf", &base), ("override.tf", &changes)], Flavor::Terraform).unwrap();
        let body = configuration.resource_body(&address("t.a")).unwrap();
        let lifecycle = Lifecycle::from_resource(body);
        assert!(lifecycle.prevent_destroy && lifecycle.retains && lifecycle.ignore_changes.len() == 1);
        assert_eq!(dynamic_blocks(body).map(|(name, _)| name).collect::<Vec<_>>(), ["b", "c"]);
        assert_eq!((body.get("a"), body.get("c")), (Some(&json!([{}])), None));
    }

    #[test]
    fn declared_address_requires_matching_keys() {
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
    fn syntax_error_omits_source_line() {
        let error = read(&[("a.tf", "\npassword = \"hunter2\" }")], Flavor::Terraform).err().unwrap().to_string();
        assert!(error.ends_with("a.tf: invalid syntax on line 2"), "{error}");
    }
}
