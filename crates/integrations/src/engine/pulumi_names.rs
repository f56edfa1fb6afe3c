//! Reports resources that reach integrations with Pulumi's type and property names.
//!
//! Only scripts and bridged providers have Terraform's names. A policy that expects those names passes every resource of
//! another Pulumi plugin.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_core::hinted::Hinted;
use parking_lot::Mutex;

use super::{Dispatcher, Engine};
use crate::Hook;
use crate::configuration::{FailMode, Integration};
use crate::protocol::Resource;

/// The hooks at which an integration can check a resource before it changes.
const POLICY_HOOKS: [Hook; 4] = [Hook::PrePlan, Hook::PostPlan, Hook::PlanStageComplete, Hook::PreApply];

/// Pulumi packages and Terraform providers that manage the same objects under unrelated names.
const RENAMED_PROVIDERS: [(&str, &str); 4] =
    [("azure", "azapi"), ("gcp", "google"), ("kubernetes", "helm"), ("kubernetes", "kubectl")];

/// The packages that a warning has named.
#[derive(Default)]
pub(super) struct ReportedPackages(Mutex<BTreeSet<Arc<str>>>);

impl Engine {
    /// Reports each package whose `resources` an integration may not recognize. A soft integration warns once per run.
    pub(crate) fn check_pulumi_names<'a>(&self, resources: impl Iterator<Item = &'a Resource>) -> Vec<Diagnostic> {
        let mut tokens = BTreeMap::new();
        for resource in resources.filter(|resource| token_package(&resource.type_name).is_some()) {
            tokens.entry(&resource.provider).or_insert(&resource.type_name);
        }

        let mut diagnostics = Vec::new();
        for (package, token) in tokens {
            let integrations = self.configuration.integrations.iter();
            let affected = integrations.filter(|integration| self.expects_terraform_names(integration, package));
            let (hard, soft): (Vec<_>, Vec<_>) =
                affected.partition(|integration| integration.fail_mode == FailMode::Hard);

            if !hard.is_empty() {
                diagnostics.push(describe(&hard, package, token, Diagnostic::error));
            }
            if !soft.is_empty() && self.reported_packages.0.lock().insert(Arc::clone(package)) {
                diagnostics.push(describe(&soft, package, token, Diagnostic::warning));
            }
        }
        diagnostics
    }

    fn expects_terraform_names(&self, integration: &Integration, package: &str) -> bool {
        if !integration.is_for(package, []) || integration.pulumi_names {
            return false;
        }

        let Dispatcher::Local(local) = &self.dispatcher else { return false };
        let Some(client) = local.client(&integration.name) else { return false };
        if !POLICY_HOOKS.into_iter().any(|hook| client.subscribes(hook)) {
            return false;
        }

        // Without a filter, the integration may compare the type itself.
        client.filter_types().is_none_or(|types| filter_misses_package(&types, package))
    }
}

/// Returns `true` if a filter has Terraform types for the objects of `package`, but none of the package's own tokens.
fn filter_misses_package(types: &[String], package: &str) -> bool {
    if types.iter().any(|name| token_package(name) == Some(package)) {
        return false;
    }

    let terraform_types = types.iter().filter(|name| token_package(name).is_none());
    let mut providers = terraform_types.filter_map(|name| name.split('_').next());
    providers.any(|provider| is_counterpart(package, provider))
}

/// Returns `true` if a Pulumi package may manage the same objects as a Terraform provider.
fn is_counterpart(package: &str, provider: &str) -> bool {
    // Most names differ only by an affix, as in `aws-native` and `awscc`, or `azure` and `azurerm`.
    let stem = package.split('-').next().unwrap_or(package);
    package.replace('-', "").contains(provider)
        || provider.contains(stem)
        || RENAMED_PROVIDERS.contains(&(stem, provider))
}

/// Returns the package of a Pulumi type token, or `None` for a Terraform type name.
fn token_package(type_name: &str) -> Option<&str> {
    type_name.split_once(':').map(|(package, _)| package)
}

fn describe(
    integrations: &[&Arc<Integration>],
    package: &str,
    token: &str,
    diagnostic: fn(String, String) -> Diagnostic,
) -> Diagnostic {
    let names: Vec<&str> = integrations.iter().map(|integration| &*integration.name).collect();
    let summary = format!("[{}] may not recognize the resources of the Pulumi package `{package}`", names.join(", "));
    let cause = format!(
        "they have Pulumi's type and property names, such as `{token}`, so a rule with Terraform's names does not apply"
    );
    let hint = "add Pulumi's names to the rules and to any `filter`. If the integration needs no change, set \
                `pulumi_names = true` or exclude the package with `scope`";

    diagnostic(summary, Hinted::new(cause).or_hint(hint).to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_misses_only_related_packages() {
        for (types, package, expected) in [
            ("local_file", "local", true),
            ("aws_instance gcp:compute/instance:Instance", "aws", true),
            ("awscc_s3_bucket", "aws-native", true),
            ("azurerm_subnet", "azure-native", true),
            ("google_sql_user", "gcp", true),
            ("bigip_ltm_pool", "f5bigip", true),
            ("aws_instance aws:ec2/instance:Instance", "aws", false),
            ("aws:ec2/instance:Instance", "random", false),
            ("aws_instance", "random", false),
        ] {
            let types: Vec<_> = types.split(' ').map(str::to_owned).collect();
            assert_eq!(filter_misses_package(&types, package), expected, "{types:?} {package}");
        }
    }
}
