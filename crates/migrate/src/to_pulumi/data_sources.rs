//! Finds the data sources that a Pulumi program can call as functions. The program contains the stored results of all
//! other data sources as fixed values.

use std::collections::HashSet;
use std::path::Path;
use std::sync::Arc;

use denobridge_core::cty::json::from_json;
use denobridge_pulumi::conversion::is_zero;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_pulumi::translate::outputs;
use denobridge_sdk_gen::{ComponentKind, ComponentNames, Shape};

use super::arguments::ArgumentResolver;
use super::outputs::needs_confirmation;
use super::plan::MigrationPlan;
use super::source::SourceWorkspace;
use crate::address::Address;
use crate::console::Console;
use crate::report::MigrationReport;
use crate::terraform::evaluation::{Form, SourceKind, Term};
use crate::terraform::sensitivity::mark_paths;
use crate::terraform::state::instance_provider;
use crate::{Error, Result};

pub(super) struct DataSource {
    pub names: Arc<ComponentNames>,
    pub provider: usize,
    pub arguments: Term,
    pub inputs: PropertyMap,
    pub outputs: PropertyMap,
}

/// Returns the name of a data source's block in its module.
pub(super) fn block_name(address: &Address) -> String {
    format!("data.{}.{}", address.type_name, address.resource.name)
}

/// Returns the address of a data source's block, without instance keys.
pub(super) fn block_address(address: &Address) -> String {
    format!("{}{}", address.module.without_keys(), block_name(address))
}

impl MigrationPlan {
    /// Adds the data sources that these arguments read, directly or through each other.
    pub(super) async fn add_data_sources(
        &mut self,
        mut pending: Vec<Term>,
        source: &SourceWorkspace<'_>,
        report: &mut MigrationReport,
        console: &mut Console,
    ) {
        let mut seen = HashSet::new();
        while let Some(term) = pending.pop() {
            pending.extend(term.children().into_iter().cloned());

            let Form::Read(read) = &term.form else { continue };
            let SourceKind::Data(address) = &read.source.kind else { continue };
            if !seen.insert(address.clone()) {
                continue;
            }

            match self.convert_data_source(address, source, report, console).await {
                Ok(data) => {
                    // The arguments may read further data sources.
                    pending.push(data.arguments.clone());
                    self.data_sources.insert(address.clone(), data);
                }
                Err(reason) => {
                    let block = block_address(address);
                    let reason = reason.message.lines().next().unwrap_or_default();
                    report.warn(format!("the program does not call {block}: {reason}"));
                }
            }
        }
    }

    /// Returns `true` if `term` reads a data source, directly or not, whose arguments a plan must confirm.
    pub(super) fn reads_unconfirmed_data(&self, term: &Term) -> bool {
        term.contains(&|form| {
            let Form::Read(read) = form else { return false };
            let SourceKind::Data(address) = &read.source.kind else { return false };
            let Some(data) = self.data_sources.get(address) else { return false };

            needs_confirmation(&data.arguments) || self.reads_unconfirmed_data(&data.arguments)
        })
    }

    async fn convert_data_source(
        &mut self,
        address: &Address,
        source: &SourceWorkspace<'_>,
        report: &mut MigrationReport,
        console: &mut Console,
    ) -> Result<DataSource> {
        let unreadable = || Error::new("its stored result cannot be read");
        let (resource, instance) = source.data_instances.get(address).ok_or_else(unreadable)?;
        let arguments = source.evaluation.data.get(address).ok_or_else(unreadable)?.clone();
        if has_stranded_path(&arguments, source) {
            return Err(Error::new("it uses a relative path that would not lead to the same file"));
        }

        // Find the Pulumi function that corresponds to the data source.
        let block = instance_provider(resource, instance).ok_or_else(unreadable)?;
        let provider = self.provider_index(source, block, report, console).await?;
        let package = self.packages.all[self.providers[provider].package].names();
        let names = package
            .token(ComponentKind::DataSource, &address.type_name)
            .and_then(|token| package.function(token))
            .map(Arc::clone)
            .ok_or_else(|| Error::new("the package excludes its type"))?;

        let attributes = instance.attributes.as_ref().ok_or_else(unreadable)?;
        let value = from_json(attributes, &names.fields.object_type()).map_err(|_| unreadable())?;
        let outputs = outputs::root(&mark_paths(value, &instance.sensitive_attributes), &names.fields);

        // Complete the arguments from the stored result. A call with a missing or uncertain argument could return
        // different data, so reject it.
        let mut resolver = ArgumentResolver { keeps_zeros: true, ..ArgumentResolver::default() };
        let inputs = resolver.resolve_object(&arguments, &without_zeros(&outputs), &names.fields);
        if resolver.has_gaps || resolver.has_doubts {
            return Err(Error::new("some of its arguments are not known"));
        }
        Ok(DataSource { names, provider, arguments, inputs, outputs })
    }
}

/// Returns `true` if an argument is a relative path that exists in the Terraform folder, but that the Pulumi program
/// would not find.
fn has_stranded_path(term: &Term, source: &SourceWorkspace<'_>) -> bool {
    let Some(text) = term.text() else {
        return term.children().into_iter().any(|child| has_stranded_path(child, source));
    };
    if text.is_empty() || Path::new(&text).is_absolute() {
        return false;
    }

    let root = &source.options.terraform_folder;
    let path = root.join(text);
    path.exists() && (*root != source.options.pulumi_folder || source.configuration.is_downloaded(&path))
}

/// Removes zero values. Many providers store one for a null argument, so it does not reveal what the argument was.
fn without_zeros(properties: &PropertyMap) -> PropertyMap {
    fn filter(value: &PropertyValue) -> PropertyValue {
        match value {
            PropertyValue::Secret(inner) => filter(inner).into_secret(),
            PropertyValue::Array(items) => PropertyValue::Array(items.iter().map(filter).collect()),
            PropertyValue::Object(entries) => PropertyValue::Object(without_zeros(entries)),
            scalar => scalar.clone(),
        }
    }

    properties
        .iter()
        .filter(|(_, value)| !is_zero(value, &Shape::String))
        .map(|(name, value)| (name.clone(), filter(value)))
        .collect()
}
