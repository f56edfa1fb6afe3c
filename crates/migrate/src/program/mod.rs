//! A model of a Pulumi program, with a printer for each language.
//!
//! Pulumi's own generators do not escape every name and string, so they only serve the languages that have no printer.

mod formatting;
mod pcl;
mod python;
#[cfg(test)]
mod tests;
mod typescript;
mod yaml;

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_sdk_gen::{PropertyPath, python_name};
use serde_json::Value as Json;

use crate::names::camel_case;

pub(crate) use formatting::is_identifier;
pub(crate) use pcl::render_program as pcl_source;

/// The language of a project.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    Yaml,
    Python,
    TypeScript,
    /// A language for `pulumi convert`.
    Other(String),
}

impl Language {
    /// Accepts the name of a language or of a runtime.
    pub(crate) fn from_name(name: &str) -> Self {
        match name.to_lowercase().as_str() {
            "yaml" => Self::Yaml,
            "python" => Self::Python,
            "typescript" | "nodejs" => Self::TypeScript,
            _ => Self::Other(name.to_owned()),
        }
    }

    pub(crate) fn supports(&self, function: FileFunction) -> bool {
        matches!(self, Self::Python | Self::TypeScript)
            || matches!(function, FileFunction::Text | FileFunction::Base64 | FileFunction::Base64Sha256)
    }

    /// Returns `true` if a program can stop with a message before it declares any resource.
    pub(crate) fn can_stop(&self) -> bool {
        matches!(self, Self::Python | Self::TypeScript)
    }

    /// Returns `true` if a program can declare `default` for a key whose current value is `current`.
    pub(crate) fn supports_default(&self, default: &Json, current: &Json, is_secret: bool) -> bool {
        match self {
            _ if !default.is_array() && !default.is_object() => true,
            Self::Python | Self::TypeScript => true,
            Self::Yaml => !is_secret && yaml::can_declare(default, current),
            Self::Other(_) => false,
        }
    }

    /// Returns the edit that makes a program read a key as plaintext.
    pub(crate) fn plaintext_edit(&self) -> &'static str {
        match self {
            Self::Yaml => "remove `secret: true` from its declaration",
            Self::Python => "remove `_secret` from the method that reads it",
            Self::TypeScript | Self::Other(_) => "remove `Secret` from the method that reads it",
        }
    }

    pub(crate) fn program_file(&self) -> Option<&'static str> {
        let files = self.project_files("", &Program::default())?;
        files.first().map(|(name, _)| *name)
    }

    /// Joins words to an identifier in the language's style.
    pub(crate) fn to_identifier(&self, words: &str) -> String {
        if *self == Self::Python { python_name(&camel_case(words)) } else { camel_case(words) }
    }

    /// Returns the names and contents of a new project's files. The program is first, and the project file is last.
    pub(crate) fn project_files(&self, project: &str, program: &Program) -> Option<Vec<(&'static str, String)>> {
        let (mut files, runtime) = match self {
            Self::Yaml => (vec![("Main.yaml", yaml::render_program(program))], " yaml"),
            Self::Python => (python::project_files(program), python::RUNTIME_CONFIG),
            Self::TypeScript => (typescript::project_files(project, program), " nodejs"),
            Self::Other(_) => return None,
        };

        files.push(("Pulumi.yaml", format!("name: {}\nruntime:{runtime}\n", yaml::render_scalar(project))));
        Some(files)
    }
}

#[derive(Default)]
pub(crate) struct Program {
    pub imports: Vec<Import>,
    pub inputs: Vec<ConfigInput>,
    /// Only languages that [can stop](Language::can_stop) have guards.
    pub guards: Vec<Guard>,
    /// The declarations, in dependency order.
    pub declarations: Vec<Declaration>,
    pub outputs: Vec<StackOutput>,
}

