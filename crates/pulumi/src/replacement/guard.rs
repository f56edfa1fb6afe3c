//! Protects the new object of a replacement from being removed or modified when the old object is deleted.
//!
//! The guard writes only to the replacement, and to a resource with the same type and ID that this update created. The
//! preview has a step for both. Damage to any other resource causes at most a warning.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::PulumiMethod;
use denobridge_core::cty::{Value, json};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::PropertyPath;
use futures::FutureExt as _;
use tokio::sync::Mutex;
use tokio_util::sync::DropGuard;

use super::cascade::CascadeTracker;
use super::keys::ResourceKeys;
use super::tracking::Replacements;
use super::tracking::live_objects::{
    DeletionOutcome, Fingerprint, FinishFn, LiveObject, Observation, PendingDeletion, RelatedResource,
};
use super::tracking::snapshot::{AttributeSnapshot, ObjectSnapshot};
use crate::assets;
use crate::deployment::digest::Digest;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};

/// How long to wait before confirming that an object is missing. A server can briefly fail to find a new object.
const CONFIRMATION_DELAY: Duration = Duration::from_secs(1);

const REFRESH_HINT: &str = "run `pulumi up --refresh`";

/// Where a guarded object comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ObjectOrigin {
    /// An earlier update created the object.
    Existing,
    /// This update created the object. `is_forced` is `true` if the provider required no replacement and an old object
    /// may still exist.
    Created { is_forced: bool },
}

/// Waits for running deletions with the same required inputs, and delays later ones until the result is dropped.
pub(super) async fn begin_creation(
    request: &EngineRequest,
    replacements: &Replacements,
    inputs: &PropertyMap,
) -> Option<DropGuard> {
    if request.is_state_only() {
        return None;
    }

    publish(request, replacements);
    let required_inputs = ResourceKeys::of(request).required_inputs(inputs);
    Some(replacements.objects.begin_creation(required_inputs).await)
}

/// Protects the object with the outputs and old inputs of `edit` from later deletions in this deployment.
pub(super) fn protect(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    origin: ObjectOrigin,
) {
    // A resource that exists only in the state has no object that a deletion could damage.
    if request.is_state_only() {
        return;
    }

    // With parallel diffs, a probe can mark the object for replacement before the resource's own Diff ends.
    let replacement = CascadeTracker::of(request, replacements).replacement();
    let is_created = origin != ObjectOrigin::Existing;
    if replacement.is_some() && !is_created {
        return;
    }

    let keys = ResourceKeys::of(request);
    let fingerprint = keys.fingerprint(edit.outputs, edit.old_inputs);
    let replaces = replacement.and_then(|replacement| replacement.old).map(|old| old.state);
    let guarded = Arc::new(GuardedResource {
        request: request.follow_up(PulumiMethod::Update),
        outputs: edit.outputs.clone(),
        inputs: edit.old_inputs.clone(),
        ignored: edit.ignored.to_vec(),
        origin,
        fingerprint,
        replaces,
        baseline: Mutex::default(),
    });
    let observe = Box::new(move |deletion| Arc::clone(&guarded).observe(deletion).boxed());

    // Register the object, so that deletions in this and other provider instances call `observe` first.
    replacements.objects.insert(keys.urn, LiveObject { fingerprint, is_created, replaces, observe });
    publish(request, replacements);
}

/// Lets the deletions of other provider instances find this instance's objects and running creations.
fn publish(request: &EngineRequest, replacements: &Replacements) {
    let published = replacements.peers.publish(
        ResourceKeys::of(request).type_prefix(),
        &replacements.journal,
        &replacements.objects,
    );
    if let Err(error) = published {
        let message = format!(
            "failed to open a loopback port, so deletions by other provider instances are not checked: {error}"
        );
        request.engine_log().warn_once("", message);
    }
}

/// Describes the result of a read, for comparison with an object that another process has read.
pub(super) fn snapshot(
    request: &EngineRequest,
    current: &PriorState,
    inputs: &PropertyMap,
) -> Result<ObjectSnapshot, RequestError> {
    // An identity whose attributes are all null identifies nothing.
    let identity = current
        .identity
        .as_ref()
        .filter(|identity| identity.children().any(|part| !part.is_null()))
        .and_then(|value| json::to_json(&value.clone().without_marks_deep(), &value.ty()).ok());

    let outputs = request.encode_state(current)?.outputs;
    let by_name = request.fields().fields().map(|field| {
        let value = Digest::from_properties(outputs.get_key_value(&*field.pulumi));
        let is_configured = inputs.get(&*field.pulumi).is_some_and(|input| !input.is_null());
        (field.terraform.to_string(), AttributeSnapshot { value, is_configured })
    });

    Ok(ObjectSnapshot {
        identity: identity.map(|json| Digest::from_parts([json.to_string()])),
        attributes: ResourceKeys::of(request).attributes(&outputs),
        by_name: by_name.collect(),
    })
}

