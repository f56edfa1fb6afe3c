//! Keeps a Pulumi update within the preview that integrations checked, without an update plan.

use std::collections::BTreeSet;
use std::io;

use denobridge_core::hinted::Hinted;
use serde::{Deserialize, Serialize};

use super::CommandDir;
use crate::protocol::Action;

const RECORD_KIND: &str = "previewed-steps";

/// The resources of a checked preview, by URN.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct PreviewedSteps {
    /// The prefix of every URN in the previewed stack. A program can also deploy other stacks, which are not limited.
    pub(crate) urn_prefix: String,
    pub(crate) created: BTreeSet<String>,
    pub(crate) deleted: BTreeSet<String>,
    /// The URNs of the resources that the preview leaves unchanged or updates in place.
    pub(crate) kept: BTreeSet<String>,
    /// Whether a hard integration has checked the totals. If so, creating an additional resource is not allowed.
    pub(crate) has_checked_totals: bool,
}

impl PreviewedSteps {
    pub(crate) fn save(&self, dir: &CommandDir) -> io::Result<()> {
        dir.add_record(RECORD_KIND, self)
    }

    /// Returns the preview of the command that started this provider, if it was checked.
    pub(crate) fn from_env() -> io::Result<Option<Self>> {
        let Some(dir) = CommandDir::from_env() else { return Ok(None) };
        Ok(dir.records(RECORD_KIND)?.pop())
    }

    /// Fails with a message for the user if the step goes beyond the preview.
    pub(crate) fn ensure_allowed(&self, urn: &str, action: Action) -> Result<(), String> {
        if !urn.starts_with(&self.urn_prefix) {
            return Ok(());
        }

        let step = match action {
            Action::Delete if !self.deleted.contains(urn) => "delete this resource",
            Action::Create if self.created.contains(urn) => return Ok(()),
            Action::Create if self.kept.contains(urn) => "replace this resource",
            Action::Create if self.has_checked_totals => "create this resource, so the checked totals lack it",
            _ => return Ok(()),
        };

        Err(Hinted::new(format!("the preview that integrations checked did not {step}"))
            .or_hint(
                "run the command again to check a new preview. To allow steps that no preview shows, pass \
                 `--allow-unchecked` to `denobridge run`",
            )
            .to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_only_unpreviewed_steps() {
        for (urn, action, has_checked_totals, is_allowed) in [
            ("dev::kept", Action::Update, true, true),
            ("dev::kept", Action::Delete, false, false),
            ("dev::kept", Action::Create, false, false),
            ("dev::replaced", Action::Create, true, true),
            ("dev::replaced", Action::Delete, true, true),
            ("dev::late", Action::Create, false, true),
            ("dev::late", Action::Create, true, false),
            ("other::kept", Action::Delete, true, true),
        ] {
            let steps = PreviewedSteps {
                urn_prefix: "dev::".into(),
                created: ["dev::replaced".into()].into(),
                deleted: ["dev::replaced".into()].into(),
                kept: ["dev::kept".into()].into(),
                has_checked_totals,
            };
            assert_eq!(steps.ensure_allowed(urn, action).is_ok(), is_allowed, "{urn} {action:?}");
        }
    }
}