impl Program {
    /// Iterates over the declarations, pairing each with a heading if it starts a new section.
    fn sections(&self) -> impl Iterator<Item = (Option<String>, &Declaration)> {
        // A program without modules needs no heading, so treat the root section as already started.
        let mut current =
            if self.declarations.iter().all(|item| item.section == ROOT_SECTION) { ROOT_SECTION } else { "" };

        self.declarations.iter().map(move |declaration| {
            if declaration.section == current {
                return (None, declaration);
            }

            current = &declaration.section;
            let heading = current.replace(formatting::needs_escape, " ");
            (Some(heading), declaration)
        })
    }

    fn used_imports(&self) -> impl Iterator<Item = &Import> {
        self.imports
            .iter()
            .enumerate()
            .filter(|(index, _)| self.declarations.iter().any(|declaration| declaration.package == *index))
            .map(|(_, import)| import)
    }
}

pub(crate) struct Import {
    pub package: String,
    pub identifier: String,
}

/// The heading of the root module's resources.
pub(crate) const ROOT_SECTION: &str = "Root module";

/// A value that the program reads from the stack's configuration.
pub(crate) struct ConfigInput {
    pub identifier: String,
    /// The configuration key, which never equals an identifier.
    pub key: String,
    pub kind: ConfigType,
    pub is_secret: bool,
    pub default: Option<Expression>,
    pub comments: Vec<String>,
}

/// Stops the program if a key differs from the value that the frozen places were computed from.
pub(crate) struct Guard {
    pub key: String,
    /// The key that holds that value.
    pub frozen_key: String,
    pub places: Vec<String>,
}

impl Guard {
    /// Returns the arguments of the function that checks the key.
    fn arguments(&self) -> [Expression; 3] {
        let places = self.places.iter().cloned().map(Expression::String).collect();
        [Expression::String(self.key.clone()), Expression::String(self.frozen_key.clone()), Expression::List(places)]
    }
}

pub(crate) struct StackOutput {
    pub name: String,
    /// An unused identifier, which equals `name` if possible.
    pub identifier: String,
    pub comments: Vec<String>,
    pub value: Expression,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConfigType {
    String,
    /// An integer. This is separate from `Number` because Python would encode a float with a decimal point.
    Integer,
    Number,
    Bool,
    /// A list or an object.
    Json,
}

/// A resource, an explicit provider or a function call.
#[derive(Default)]
pub(crate) struct Declaration {
    pub section: String,
    pub comments: Vec<String>,
    pub identifier: String,
    pub name: String,
    pub package: usize,
    pub token: String,
    pub is_call: bool,
    /// Whether the function has no parameters, in which case it takes only the options in TypeScript.
    pub has_no_parameters: bool,
    pub properties: Vec<(String, Expression)>,
    /// The identifier of an explicit provider.
    pub provider: Option<String>,
    pub depends_on: Vec<String>,
    /// Options such as `protect`.
    pub flags: Vec<(&'static str, bool)>,
    pub ignore_changes: Vec<PropertyPath>,
}

impl Declaration {
    /// Returns the path of the class or function in the package's SDK. `spell` converts the name of a module or
    /// function.
    fn class_path(&self, spell: fn(&str) -> String) -> String {
        if self.token.starts_with(PROVIDER_TOKEN_PREFIX) {
            return "Provider".to_owned();
        }

        let name = token_class(&self.token);
        let class = if self.is_call { spell(name) } else { name.to_owned() };
        match token_module(&self.token) {
            Some(module) => format!("{}.{class}", spell(module)),
            None => class,
        }
    }