/// A resource whose object must survive the deployment's deletions.
struct GuardedResource {
    request: EngineRequest,
    outputs: PropertyMap,
    /// The inputs that produced `outputs`.
    inputs: PropertyMap,
    ignored: Vec<PropertyPath>,
    origin: ObjectOrigin,
    fingerprint: Fingerprint,
    replaces: Option<Digest>,
    /// The object's state before the first deletion. It is cached, because a later read could see unrepaired damage.
    baseline: Mutex<Option<PriorState>>,
}

impl GuardedResource {
    /// Records the object's state before `deletion`, and returns the check to run afterwards.
    async fn observe(self: Arc<Self>, deletion: PendingDeletion) -> Observation {
        let request = &self.request;
        let urn = request.subject.urn.clone();
        let is_replacement = urn == deletion.urn || self.replaces == Some(deletion.key.state);
        let has_same_id = self.fingerprint.id == deletion.fingerprint.id;
        let may_be_same = has_same_id && self.fingerprint.settings == deletion.fingerprint.settings;

        // Only repair a resource for which the preview showed a step.
        let may_write = is_replacement || (has_same_id && self.origin != ObjectOrigin::Existing);

        // For native providers, equal required inputs do not imply an overlap: all resources of a script share a
        // `path`.
        if !request.is_bridged() && !is_replacement && !has_same_id {
            return Ok(None);
        }

        // Identical stored states need no read, because they already show that both resources manage one object.
        let snapshot = if may_be_same && self.fingerprint.attributes == deletion.fingerprint.attributes {
            ObjectSnapshot::stored(self.fingerprint.attributes)
        } else {
            match self.read_baseline(is_replacement).await {
                Ok(snapshot) => snapshot,
                Err(BaselineError::Damaged(problem)) => {
                    return Err(self.damage_message(&format!("{problem}, so nothing was deleted")));
                }
                Err(BaselineError::Unreadable(error)) if may_be_same => {
                    let name = &request.subject.name;
                    return Err(format!(
                        "{name:?} has the same ID and could not be read, so nothing was deleted: {error}"
                    ));
                }
                Err(error) => {
                    if may_write {
                        self.warn_unchecked(&error);
                    }
                    return Ok(None);
                }
            }
        };

        // Changing the `provider` option also causes a replacement without a Diff. That does not count as forced,
        // because the user did not request a new object.
        let is_forced = self.origin == ObjectOrigin::Created { is_forced: true }
            && (request.deployment.command.replaces(&urn)
                || (is_replacement && deletion.key.provider == ResourceKeys::of(request).provider));
        let related = RelatedResource { urn: urn.clone(), snapshot: may_be_same.then_some(snapshot), is_forced };

        let finish: FinishFn = Box::new(move |outcome| match outcome {
            DeletionOutcome::Attempted => self.check_after_deletion(may_write).boxed(),
            DeletionOutcome::KeptFor(owner) if owner == urn && may_write => self.reconcile().boxed(),
            DeletionOutcome::KeptFor(_) => std::future::ready(Ok(())).boxed(),
        });
        Ok(Some((related, finish)))
    }

    /// Reads the object before a deletion, unless an earlier deletion has done so.
    async fn read_baseline(&self, is_replacement: bool) -> Result<ObjectSnapshot, BaselineError> {
        let request = &self.request;
        let mut baseline = self.baseline.lock().await;
        let before = match &mut *baseline {
            Some(before) => before,
            empty => empty.insert(self.read_undamaged(is_replacement).await?),
        };

        let mut snapshot = snapshot(request, before, &self.inputs)?;
        if !request.is_bridged() && !is_replacement {
            // A script's identity is its ID, which need not be unique among its resources.
            snapshot.identity = None;
        }
        Ok(snapshot)
    }

