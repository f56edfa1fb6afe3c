//! Generates the starting program in PCL, the input language of Pulumi's code generators.

use std::collections::HashMap;
use std::fmt::{self, Display};

use denobridge_core::cty::Path;
use denobridge_core::mask::{Secrets, is_long};
use denobridge_pulumi::property_value::{Output, PropertyMap, PropertyValue, json};
use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep, Shape};

use super::plan::{Plan, Resource};
use crate::code::{Body, Exports, Expression, explicit_dependencies, traversal};
use crate::console::Console;
use crate::names::{Identifiers, camel_case};
use crate::package::Plugin;
use crate::pulumi::deployment::{PROVIDER_PREFIX, name_in};

/// A key in the stack's configuration.
pub(super) struct Variable {
    /// `PACKAGE:SETTING` for a default provider, or a name in the project's namespace.
    pub key: String,
    /// The type in PCL.
    pub kind: &'static str,
    pub is_secret: bool,
    pub is_provider_setting: bool,
    /// `None` if the user must set it.
    pub value: Option<String>,
    origin: String,
}

impl Variable {
    pub fn configures_default_provider(&self) -> bool {
        self.key.contains(':')
    }

    pub fn qualified_key(&self, project: &str) -> String {
        if self.configures_default_provider() { self.key.clone() } else { format!("{project}:{}", self.key) }
    }
}

impl Display for Variable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = if self.value.is_some() { "copied" } else { "you must set it" };
        write!(out, "{}: {} ({}{value})", self.key, self.origin, if self.is_secret { "secret; " } else { "" })
    }
}

pub(super) struct Program {
    resources: Body,
    pub variables: Vec<Variable>,
}

impl Program {
    /// Generates code for the resources that are not in the stack yet. Each unknown input of the plan becomes an output
    /// that depends on the variable which supplies its value.
    pub fn new(plan: &mut Plan, language: &str, console: &Console) -> Self {
        let mut writer = Writer::new(console.secrets.long(), language);
        plan.packages.all.iter().for_each(|package| writer.identifiers.reserve(package.name()));
        let mut code = Body::default();
        let providers: Vec<_> =
            (0..plan.providers.len()).map(|index| writer.provider(plan, index, &mut code)).collect();
        let mut identifiers = Vec::new();
        for index in 0..plan.resources.len() {
            let (earlier, [resource, ..]) = plan.resources.split_at_mut(index) else { break };
            let class = resource.token.rsplit(':').next().unwrap_or_default();
            let identifier = writer.identifiers.unique(&camel_case(&format!("{} {class}", resource.name())));
            if !resource.is_moved {
                // The existing program has its own identifiers for the resources that moved earlier.
                writer.dependencies =
                    resource.dependencies.iter().copied().filter(|it| !earlier[*it].is_moved).collect();
                (writer.owner, writer.is_provider) = ((identifier.clone(), resource.address.to_string()), false);
                let name = name_in(&resource.destination);
                let mut body = writer.body(name, resource.converter.names(), &mut resource.pulumi.inputs);
                let listed =
                    explicit_dependencies(&writer.dependencies, &writer.referenced, |it| &earlier[it].dependencies);
                let options =
                    options(resource, &providers[resource.provider], listed.iter().map(|it| &identifiers[*it]));
                if !options.is_empty() {
                    body.block("options", &[], &options);
                }
                code.block("resource", &[&identifier, &resource.token], &body);
            }
            writer.exports.push(exports(resource, &identifier));
            identifiers.push(identifier);
        }
        Self { resources: code, variables: writer.variables }
    }

    /// The source of the program. Local packages have absolute paths, because code is generated in another folder.
    pub fn source(&self, plan: &Plan, plugins: &[Plugin]) -> String {
        let mut source = Body::default();
        for (package, plugin) in plan.packages.all.iter().zip(plugins) {
            let mut body = strings([("baseProviderName", &plugin.name), ("baseProviderVersion", &plugin.version)]);
            if let Some(mut parameter) = plugin.parameter.clone() {
                if let Some(location) = &package.location {
                    parameter = parameter.located_at(&location.to_string_lossy());
                }
                let fields = [("name", package.name()), ("version", package.version()), ("value", &parameter.encode())];
                body.block("parameterization", &[], &strings(fields));
            }
            source.block("package", &[], &body);
        }
        for variable in self.variables.iter().filter(|variable| !variable.configures_default_provider()) {
            let mut body = Body::default();
            if variable.is_secret {
                body.attribute("secret", &Expression::code(true));
            }
            source.block("config", &[&variable.key, variable.kind], &body);
        }
        source.append(&self.resources);
        source.into_text()
    }
}