    /// Returns the resource options, using their TypeScript names.
    fn options(&self) -> Vec<(String, Expression)> {
        let mut options = Vec::new();
        if let Some(provider) = &self.provider {
            options.push(("provider".to_owned(), Expression::Identifier(provider.clone())));
        }

        if !self.depends_on.is_empty() {
            let resources = self.depends_on.iter().cloned().map(Expression::Identifier).collect();
            options.push(("dependsOn".to_owned(), Expression::List(resources)));
        }

        for &(name, flag) in &self.flags {
            options.push((name.to_owned(), Expression::Bool(flag)));
        }

        if !self.ignore_changes.is_empty() {
            let paths = self.ignore_changes.iter().map(|path| Expression::String(path.to_string())).collect();
            options.push(("ignoreChanges".to_owned(), Expression::List(paths)));
        }
        options
    }
}

/// Returns the SDK module in a type token, unless it is the root module.
pub(crate) fn token_module(token: &str) -> Option<&str> {
    let (prefix, _class) = token.rsplit_once(':')?;
    let (_package, module) = prefix.split_once(':')?;
    module.split('/').next().filter(|module| *module != "index")
}

/// Returns the last part of a type token.
pub(crate) fn token_class(token: &str) -> &str {
    token.rsplit(':').next().unwrap_or(token)
}

#[derive(Clone, Debug)]
pub(crate) enum Expression {
    Null,
    Bool(bool),
    Number(f64),
    String(String),
    List(Vec<Expression>),
    /// An object whose keys are property names, which each language spells in its own way.
    Object(Vec<(String, Expression)>),
    Map(Vec<(String, Expression)>),
    /// An input or a resource.
    Identifier(String),
    Output(OutputReference),
    /// A part of a function call's result.
    Result(OutputReference),
    /// A part of a plaintext input.
    Field(OutputReference),
    /// A function call that reads a file, whose path is relative to the project.
    File(FileFunction, String),
    /// The concatenation of strings.
    Template(Vec<Expression>),
    /// The text of an integer.
    Digits(Box<Expression>),
    /// The JSON text of a value, as Terraform's `jsonencode` writes it.
    Json(Box<Expression>),
    /// The Base64 encoding of a string.
    Base64(Box<Expression>),
    Secret(Box<Expression>),
}

impl Expression {
    pub(crate) fn from_json(value: Json) -> Self {
        match value {
            Json::Array(items) => Self::List(items.into_iter().map(Self::from_json).collect()),
            Json::Object(entries) => {
                Self::Map(entries.into_iter().map(|(key, entry)| (key, Self::from_json(entry))).collect())
            }
            Json::String(text) => Self::String(text),
            Json::Number(number) => Self::Number(number.as_f64().unwrap_or_default()),
            Json::Bool(flag) => Self::Bool(flag),
            Json::Null => Self::Null,
        }
    }

    /// Returns `true` if `matches` accepts this expression or any nested one.
    pub(crate) fn contains(&self, matches: &impl Fn(&Self) -> bool) -> bool {
        let has_nested_match = || match self {
            Self::List(items) | Self::Template(items) => items.iter().any(|item| item.contains(matches)),
            Self::Object(entries) | Self::Map(entries) => entries.iter().any(|(_, entry)| entry.contains(matches)),
            Self::Digits(inner) | Self::Json(inner) | Self::Base64(inner) | Self::Secret(inner) => {
                inner.contains(matches)
            }
            _ => false,
        };
        matches(self) || has_nested_match()
    }
}

/// A part of a resource's outputs.
#[derive(Clone, Debug)]
pub(crate) struct OutputReference {
    pub resource: String,
    /// The path into the outputs. The first step is always a property.
    pub path: Vec<Accessor>,
    /// Whether the SDK's types allow a step of the path to be absent.
    pub is_optional: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Accessor {
    Property(String),
    Key(String),
    Index(usize),
}

/// A function that reads a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileFunction {
    Text,
    Base64,
    Base64Sha256,
    Sha256,
    Md5,
    /// `chomp(file(...))`
    Chomped,
    /// `trimspace(file(...))`
    Trimmed,
}

impl FileFunction {
    pub(crate) const ALL: [Self; 7] =
        [Self::Text, Self::Base64, Self::Base64Sha256, Self::Sha256, Self::Md5, Self::Chomped, Self::Trimmed];

    /// Returns the function's name in Terraform.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Text => "file",
            Self::Chomped => "chomp",
            Self::Trimmed => "trimspace",
            Self::Base64 => "filebase64",
            Self::Base64Sha256 => "filebase64sha256",
            Self::Sha256 => "filesha256",
            Self::Md5 => "filemd5",
        }
    }

    /// Returns the function's name in Pulumi YAML and PCL.
    fn pulumi_name(self) -> &'static str {
        if self == Self::Text { "readFile" } else { self.name() }
    }
}