    async fn read_undamaged(&self, is_replacement: bool) -> Result<PriorState, BaselineError> {
        let stored = self.request.prior_state(&self.outputs, &self.inputs).await?;
        let current = self.request.read_state(&stored).await?;
        if !is_replacement || self.origin != ObjectOrigin::Existing {
            return current.ok_or(BaselineError::NotFound);
        }

        // An earlier update created the replacement and then failed, perhaps because the deletion damaged it.
        let current = current.ok_or(BaselineError::Damaged("no longer exists"))?;
        match self.repair_plan(&stored, &current).await {
            Ok(None) => Ok(current),
            _ => Err(BaselineError::Damaged("differs from its stored state")),
        }
    }

    /// Makes a kept object match the inputs. A creation that finds an existing object may leave parts of it unchanged.
    async fn reconcile(self: Arc<Self>) -> Result<(), String> {
        // Hold the lock so that no other deletion checks the object while it is being updated.
        let _baseline = self.baseline.lock().await;

        let is_replacement = false;
        let planned = async {
            let current = self.read_undamaged(is_replacement).await?;
            Ok(self.plan_inputs(&current).await?)
        };

        match planned.await {
            // The object already matches the inputs.
            Ok(None) => {}
            // This update did not create the object, so only report the difference.
            Ok(Some(_)) if self.origin == ObjectOrigin::Existing => {
                self.request.warn_once(&self.damage_message("differs from its inputs"));
            }
            Ok(Some(plan)) => {
                let before = plan.prior.clone();
                let outputs = self.apply_update(plan).await.map_err(|error| {
                    let message = format!(
                        "creating {:?} returned the old object, which could not be updated to match the inputs: \
                         {error}",
                        self.request.subject.name
                    );
                    let hint = "set `deleteBeforeReplace: true` and run `pulumi up --refresh`. That may delete the \
                                object and its data";
                    Hinted::new(message).or_hint(hint).to_string()
                })?;
                ensure_same_outputs(&self.request, &self.outputs, &self.inputs, &before, &outputs).await?;
            }
            Err(error) => self.warn_unchecked(&error),
        }
        Ok(())
    }

    async fn check_after_deletion(self: Arc<Self>, may_write: bool) -> Result<(), String> {
        let baseline = self.baseline.lock().await;

        // Without a read from before the deletion, there is nothing to compare with.
        let Some(before) = baseline.as_ref() else { return Ok(()) };

        // A server can briefly fail to find a new object, so confirm its absence with a second read.
        let mut after = self.request.read_state(before).await;
        if matches!(after, Ok(None)) {
            tokio::time::sleep(CONFIRMATION_DELAY).await;
            after = self.request.read_state(before).await;
        }

        // A modified object needs a repair plan. A removed object has no plan, and is created again instead.
        let repair = match after {
            Ok(None) => None,
            Ok(Some(after)) => {
                let Some(plan) = self.repair_plan(before, &after).await.transpose() else { return Ok(()) };
                Some(plan)
            }
            Err(error) => {
                self.warn_unchecked(&error.into());
                return Ok(());
            }
        };

        let (damage, action) = if repair.is_some() { ("modified", "updated") } else { ("removed", "created") };
        if !may_write {
            // The preview may not have shown a step for this resource, so report the damage without repairing it.
            self.request.warn_once(&self.damage_message(&format!("was {damage} while another resource was deleted")));
            return Ok(());
        }

        let repaired = match repair {
            Some(Ok(plan)) => self.apply_update(plan).await,
            Some(Err(error)) => Err(error),
            None => self.recreate(before).await,
        };
        let outputs = repaired.map_err(|error| {
            self.damage_message(&format!("was {damage} by the deletion, and was not restored: {error}"))
        })?;

        let name = &self.request.subject.name;
        self.request.warn_once(&format!(
            "deleting an old object also {damage} the object of {name:?}, so denobridge {action} it again"
        ));
        ensure_same_outputs(&self.request, &self.outputs, &self.inputs, before, &outputs).await
    }

    async fn apply_update(&self, plan: ResourcePlan) -> Result<PropertyMap, RequestError> {
        if plan.action != Action::Update {
            return Err(RequestError::Provider("the provider requires a replacement".to_owned()));
        }

        Ok(self.request.apply(plan, &self.inputs).await?.outputs)
    }