fn strings<const N: usize>(attributes: [(&str, &str); N]) -> Body {
    let mut body = Body::default();
    attributes.into_iter().for_each(|(name, text)| body.attribute(name, &Expression::string(text)));
    body
}

fn options<'a>(resource: &Resource, provider: &Option<String>, dependencies: impl Iterator<Item = &'a String>) -> Body {
    let mut body = Body::default();
    if let Some(provider) = provider {
        body.attribute("provider", &Expression::code(provider));
    }
    body.references("dependsOn", dependencies);
    if resource.lifecycle.prevent_destroy {
        body.attribute("protect", &Expression::code(true));
    }
    if resource.lifecycle.create_before_destroy {
        body.attribute("deleteBeforeReplace", &Expression::code(false));
    }
    body.references("ignoreChanges", resource.ignore_changes.iter().map(property_traversal));
    body
}

fn property_traversal(path: &PropertyPath) -> String {
    traversal(&path.steps().iter().fold(Path::root(), |path, step| match step {
        PropertyStep::Name(name) => path.attribute(&**name),
        PropertyStep::Index(index) => path.index(i64::try_from(*index).unwrap_or(i64::MAX)),
    }))
}

fn exports(resource: &Resource, identifier: &str) -> Exports {
    let (state, object) = (&resource.terraform.value, &resource.pulumi);
    let has_own_id = state.attribute("id").and_then(|id| id.as_str()) == Some(&object.id);
    Exports::of(
        resource.converter.names(),
        state,
        |field| object.outputs.get(&*field.pulumi).is_some_and(PropertyValue::is_secret),
        |field| match &*field.terraform {
            "id" => has_own_id.then(|| format!("{identifier}.id")),
            _ => Some(format!("{identifier}.{}", field.pulumi)),
        },
    )
}

/// Converts inputs to expressions, in which references and variables replace all secrets.
#[derive(Default)]
struct Writer {
    secrets: Secrets,
    is_yaml: bool,
    identifiers: Identifiers,
    variables: Vec<Variable>,
    /// The variable for each long secret, which several resources may use.
    shared: HashMap<String, String>,
    exports: Vec<Exports>,
    /// The identifier and the Terraform address of the current resource or provider.
    owner: (String, String),
    is_provider: bool,
    dependencies: Vec<usize>,
    referenced: Vec<usize>,
}

impl Writer {
    fn new(secrets: Secrets, language: &str) -> Self {
        let mut writer = Self { secrets, is_yaml: language == "yaml", ..Self::default() };
        ["config", "pulumi"].into_iter().for_each(|name| writer.identifiers.reserve(name));
        writer
    }

    /// Writes an explicit provider and returns its identifier. A default provider only has variables.
    fn provider(&mut self, plan: &mut Plan, index: usize, code: &mut Body) -> Option<String> {
        if plan.resources.iter().all(|resource| resource.is_moved || resource.provider != index) {
            return None;
        }
        let provider = &mut plan.providers[index];
        let package = &plan.packages.all[provider.package];
        let Some(name) = provider.block.pulumi_name() else {
            for (setting, value) in &provider.settings {
                self.variables.push(Variable {
                    key: format!("{}:{setting}", package.name()),
                    kind: "any",
                    is_secret: value.contains_secret()
                        || text_of(value).is_some_and(|text| self.secrets.contains(&text)),
                    is_provider_setting: true,
                    value: text_of(value),
                    origin: "a setting of the default provider".to_owned(),
                });
            }
            return None;
        };
        let identifier = self.identifiers.unique(&camel_case(&format!("{name} provider")));
        (self.owner, self.is_provider) = ((identifier.clone(), format!("the provider {name}")), true);
        let body = self.body(&name, &package.converter.package().package.names.provider, &mut provider.settings);
        code.block("resource", &[&identifier, &format!("{PROVIDER_PREFIX}{}", package.name())], &body);
        Some(identifier)
    }

    fn body(&mut self, name: &str, names: &ObjectNames, inputs: &mut PropertyMap) -> Body {
        self.referenced.clear();
        let mut body = Body::default();
        // The YAML generator does not escape names.
        let name = if self.is_yaml { name.replace('$', "$$") } else { name.to_owned() };
        body.attribute("__logicalName", &Expression::string(&name));
        for (name, value) in inputs.iter_mut().filter(|(name, _)| !name.starts_with("__")) {
            let shape = names.by_pulumi(name).map_or(&Shape::Dynamic, |field| &field.shape);
            body.attribute(name, &self.expression(value, shape, name, false));
        }
        body
    }

