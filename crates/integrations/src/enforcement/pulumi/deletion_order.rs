//! Finds the replacements of a Pulumi preview that delete their old object first.

use std::collections::{BTreeMap, HashMap};

use denobridge_hosts::pulumi_preview::Step;

use crate::saved_plan::DeletionOrder;

/// The reasons for which the engine may replace a resource without calling Diff.
const ENGINE_REASONS: [&str; 3] = ["id", "provider", "replacementTrigger"];

/// Returns the order of each replacement that deletes first, by URN. `steps` must be in the engine's order.
///
/// The event log has no dependencies. A dependent is deleted just before its parent and replaced after it, so any
/// replacement that another early deletion interrupts counts as a dependent.
pub(super) fn from_steps(steps: &[Step]) -> BTreeMap<String, DeletionOrder> {
    let replacements = positions(steps, "create-replacement");

    let mut orders = BTreeMap::new();
    let mut next_deletion = steps.len();
    for (index, step) in steps.iter().enumerate().rev().filter(|(_, step)| step.op == "delete-replaced") {
        let Some(&creation) = replacements.get(step.urn.as_str()).filter(|creation| **creation > index) else {
            continue;
        };

        let is_dependent = next_deletion < creation;
        next_deletion = index;

        let mut reasons = steps[creation].replace_reasons.iter().flatten();
        let has_diff = !is_dependent && reasons.any(|reason| !ENGINE_REASONS.contains(&reason.as_str()));
        orders.insert(step.urn.clone(), if has_diff { DeletionOrder::AfterPlan } else { DeletionOrder::BeforePlan });
    }

    orders
}

/// Returns the index of each step with the operation `op`, by URN.
fn positions<'a>(steps: &'a [Step], op: &str) -> HashMap<&'a str, usize> {
    let matching = steps.iter().enumerate().filter(|(_, step)| step.op == op);
    matching.map(|(index, step)| (step.urn.as_str(), index)).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn classifies_early_deletions() {
        let steps = [
            ("create-replacement", "late", "name"),
            ("delete-replaced", "dependent", "name"),
            ("delete-replaced", "parent", "name"),
            ("create-replacement", "parent", "name"),
            ("create-replacement", "dependent", "name"),
            ("delete-replaced", "forced", "id"),
            ("create-replacement", "forced", "id"),
            ("delete-replaced", "late", "name"),
        ];
        let steps = steps.map(|(op, urn, key)| json!({"op": op, "urn": urn, "keys": [key]}));
        let steps = steps.map(|step| serde_json::from_value(step).unwrap());

        let expected = [
            ("dependent", DeletionOrder::BeforePlan),
            ("forced", DeletionOrder::BeforePlan),
            ("parent", DeletionOrder::AfterPlan),
        ];
        assert_eq!(from_steps(&steps), expected.map(|(urn, order)| (urn.to_owned(), order)).into());
    }
}
