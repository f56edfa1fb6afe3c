//! Combines the project's provider settings with those from the command line.

use std::collections::HashSet;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use denobridge_core::planning::same_value;
use denobridge_hosts::pulumi_state::is_default_provider;
use denobridge_pulumi::conversion::Converter;
use denobridge_pulumi::property_value::{PropertyMap, PropertyValue};
use denobridge_sdk_gen::FieldSource;

use super::arguments::{find_input, parse_value, to_properties, with_suggestion};
use super::project::{Project, ProjectStates};
use super::selection::Target;
use crate::console::Console;
use crate::pulumi::default_provider_settings;
use crate::report::MigrationReport;
use crate::terraform::origins::Tracer;
use crate::terraform::state::managed_instances;
use crate::terraform::variables::VariableSources;
use crate::to_pulumi::settings::{SettingsEvaluator, mark_credentials};
use crate::{Error, Result};

impl Project<'_> {
    /// Returns the provider settings for reading the objects. `--setting` flags override any setting, but are only saved
    /// for a new provider.
    pub(super) async fn settings(&mut self, converter: &Converter, console: &mut Console) -> Result<PropertyMap> {
        let names = &converter.package().package.names.provider;

        let mut flags = Vec::new();
        for (name, text) in &self.options.settings {
            let Some(field) = find_input(names, name) else {
                let error = Error::new(format!("the provider has no setting `{name}`"));
                return Err(with_suggestion(error, name, names.fields().map(|field| &*field.terraform)));
            };
            let value = mark_credentials(&field.terraform, parse_value(field, text)?, &field.shape);
            flags.push((Arc::clone(&field.terraform), value));
        }

        let (mut settings, is_in_use, problems) = match self.target {
            Target::Terraform(_) => self.terraform_settings(converter, console).await?,
            Target::Pulumi { .. } => self.pulumi_settings(converter).await?,
        };

        let normalize = async |name: &String, value: &PropertyValue| {
            converter.settings(&PropertyMap::from([(name.clone(), value.clone())])).await.map(Value::without_marks_deep)
        };
        for (name, value) in to_properties(flags, names) {
            // A flag is an override if it differs from a known setting, or adds a setting to a provider that is in use.
            let is_override = match settings.get(&name) {
                Some(current) if current.contains_unknown() => false,
                Some(current) => !same_value(&normalize(&name, current).await?, &normalize(&name, &value).await?),
                None => is_in_use,
            };

            if is_override {
                let setting = names.by_pulumi(&name).map_or(name.as_str(), |field| &field.terraform);
                console.print_step(&format!(
                    "warning: --setting {setting} differs from the project's setting, and applies only to this command"
                ));
                self.states.stack.has_overridden_settings = true;
            } else if !settings.contains_key(&name) {
                self.new_settings.insert(name.clone(), value.clone());
            }
            settings.insert(name, value);
        }

        // A setting that could not be evaluated is an error, unless a flag has replaced it above.
        let unknown: Vec<_> = settings
            .iter()
            .filter(|(_, value)| value.contains_unknown())
            .filter_map(|(name, _)| names.by_pulumi(name))
            .map(|field| format!("`{}`", field.terraform))
            .collect();
        if !unknown.is_empty() {
            let problems: String = problems.iter().map(|problem| format!("\n  {problem}")).collect();
            return Err(Error::new(format!("failed to evaluate the provider's {}{problems}", unknown.join(", ")))
                .hint("set the project's variables, or pass the values with --var-file or --setting"));
        }

        if let Some(field) = names.fields().find(|field| field.required && !settings.contains_key(&*field.pulumi))
            && field.source == FieldSource::Attribute
        {
            return Err(Error::new(format!("the provider needs the setting `{}`", field.terraform))
                .hint(format!("set it in the project, or pass --setting {}=VALUE", field.terraform)));
        }

        // Register the sensitive settings, so that later output redacts them.
        let config = converter.settings(&settings).await?;
        let mut secrets = Secrets::default();
        secrets.add_marked(&config);
        console.secrets.extend(&secrets.long());
        Ok(settings)
    }

    /// Returns the settings of the `provider` block, whether the project uses that provider, and the evaluation's
    /// problems.
    async fn terraform_settings(
        &self,
        converter: &Converter,
        console: &mut Console,
    ) -> Result<(PropertyMap, bool, Vec<String>)> {
        let ProjectStates { workspace, configuration, state, .. } = &self.states;
        let variables = VariableSources::discover(workspace)?;
        let tracer = Tracer { configuration, assigned: &variables.assigned };
        let evaluator = SettingsEvaluator { workspace, tracer, variables: &variables };

        let mut report = MigrationReport::default();
        let blocks = [(&self.provider, &*converter.package().package.names.provider)];
        let settings = evaluator.evaluate_settings(&blocks, &mut report, console).await.pop().unwrap_or_default();

        // Resources can use the default provider instance without a `provider` block. An alias always needs a block.
        let types: HashSet<_> = converter.resource_types().map(|name| &**name).collect();
        let mut addresses =
            managed_instances(state)?.into_iter().map(|(address, ..)| address).chain(configuration.root_resources());
        let has_resources =
            self.provider.alias.is_none() && addresses.any(|address| types.contains(address.type_name.as_str()));

        let has_block = configuration.provider_body(&self.provider).is_some();
        if self.provider.alias.is_some() && !has_block && self.options.settings.is_empty() {
            return Err(Error::new(format!("the project has no provider {}", self.provider.display_name()))
                .hint("check --alias, or pass the settings of a new provider with --setting"));
        }

        Ok((settings.values, has_block || has_resources, Vec::from_iter(report.warnings)))
    }

    /// Like [`Self::terraform_settings`], for the stack's default provider.
    async fn pulumi_settings(&self, converter: &Converter) -> Result<(PropertyMap, bool, Vec<String>)> {
        let Some(deployment) = &self.states.deployment else { return Ok(Default::default()) };

        let name = &converter.package().name;
        let is_in_use = deployment
            .resources
            .iter()
            .any(|entry| is_default_provider(entry.name()) && entry.provided_package() == Some(name));

        let config = self.states.stack.read_config().await?;
        Ok((default_provider_settings(&config, name), is_in_use, Vec::new()))
    }
}
