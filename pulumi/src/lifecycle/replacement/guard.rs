//! Keeps a deletion from undoing another resource's object.
//!
//! Each related object is read before the deletion and again after it. The deletion is skipped if one of them is the
//! object to delete, and any damage is repaired.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::PulumiMethod;
use denobridge_core::cty::{Value, json};
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::PropertyPath;
use futures::FutureExt as _;
use tokio::sync::Mutex;

use crate::assets;
use crate::deployment::digest::Digest;
use crate::deployment::live_objects::{
    ApplyStatus, DeletionRelation, DeletionWatch, InputSummary, LiveObject, ObjectFingerprint, ObjectSnapshot,
    PendingDeletion, RestoreFn,
};
use crate::errors::RequestError;
use crate::lifecycle::plan::ResourcePlan;
use crate::lifecycle::prior_state::PriorState;
use crate::lifecycle::{EngineRequest, ResourceEdit};
use crate::property_value::{PropertyMap, PropertyValue};

/// How long to wait before confirming that an object is missing. A server can briefly fail to find a new object.
const CONFIRMATION_DELAY: Duration = Duration::from_secs(1);

impl EngineRequest {
    /// Protects the resource's object from later deletions.
    pub(in crate::lifecycle) fn guard_object(&self, edit: &ResourceEdit<'_>, stage: ApplyStatus) {
        let replaces = self.progress().replaces;
        // With parallel diffs, a probe can condemn the object before the resource's own Diff ends.
        if self.is_state_only() || (stage != ApplyStatus::Applied && replaces.is_some()) {
            return;
        }
        let guarded = Arc::new(GuardedResource {
            request: self.follow_up(PulumiMethod::Update),
            outputs: edit.outputs.clone(),
            old_inputs: if stage == ApplyStatus::Applied { edit.inputs } else { edit.old_inputs }.clone(),
            inputs: edit.inputs.clone(),
            ignored: edit.ignored.to_vec(),
            stage,
            baseline: Mutex::default(),
        });
        let observe = Box::new(move |relation| Arc::clone(&guarded).observe(relation).boxed());
        let object = LiveObject { fingerprint: self.fingerprint(edit.outputs, edit.inputs), stage, replaces, observe };
        self.deployment.objects.insert(&self.subject.urn, object);
        self.publish_objects();
    }

    fn fingerprint(&self, outputs: &PropertyMap, inputs: &PropertyMap) -> ObjectFingerprint {
        let leaves = inputs.values().flat_map(|value| match value.plain() {
            PropertyValue::Array(items) => items.iter().collect(),
            value => vec![value],
        });
        let strings = leaves.filter_map(|leaf| match leaf.plain() {
            PropertyValue::String(string) if !string.is_empty() => Some(string.clone()),
            _ => None,
        });
        // Many Terraform resources have an ID that is only a label or a hash.
        let references = strings.chain(self.short_name(outputs, "id")).filter(|_| self.is_bridged());
        ObjectFingerprint {
            object: self.object_key(outputs),
            references: references.map(|string| Digest::from_parts([string])).collect(),
            inputs: InputSummary::new(&self.type_name, self.fields(), inputs),
        }
    }

    /// Identifies the instances of this provider in the deployment.
    fn peer_group(&self) -> Option<String> {
        Some(format!("{} {}", self.deployment_key()?, self.type_name.split('_').next().unwrap_or_default()))
    }

    pub(super) fn publish_objects(&self) {
        // This is only needed after a change of provider. A replacement reports an unusable temporary directory.
        let _ = self.peer_group().map(|group| self.deployment.peers.publish(&group, &self.deployment.objects));
    }

    /// Asks every instance of the provider to watch the objects that the deletion could affect.
    pub(in crate::lifecycle) async fn watch_related(
        &self,
        edit: &ResourceEdit<'_>,
    ) -> Result<Vec<DeletionWatch>, RequestError> {
        let deletion = PendingDeletion {
            urn: self.subject.urn.clone(),
            outputs: Digest::from_properties(edit.outputs),
            footprint: self.fingerprint(edit.outputs, edit.old_inputs),
        };
        let group = self.peer_group();
        let watches = self.deployment.peers.watch_deletion(group.as_deref(), &self.deployment.objects, &deletion).await;
        watches.map_err(|reason| self.provider_error(&[reason]))
    }