    /// Creates the object again and returns its outputs. The stored state must also identify the new object.
    async fn recreate(&self, before: &PriorState) -> Result<PropertyMap, RequestError> {
        let request = &self.request;
        let plan = request.plan_creation(self.inputs.clone()).await?;

        let (outputs, problem) = match request.apply(plan, &self.inputs).await {
            Ok(created) => {
                let has_same_id = ResourceKeys::of(request).id(&created.outputs) == self.fingerprint.id;
                if has_same_id || matches!(request.read_state(before).await, Ok(Some(_))) {
                    return Ok(created.outputs);
                }
                (created.outputs, "it would get another ID".to_owned())
            }
            Err(RequestError::Incomplete(partial)) => (partial.properties, partial.reasons.join("\n")),
            Err(error) => return Err(error),
        };

        // The stored state cannot track the new object, so delete the object instead of leaking it.
        let untracked = request.prior_state(&outputs, &self.inputs).await?;
        request.destroy(untracked).await?;
        Err(RequestError::Provider(problem))
    }

    /// Returns the plan that restores the object, if its inputs differ from `expected` and the provider considers that
    /// a change.
    async fn repair_plan(
        &self,
        expected: &PriorState,
        current: &PriorState,
    ) -> Result<Option<ResourcePlan>, RequestError> {
        if self.differ_in_inputs(&expected.value, &current.value) { self.plan_inputs(current).await } else { Ok(None) }
    }

    /// Plans the inputs against the `current` state, keeping its ignored properties. Returns `None` if nothing changes.
    async fn plan_inputs(&self, current: &PriorState) -> Result<Option<ResourcePlan>, RequestError> {
        let mut inputs = self.inputs.clone();
        assets::load(&mut inputs).await?;

        let config = self.request.config_with_prior(inputs, &current.value, &self.ignored)?;
        let plan = self.request.plan(current.clone(), config).await?;

        let has_changes = plan.action == Action::Replace || self.differ_in_inputs(&current.value, &plan.planned);
        Ok(has_changes.then_some(plan))
    }

    /// Returns `true` if two states differ in an attribute that the program sets.
    ///
    /// Unset attributes are ignored, because other resources may manage them, as with the members of a role.
    fn differ_in_inputs(&self, left: &Value, right: &Value) -> bool {
        self.inputs
            .iter()
            .filter(|(_, value)| !value.is_null())
            .filter_map(|(name, _)| self.request.fields().by_pulumi(name))
            .filter_map(|field| left.attribute(&field.terraform).zip(right.attribute(&field.terraform)))
            .any(|(left, right)| !same_value(left, right))
    }

    fn warn_unchecked(&self, error: &BaselineError) {
        let name = &self.request.subject.name;
        let message = format!("could not check whether deleting an old object affects {name:?}: {error}");
        self.request.warn_once(&Hinted::new(message).or_hint(REFRESH_HINT));
    }

    fn damage_message(&self, problem: &str) -> String {
        let message = format!("the object of {:?} {problem}", self.request.subject.name);
        Hinted::new(message).or_hint(format!("{REFRESH_HINT} to restore it")).to_string()
    }
}

/// The reason why a guarded object cannot be compared.
#[derive(Debug, thiserror::Error)]
enum BaselineError {
    #[error(transparent)]
    Unreadable(#[from] RequestError),
    /// The server may not list a new object yet.
    #[error("the provider did not find the object")]
    NotFound,
    #[error("the object {0}")]
    Damaged(&'static str),
}

/// Fails if applying a guarded object again changed its outputs, because Delete cannot return a new state.
///
/// A read and an apply can spell one value differently. An output therefore counts as unchanged if it equals either
/// the stored one or the one that was read `before` the apply.
async fn ensure_same_outputs(
    request: &EngineRequest,
    stored: &PropertyMap,
    inputs: &PropertyMap,
    before: &PriorState,
    applied: &PropertyMap,
) -> Result<(), String> {
    let old = request.prior_state(stored, inputs).await.map_err(|error| error.to_string())?;
    let new = request.prior_state(applied, inputs).await.map_err(|error| error.to_string())?;

    let is_same_in = |state: &PriorState, name: &str| {
        let values = state.value.attribute(name).zip(new.value.attribute(name));
        values.is_none_or(|(old, new)| same_value(old, new))
    };
    let changed: Vec<_> = request
        .fields()
        .fields()
        .filter(|field| !is_same_in(&old, &field.terraform) && !is_same_in(before, &field.terraform))
        .map(|field| format!("`{}`", field.pulumi))
        .collect();
    if changed.is_empty() {
        return Ok(());
    }

    let message = format!(
        "applying {:?} again changed {}, but its state and its dependents still have the old values",
        request.subject.name,
        changed.join(", ")
    );
    Err(Hinted::new(message).or_hint("run `pulumi up --refresh` to update them").to_string())
}
