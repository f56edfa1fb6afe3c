//! Determines which attributes force a replacement.

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::same_value;
use denobridge_framework::{Context, PlanEdit, PrivateData};

use super::{TypedResource, attribute, hidden_values};
use crate::lifecycle::planned_defaults;
use crate::package::rules::{Comparator, SchemaNode, with_fallback};

impl TypedResource {
    /// Returns the changed attributes that the schema marks `x-replaces`, or all of them if the script has no `update`.
    /// `stored` is the private data before planning.
    pub(super) async fn schema_replace_paths(
        &self,
        context: &Context,
        plan: &PlanEdit,
        config: &Value,
        stored: &PrivateData,
    ) -> Result<Vec<Path>, Diagnostics> {
        let layout = &self.component.layout;
        let prior = planned_defaults(stored).apply_to(&hidden_values::load_fields(layout, plan.prior(), stored));
        let configured = layout.to_fields(config);
        let next = planned_defaults(&plan.private).apply_to(&configured);
        let tracked = self.tracked_unreadable_props(stored, &configured, &next);

        // Computes the paths that force a replacement, taking any value that the state lacks from `fallback`.
        let paths_with_fallback = async |fallback: &Value| {
            let replacements = |comparator: Comparator<'_>, root: &SchemaNode<'_>| {
                let prior = with_fallback(comparator, root, &prior, fallback);
                if self.lifecycle().updates {
                    Comparator { tracked: &tracked, ..comparator }.replace_paths(root, &prior, &next)
                } else {
                    comparator.edited_paths(root, &prior, &next)
                }
            };
            let objects = [config, plan.prior(), &layout.with_fields(config, fallback)];
            self.component.evaluate(context, &self.schema, &objects, replacements).await
        };

        // The result is final if there is no replacement, or if there would be one even if every value that the state
        // lacks already matched the configuration.
        let paths = paths_with_fallback(&prior).await?;
        if paths.is_empty() || !paths_with_fallback(&next).await?.is_empty() {
            return Ok(paths);
        }

        // The replacement is caused only by values missing from the state, so check whether the server already has
        // them.
        match self.fetch_remote(context, plan.prior(), stored).await? {
            Some(remote) => paths_with_fallback(&layout.to_fields(&remote)).await,
            None => Ok(paths),
        }
    }

    /// Returns the paths of the changed attributes, if the script requires a replacement.
    pub(super) fn script_replace_paths(&self, script_plan: &PlanEdit, prior: &Value, planned: &Value) -> Vec<Path> {
        let layout = &self.component.layout;

        let mut paths = Vec::new();
        for path in script_plan.requires_replace() {
            // A replacement that no edit caused is attributed to the ID.
            if path.first_attribute() == Some("id") {
                paths.push(path.clone());
                continue;
            }
            if path.first_attribute() != Some("props") {
                paths.push(layout.remap_path(path));
                continue;
            }

            // The lifecycle reports `props` as a whole, so find the individual props that changed.
            let mut changed: Vec<_> = layout
                .props
                .iter()
                .filter(|prop| !same_value(attribute(prior, &prop.terraform), attribute(planned, &prop.terraform)))
                .collect();

            // A prop that no update can change explains the replacement, so do not attribute it to the others.
            if changed.iter().any(|prop| prop.metadata.create_only) {
                changed.retain(|prop| prop.metadata.create_only);
            }
            paths.extend(changed.iter().map(|prop| Path::root().attribute(prop.terraform.clone())));
        }

        // Attributes without a typed counterpart were mapped to the root.
        paths.retain(|path| !path.is_root());
        paths
    }
}
