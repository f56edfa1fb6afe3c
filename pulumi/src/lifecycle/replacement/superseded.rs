//! Deletes the old object of a create-first replacement without undoing the new one.
//!
//! The two states can describe the same file, grant or membership. Both are read before the deletion, and the new one is
//! read again after it.

use denobridge_core::cty::Value;
use denobridge_core::planning::{Action, same_value};

use crate::assets;
use crate::deployment::LiveObject;
use crate::errors::Failure;
use crate::lifecycle::EngineRequest;
use crate::lifecycle::plan::Plan;
use crate::lifecycle::prior::Prior;

impl EngineRequest {
    pub(in crate::lifecycle) async fn delete_superseded(&self, old: Prior, live: &LiveObject) -> Result<(), Failure> {
        let stored = self.prior(&live.outputs).await?;
        let Some(before) = self.look(&stored).await? else {
            return Err(self.undone("the new object no longer exists, so the old one was not deleted"));
        };
        // An earlier attempt to delete the old object may have done the damage.
        if !live.applied && self.repair_plan(&stored, &before, live).await?.is_some() {
            return Err(self.undone("the new object has drifted from its stored state, so the old one was not deleted"));
        }
        match self.look(&old).await {
            Ok(None) => return Ok(()),
            Ok(Some(found)) if is_same_object(&found, &before) => {
                self.warn_once(
                    "skipped deleting the old resource because its replacement refers to the same remote object",
                );
                return Ok(());
            }
            // An object that cannot be read can often still be deleted.
            Ok(Some(_)) | Err(_) => self.destroy(old).await?,
        }
        let Some(after) = self.look(&before).await? else {
            return Err(self.undone("deleting the old object also deleted the new one"));
        };
        let Some(plan) = self.repair_plan(&before, &after, live).await? else { return Ok(()) };
        // Delete returns no state, so it may restore the stored state but must not create anything.
        if plan.action != Action::Update {
            return Err(self.undone("deleting the old object also modified the new one"));
        }
        self.apply(plan, &live.inputs).await.map_err(|error| {
            self.undone(&format!(
                "deleting the old object also modified the new one, which could not be restored: {error}"
            ))
        })?;
        self.warn_once(
            "deleting the old object also modified the new one, so denobridge updated the new object to restore it.\n\
             hint: set `deleteBeforeReplace: true` on this resource",
        );
        Ok(())
    }

    /// The plan that restores the object, if its inputs differ from `expected` and the provider considers that a change.
    async fn repair_plan(&self, expected: &Prior, found: &Prior, live: &LiveObject) -> Result<Option<Plan>, Failure> {
        let intact = self.fields().fields().filter(|field| field.is_input()).all(|field| {
            let values = expected.value.attribute(&field.terraform).zip(found.value.attribute(&field.terraform));
            values.is_none_or(|(expected, found)| same_value(expected, found))
        });
        if intact {
            return Ok(None);
        }
        let mut inputs = live.inputs.clone();
        assets::load(&mut inputs).await?;
        let config = self.config_over(inputs, &expected.value, &live.ignored)?;
        Ok(Some(self.plan(found.clone(), config).await?).filter(|plan| plan.action != Action::NoOp))
    }

    fn undone(&self, problem: &str) -> Failure {
        self.failed(&[format!(
            "{problem}.\nhint: set `deleteBeforeReplace: true` on this resource and run `pulumi up --refresh`"
        )])
    }
}

fn is_same_object(old: &Prior, new: &Prior) -> bool {
    let identities = old.identity.as_ref().zip(new.identity.as_ref());
    let is_filled = |identity: &Value| identity.children().any(|part| !part.is_null());
    identities.is_some_and(|(old, new)| is_filled(old) && same_value(old, new)) || same_value(&old.value, &new.value)
}