    /// Deletes an object unless another resource refers to it, then restores the watched objects.
    pub(in crate::lifecycle) async fn destroy_and_restore(
        &self,
        old: PriorState,
        watches: Vec<DeletionWatch>,
    ) -> Result<(), RequestError> {
        let related: Vec<_> = watches.iter().flat_map(|watch| &watch.report.related).cloned().collect();
        let mut snapshot = None;
        if !related.is_empty() {
            match self.read_state(&old).await {
                Ok(None) => return Ok(()),
                Ok(Some(found)) => {
                    let found = self.snapshot(&found);
                    if let Some(ObjectSnapshot { name, .. }) = related.iter().find(|other| other.is_same_object(&found))
                    {
                        self.info_once(&format!("kept the remote object, because {name:?} now manages it"));
                        snapshot = Some(found);
                    }
                }
                // An object that cannot be read can often still be deleted.
                Err(_) => {}
            }
        }
        // A deletion that fails may have done part of its work.
        let mut result = if snapshot.is_some() { Ok(()) } else { self.destroy(old).await };
        for watch in watches {
            result =
                result.and((watch.restore)(snapshot.clone()).await.map_err(|reason| self.provider_error(&[reason])));
        }
        result
    }

    fn snapshot(&self, found: &PriorState) -> ObjectSnapshot {
        let digest = |value: &Value| {
            let json = json::to_json(&value.clone().without_marks_deep(), &value.ty()).ok()?;
            Some(Digest::from_parts([&*self.type_name, &json.to_string()]))
        };
        let identity = found.identity.as_ref().filter(|identity| identity.children().any(|part| !part.is_null()));
        ObjectSnapshot {
            name: self.subject.name.clone(),
            settings: self.deployment.provider_progress().settings,
            identity: identity.and_then(digest),
            attributes: digest(&found.value),
        }
    }
}

/// A resource whose object must survive the deployment's deletions.
struct GuardedResource {
    request: EngineRequest,
    outputs: PropertyMap,
    /// The inputs that produced `outputs`.
    old_inputs: PropertyMap,
    inputs: PropertyMap,
    ignored: Vec<PropertyPath>,
    stage: ApplyStatus,
    /// The object before the first deletion. A later read may show damage that is about to be repaired.
    baseline: Mutex<Option<PriorState>>,
}

impl GuardedResource {
    async fn observe(
        self: Arc<Self>,
        relation: DeletionRelation,
    ) -> Result<Option<(ObjectSnapshot, RestoreFn)>, String> {
        let (request, name) = (&self.request, &self.request.subject.name);
        if relation.is_deferred {
            self.defer_verification();
            return Ok(None);
        }
        // An earlier update created the replacement and then failed, perhaps because the deletion damaged it.
        let is_retry = relation.replaces && self.stage != ApplyStatus::Applied;
        let mut baseline = self.baseline.lock().await;
        let read = self.read().await.map(|(stored, found)| (stored, found.or_else(|| baseline.clone())));
        let (stored, before) = match read {
            Ok((stored, Some(before))) => (stored, before),
            Ok((_, None)) if is_retry => return Err(self.unresolved_error("no longer exists, so nothing was deleted")),
            Err(error) if relation.same_id => {
                return Err(format!("{name:?} has the same ID and could not be read, so nothing was deleted: {error}"));
            }
            // The provider may lack the permission to read, or the server may not list a new object yet.
            Ok((_, None)) | Err(_) => {
                self.defer_verification();
                return Ok(None);
            }
        };
        if is_retry && baseline.is_none() && !matches!(self.repair_plan(&stored, &before).await, Ok(None)) {
            return Err(self.unresolved_error("differs from its stored state, so nothing was deleted"));
        }
        let mut observation = request.snapshot(&before);
        if !request.is_bridged() && !relation.replaces {
            // A script's identity is its ID, which need not be unique among its resources.
            observation.identity = None;
        }
        baseline.get_or_insert(before);
        let (guarded, observed) = (Arc::clone(&self), observation.clone());
        let restore: RestoreFn = Box::new(move |snapshot| match snapshot {
            None => guarded.restore().boxed(),
            Some(snapshot) if snapshot.is_same_object(&observed) => guarded.reconcile().boxed(),
            Some(_) => std::future::ready(Ok(())).boxed(),
        });
        Ok(Some((observation, restore)))
    }

    /// Removes from a kept object whatever only the deleted resource declared, such as a privilege.
    async fn reconcile(self: Arc<Self>) -> Result<(), String> {
        let _baseline = self.baseline.lock().await;
        let converge = async {
            let (stored, Some(found)) = self.read().await? else { return Ok(false) };
            match self.plan_inputs(&stored, &found).await? {
                None => Ok(true),
                Some(plan) if plan.action == Action::Update && self.stage != ApplyStatus::Changing => {
                    self.request.apply(plan, &self.inputs).await.map(|_| true)
                }
                Some(_) => Ok(false),
            }
        };
        match converge.await {
            Ok(true) => {}
            Ok(false) => self.defer_verification(),
            Err(error) => {
                return Err(self.unresolved_error(&format!("could not be updated to match its inputs: {error}")));
            }
        }
        Ok(())
    }