    fn expression(&mut self, value: &mut PropertyValue, shape: &Shape, path: &str, is_secret: bool) -> Expression {
        let element = shape.element().unwrap_or(&Shape::Dynamic);
        // The keys of a secret map are secret too.
        let is_opaque = is_secret && matches!(shape, Shape::Map(_) | Shape::Dynamic) && !value.contains_unknown();
        let is_literal = |key: &String| !is_opaque && !key.starts_with("fn::") && !self.secrets.contains(key);
        match value {
            PropertyValue::Secret(inner) => self.expression(inner, shape, path, true),
            PropertyValue::Array(items) => {
                let items = items.iter_mut().enumerate();
                let items =
                    items.map(|(index, item)| self.expression(item, element, &format!("{path}[{index}]"), is_secret));
                Expression::List(items.collect())
            }
            PropertyValue::Object(entries) if entries.keys().all(is_literal) => {
                // A list with at most one element is represented by that element.
                let shape = if matches!(shape, Shape::List(_) | Shape::Set(_)) { element } else { shape };
                // Pulumi omits null entries, and its type checks reject them.
                let entries = entries.iter_mut().filter(|(_, entry)| !entry.is_null()).map(|(key, entry)| {
                    let shape = match shape {
                        Shape::Object(names) => names.by_pulumi(key).map(|field| &field.shape),
                        other => other.element(),
                    };
                    (
                        self.escaped(key),
                        self.expression(entry, shape.unwrap_or(&Shape::Dynamic), &format!("{path}.{key}"), is_secret),
                    )
                });
                Expression::Object(entries.collect())
            }
            PropertyValue::Null => Expression::code("null"),
            PropertyValue::Unknown => {
                let key = self.variable(path, kind_of(shape), is_secret, None);
                *value =
                    PropertyValue::Output(Output { value: None, secret: is_secret, dependencies: vec![key.clone()] });
                Expression::Code(key)
            }
            PropertyValue::String(text) => self.string(text, path, is_secret),
            PropertyValue::Bool(flag) if !is_secret => Expression::code(flag),
            PropertyValue::Number(number) if !is_secret => Expression::code(number),
            secret => {
                let kind = match secret {
                    PropertyValue::Bool(_) => "bool",
                    PropertyValue::Number(_) => "number",
                    _ => kind_of(shape),
                };
                Expression::Code(self.variable(path, kind, true, text_of(secret)))
            }
        }
    }

    fn string(&mut self, text: &str, path: &str, is_secret: bool) -> Expression {
        let dependencies = self.dependencies.iter().map(|index| (*index, &self.exports[*index]));
        if let Some((index, reference)) = Exports::find(dependencies, text, is_secret) {
            self.referenced.push(index);
            return Expression::code(reference);
        }
        if text.is_empty() || !(is_secret || self.secrets.contains(text)) {
            return Expression::string(&self.escaped(text));
        }
        if let Some(key) = self.shared.get(text) {
            return Expression::code(key);
        }
        let key = self.variable(path, "string", true, Some(text.to_owned()));
        if is_long(text) {
            self.shared.insert(text.to_owned(), key.clone());
        }
        Expression::Code(key)
    }

    /// The YAML generator escapes `${`, but the YAML runtime also reads `$$` as an escape.
    fn escaped(&self, text: &str) -> String {
        if !self.is_yaml || !text.contains("$$") {
            return text.to_owned();
        }
        text.split("${").map(|part| part.replace('$', "$$")).collect::<Vec<_>>().join("${")
    }

    fn variable(&mut self, path: &str, kind: &'static str, is_secret: bool, value: Option<String>) -> String {
        let (identifier, address) = &self.owner;
        let key = self.identifiers.unique(&camel_case(&format!("{identifier} {path}")));
        let (origin, is_provider_setting) = (format!("`{path}` of {address}"), self.is_provider);
        self.variables.push(Variable { key: key.clone(), kind, is_secret, is_provider_setting, value, origin });
        key
    }
}

fn kind_of(shape: &Shape) -> &'static str {
    match (shape, shape.element()) {
        (Shape::String, _) => "string",
        (Shape::Number, _) => "number",
        (Shape::Bool, _) => "bool",
        (Shape::List(_) | Shape::Set(_), Some(Shape::String)) => "list(string)",
        (Shape::Map(_), Some(Shape::String)) => "map(string)",
        (Shape::List(_) | Shape::Set(_), _) => "list(any)",
        _ => "any",
    }
}

/// A known value as the stack's configuration holds it: a string as it is, and anything else as JSON.
fn text_of(value: &PropertyValue) -> Option<String> {
    match value.without_secrets() {
        value if value.contains_unknown() => None,
        PropertyValue::String(text) => Some(text),
        value => Some(json::encode_value(&value).to_string()),
    }
}
