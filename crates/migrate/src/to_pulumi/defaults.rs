//! Omits the inputs that only repeat a provider's defaults, as many arguments of public modules do.

use denobridge_sdk_gen::Field;

use super::plan::MigrationPlan;
use super::source::SourceWorkspace;
use crate::console::Console;
use crate::terraform::syntax::literal_string;

/// Removes the inputs that equal the provider's defaults.
///
/// Providers with incomplete settings are skipped, since only a configured provider can plan. If a provider fails, the
/// inputs are kept and the rehearsal reports the error.
pub(super) async fn omit_default_inputs(plan: &mut MigrationPlan, source: &SourceWorkspace<'_>, console: &mut Console) {
    let MigrationPlan { packages, providers, resources, .. } = plan;
    for (index, provider) in providers.iter().enumerate() {
        let mut candidates = Vec::new();
        for resource in resources.iter_mut().filter(|resource| resource.provider == index && !resource.is_moved) {
            let body = source.configuration.resource_body(&resource.address);
            let is_candidate = |field: &&Field| {
                let input = resource.pulumi.inputs.get(&*field.pulumi);
                if field.required || field.write_only || input.is_none_or(|value| value.contains_secret()) {
                    return false;
                }

                // A literal is a deliberate choice, even if it equals the default.
                let expression = body.and_then(|body| body.get(&*field.terraform)?.as_str());
                if expression.is_none_or(|text| literal_string(text).is_some()) {
                    return false;
                }

                let term = resource.arguments.attribute(&field.terraform);
                if term.is_null() {
                    return true;
                }

                // Keep inputs that read another value or are computed from a resource, since they can change later.
                let uses_resource =
                    term.is_computed() && term.inputs().names.iter().any(|name| !name.starts_with("var."));
                !term.has_reads() && !uses_resource
            };

            let names: Vec<_> = resource
                .converter
                .names()
                .fields()
                .filter(is_candidate)
                .map(|field| field.pulumi.to_string())
                .collect();
            if !names.is_empty() {
                candidates.push((resource, names));
            }
        }

        if candidates.is_empty() || provider.settings.values.values().any(|value| value.contains_unknown()) {
            continue;
        }
        console.print_step(&format!("Finding the defaults of the provider {}", provider.block.display_name()));

        // Each configuration needs its own instance of the provider.
        let package = &packages.all[provider.package];
        let is_first = providers[..index].iter().all(|other| other.package != provider.package);
        let reloaded = if is_first { None } else { Some(package.reload(source).await) };
        let converter = match &reloaded {
            None => &package.converter,
            Some(Ok(converter)) => converter,
            Some(Err(_)) => continue,
        };
        if converter.configure(provider.settings.values.clone()).await.is_err() {
            continue;
        }

        for (resource, names) in candidates {
            if let Ok(Some(configured)) = converter.resource(&resource.token, resource.name()) {
                // On failure, the inputs are kept and the rehearsal reports the provider's error.
                let _ = configured.omit_defaults(&resource.terraform, &mut resource.pulumi.inputs, &names).await;
            }
        }
    }
}