    async fn read(&self) -> Result<(PriorState, Option<PriorState>), RequestError> {
        let stored = self.request.prior_state(&self.outputs, &self.old_inputs).await?;
        let found = self.request.read_state(&stored).await?;
        Ok((stored, found))
    }

    async fn restore(self: Arc<Self>) -> Result<(), String> {
        let name = &self.request.subject.name;
        let baseline = self.baseline.lock().await;
        let Some(before) = baseline.as_ref().filter(|_| self.stage != ApplyStatus::Changing) else { return Ok(()) };
        let mut after = self.request.read_state(before).await;
        if matches!(after, Ok(None)) {
            tokio::time::sleep(CONFIRMATION_DELAY).await;
            after = self.request.read_state(before).await;
        }
        let Ok(after) = after else {
            self.defer_verification();
            return Ok(());
        };
        let repaired = match &after {
            Some(after) => self.restore_inputs(before, after).await,
            None => self.recreate(before).await,
        };
        let (damage, repair) = if after.is_some() { ("modified", "updated") } else { ("removed", "created") };
        match repaired {
            Ok(false) => Ok(()),
            Ok(true) => {
                self.request.warn_once(&format!(
                    "deleting an old object also {damage} the object of {name:?}, so denobridge {repair} it again"
                ));
                Ok(())
            }
            Err(error) => {
                Err(self.unresolved_error(&format!("was {damage} by the deletion, and was not restored: {error}")))
            }
        }
    }

    /// Restores the object's inputs. Returns whether that was necessary.
    async fn restore_inputs(&self, before: &PriorState, after: &PriorState) -> Result<bool, RequestError> {
        match self.repair_plan(before, after).await? {
            None => Ok(false),
            Some(plan) if plan.action == Action::Update => self.request.apply(plan, &self.inputs).await.map(|_| true),
            Some(_) => Err(RequestError::Provider("the provider requires a replacement".to_owned())),
        }
    }

    /// Creates the object again. Delete returns no state, so the stored state must lead to the new object.
    async fn recreate(&self, before: &PriorState) -> Result<bool, RequestError> {
        let request = &self.request;
        request.mark_deleted(&self.outputs);
        let created = request.apply(request.plan_creation(self.inputs.clone()).await?, &self.inputs).await;
        let outputs = match &created {
            Ok(created) => &created.outputs,
            Err(RequestError::Incomplete(partial)) => &partial.properties,
            Err(_) => return created.map(|_| true),
        };
        let has_same_id = request.object_key(outputs) == request.object_key(&self.outputs);
        if created.is_ok() && (has_same_id || matches!(request.read_state(before).await, Ok(Some(_)))) {
            return Ok(true);
        }
        request.destroy(request.prior_state(outputs, &self.inputs).await?).await?;
        Err(RequestError::Provider(
            created.map_or_else(|error| error.to_string(), |_| "it would get another ID".to_owned()),
        ))
    }

    /// The plan that restores the object, if its inputs differ from `expected` and the provider considers that a change.
    async fn repair_plan(
        &self,
        expected: &PriorState,
        found: &PriorState,
    ) -> Result<Option<ResourcePlan>, RequestError> {
        let request = &self.request;
        let intact = request.fields().fields().filter(|field| field.is_input()).all(|field| {
            let values = expected.value.attribute(&field.terraform).zip(found.value.attribute(&field.terraform));
            values.is_none_or(|(expected, found)| same_value(expected, found))
        });
        if intact { Ok(None) } else { self.plan_inputs(expected, found).await }
    }

    /// Plans the resource's inputs for the `found` object. Returns `None` if nothing would change.
    async fn plan_inputs(
        &self,
        expected: &PriorState,
        found: &PriorState,
    ) -> Result<Option<ResourcePlan>, RequestError> {
        let request = &self.request;
        let mut inputs = self.inputs.clone();
        assets::load(&mut inputs).await?;
        let config = request.config_with_prior(inputs, &expected.value, &self.ignored)?;
        Ok(Some(request.plan(found.clone(), config).await?).filter(|plan| plan.action != Action::NoOp))
    }

    fn defer_verification(&self) {
        self.request.mark_unverified(&self.outputs);
    }

    /// The error for an object that only another update can restore.
    fn unresolved_error(&self, problem: &str) -> String {
        self.defer_verification();
        format!(
            "the object of {:?} {problem}\nhint: run `pulumi up` again on this machine to restore it, or \
             `pulumi up --refresh` on another",
            self.request.subject.name
        )
    }
}
