//! Lints for valid schemas, such as missing descriptions and unconventional names.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep};
use denobridge_core::schema::{
    Attribute, AttributeType, Block, FunctionSignature, IdentitySchema, ProviderSchema, Schema,
};
use thiserror::Error;

/// A lint finding with its location.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{component}{}{path}: {advice}", if path.is_root() { "" } else { ", " })]
pub struct LintFinding {
    /// The component, such as `resource example_thing`.
    pub component: String,
    /// The attribute, block or parameter path, such as `disk.path`. Empty for the component itself.
    pub path: Path,
    /// The kind of lint finding.
    pub advice: LintKind,
}

/// The kind of lint finding.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum LintKind {
    /// The description is missing.
    #[error("missing description")]
    NoDescription,
    /// The function summary is missing.
    #[error("missing summary")]
    NoSummary,
    /// The type name lacks the provider prefix.
    #[error("the name should start with \"{provider}_\", because Terraform infers the provider from the prefix")]
    ForeignName {
        /// The provider's name in configurations.
        provider: String,
    },
    /// The name has stray underscores.
    #[error("the name has leading, trailing or consecutive underscores")]
    UntidyName,
    /// Version 0 is indistinguishable from unversioned state.
    #[error("the schema version is 0; start at 1 to distinguish versioned from unversioned state")]
    VersionZero,
}

/// Lints a provider schema. `provider` is the type name prefix, such as `example` for `example_thing`.
///
/// Findings do not affect the provider. To enforce them, call this from a test. Most providers start at schema version
/// 0, so you may want to ignore that finding:
///
/// ```
/// use denobridge_core::schema::ProviderSchema;
/// use denobridge_framework::schema::{LintKind, lint, resource, string};
///
/// let thing = resource([string("name").required().describe("What people call it.")]).describe("A thing.").build();
/// let schema = ProviderSchema { resources: [("example_thing".into(), thing)].into(), ..ProviderSchema::default() };
/// let mut found = lint("example", &schema);
/// found.retain(|found| found.advice != LintKind::VersionZero);
/// assert_eq!(found, []);
/// ```
#[must_use]
pub fn lint(provider: &str, schema: &ProviderSchema) -> Vec<LintFinding> {
    let mut linter = Linter { provider, component: String::new(), path: Path::root(), findings: Vec::new() };

    if !is_empty(&schema.provider.block) {
        linter.component = String::from("provider configuration");
        linter.lint_block(&schema.provider.block);
    }
    if let Some(meta) = &schema.provider_meta
        && !is_empty(&meta.block)
    {
        linter.component = String::from("provider_meta");
        linter.lint_block(&meta.block);
    }

    linter.lint_components("resource", &schema.resources, |linter, schema| {
        linter.report_if(schema.version == 0, LintKind::VersionZero);
    });
    linter.lint_identities(&schema.identities);
    linter.lint_components("data source", &schema.data_sources, |_, _| {});
    linter.lint_components("ephemeral resource", &schema.ephemeral_resources, |_, _| {});
    linter.lint_components("list resource", &schema.list_resources, |_, _| {});
    linter.lint_components("state store", &schema.state_stores, |_, _| {});
    linter.lint_components("action", &schema.actions, |_, _| {});
    linter.lint_functions(&schema.functions);

    linter.findings
}

fn is_empty(block: &Block) -> bool {
    block.attributes.is_empty() && block.blocks.is_empty()
}

struct Linter<'p> {
    provider: &'p str,
    component: String,
    path: Path,
    findings: Vec<LintFinding>,
}

impl Linter<'_> {
    fn report_if(&mut self, condition: bool, advice: LintKind) {
        if condition {
            self.findings.push(LintFinding { component: self.component.clone(), path: self.path.clone(), advice });
        }
    }

    /// Lints `name`, then runs `lint` with `name` appended to the current path.
    fn with_name(&mut self, name: &Arc<str>, lint: impl FnOnce(&mut Self)) {
        self.path.push(PathStep::Attribute(Arc::clone(name)));
        self.report_if(has_stray_underscores(name), LintKind::UntidyName);
        lint(self);
        self.path.pop();
    }

    fn lint_components(
        &mut self,
        kind: &str,
        components: &BTreeMap<Arc<str>, Schema>,
        extra_lints: fn(&mut Self, &Schema),
    ) {
        for (name, schema) in components {
            self.component = format!("{kind} {name}");

            let has_prefix = name.strip_prefix(self.provider).is_some_and(|rest| rest.starts_with('_'));
            self.report_if(!has_prefix, LintKind::ForeignName { provider: self.provider.to_owned() });
            self.report_if(has_stray_underscores(name), LintKind::UntidyName);

            extra_lints(self, schema);
            self.lint_block(&schema.block);
        }
    }

    fn lint_identities(&mut self, identities: &BTreeMap<Arc<str>, IdentitySchema>) {
        for (name, schema) in identities {
            self.component = format!("identity of resource {name}");
            for attribute in &schema.attributes {
                self.with_name(&attribute.name, |linter| linter.lint_description(&attribute.description));
            }
        }
    }

    fn lint_functions(&mut self, functions: &BTreeMap<Arc<str>, FunctionSignature>) {
        for (name, signature) in functions {
            self.component = format!("function {name}");
            self.report_if(has_stray_underscores(name), LintKind::UntidyName);
            self.report_if(is_blank(&signature.summary), LintKind::NoSummary);
            self.lint_description(&signature.description.text);

            for parameter in signature.parameters.iter().chain(&signature.variadic) {
                self.with_name(&parameter.name, |linter| linter.lint_description(&parameter.description.text));
            }
        }
    }

    fn lint_block(&mut self, block: &Block) {
        self.lint_description(&block.description.text);
        self.lint_attributes(&block.attributes);
        for nested in &block.blocks {
            self.with_name(&nested.name, |linter| linter.lint_block(&nested.block));
        }
    }

    fn lint_attributes(&mut self, attributes: &[Attribute]) {
        for attribute in attributes {
            self.with_name(&attribute.name, |linter| {
                linter.lint_description(&attribute.description.text);
                if let AttributeType::Nested(nested) = &attribute.ty {
                    linter.lint_attributes(&nested.attributes);
                }
            });
        }
    }

    fn lint_description(&mut self, text: &str) {
        self.report_if(is_blank(text), LintKind::NoDescription);
    }
}

fn is_blank(text: &str) -> bool {
    text.trim().is_empty()
}

fn has_stray_underscores(name: &str) -> bool {
    name.starts_with('_') || name.ends_with('_') || name.contains("__")
}
