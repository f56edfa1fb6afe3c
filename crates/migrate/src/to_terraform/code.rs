//! Generates the configuration for the resources that move.

use std::collections::HashMap;

use super::plan::MigrationPlan;
use super::references::{AttributeIndex, ReferenceResolver};
use crate::console::Console;
use crate::hcl_generator::{GeneratedCode, ProviderBlock, ResourceBlock, StringLayout};
use crate::report::MigrationReport;
use crate::secret_copies::{SecretCopies, WholeSecrets};
use crate::terraform::configuration::Configuration;
use crate::terraform::lifecycle::Lifecycle;

pub(super) fn generate(
    plan: &MigrationPlan<'_>,
    configuration: &Configuration,
    report: &mut MigrationReport,
    console: &Console,
) -> GeneratedCode {
    let providers = plan.providers.all.iter().map(|provider| {
        let package = &plan.providers.packages[provider.package];
        ProviderBlock {
            local_name: &package.local_name,
            address: &provider.block,
            names: &package.converter.package().package.names.provider,
            settings: &provider.settings,
            requirement: package.requirement.as_ref(),
        }
    });

    // Each resource may refer only to the resources before it, which rules out cycles.
    let exports: Vec<_> = plan.resources.iter().map(AttributeIndex::from_resource).collect();
    let mut resolvers = Vec::new();
    let mut earlier = HashMap::new();
    for (index, resource) in plan.resources.iter().enumerate() {
        resolvers.push(ReferenceResolver::from_resource(resource, &earlier, &exports));
        earlier.insert(resource.entry.urn.clone(), index);
    }

    let resources = plan.resources.iter().zip(&resolvers).map(|(resource, references)| ResourceBlock {
        address: &resource.address,
        names: resource.converter.names(),
        config: &resource.config,
        provider: resource.provider,
        references,
        dependencies: &resource.dependencies,
        lifecycle: Lifecycle {
            prevent_destroy: resource.prevents_destroy(),
            retains: resource.retains,
            ignore_changes: resource.ignore_changes.clone(),
            ..Lifecycle::default()
        },
        import: None,
        is_declared: resource.is_declared,
        is_in_state: resource.is_moved,
    });
    let code = GeneratedCode::new(
        &Vec::from_iter(providers),
        &Vec::from_iter(resources),
        configuration,
        SecretCopies::new(&console.secrets, whole_secrets(plan)),
        StringLayout::Readable,
    );

    // Warn about the dependencies that did not become references. Blocks that already exist are not generated.
    for ((resource, resolver), references) in plan.resources.iter().zip(&resolvers).zip(&code.references) {
        if resource.is_declared {
            continue;
        }

        for name in resolver.unreferenced_arguments(references) {
            let warning = "these arguments are computed from other resources, but the code has their current values";
            report.warn_for_resource(format!("{}.{name}", resource.address), warning.to_owned());
        }
    }
    code
}

fn whole_secrets(plan: &MigrationPlan<'_>) -> WholeSecrets {
    let mut whole = WholeSecrets::default();
    for provider in &plan.providers.all {
        whole.add_marked(&provider.settings);
    }

    for resource in &plan.resources {
        let Ok(block) = resource.converter.block() else { continue };
        whole.add(block, &resource.config);
        whole.add(block, &resource.object.value);
    }
    whole
}
