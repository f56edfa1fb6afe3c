//! Adds a reviewed plan's addresses and sensitivity marks to the events that providers send while it is applied.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::json;

use crate::configuration::{Configuration, ValueMode};
use crate::protocol::{Action, Phase, Stage};
use crate::redaction::KnownSecrets;
use crate::saved_plan::{InstanceChange, ProviderSettings, SavedPlan, restore_inputs};
use crate::supervisor::json_output::ReportedAddress;
use crate::supervisor::stages::Peer;
use crate::supervisor::wire::HookRequest;
use crate::{Hook, HookTiming};

type ChangeList = Vec<Arc<InstanceChange>>;

/// The plans that are being applied, by host.
#[derive(Default)]
pub(super) struct ActivePlans(Mutex<HashMap<Arc<str>, ChangeIndex>>);

#[derive(Default)]
struct ChangeIndex {
    /// The plan's changes, keyed by type name and by whether the type is a data source.
    by_type: HashMap<(Arc<str>, bool), ChangeList>,
    /// The changes that matched each pre hook, saved for its post hook. Keyed by connection and request number.
    pending: HashMap<(u64, u64), ChangeList>,
}

/// The address and provider settings of an event, if all planned changes that match the event agree on them.
#[derive(Default)]
pub(in crate::supervisor) struct PlanMatch {
    pub(in crate::supervisor) address: Option<ReportedAddress>,
    pub(in crate::supervisor) settings: Option<Arc<ProviderSettings>>,
    /// The changes that the event may belong to, if it precedes a change and has no address.
    pub(in crate::supervisor) candidates: ChangeList,
}

impl ActivePlans {
    pub(super) fn begin(&self, host: &Arc<str>, plan: &SavedPlan) {
        let mut index = ChangeIndex::default();
        for change in plan.changes.iter().filter(|change| !change.is_removal) {
            let is_data_source = change.action.is_none();
            let key = (Arc::clone(&change.resource.type_name), is_data_source);
            index.by_type.entry(key).or_default().push(Arc::clone(change));
        }

        self.0.lock().insert(Arc::clone(host), index);
    }

    pub(super) fn end(&self, host: &str) {
        self.0.lock().remove(host);
    }

    pub(super) fn apply_to_request(
        &self,
        peer: &Peer,
        request: &mut HookRequest,
        secrets: &KnownSecrets,
        configuration: &Configuration,
    ) -> Option<PlanMatch> {
        let mut hosts = self.0.lock();
        let ChangeIndex { by_type, pending } = hosts.get_mut(&peer.host)?;
        set_apply_phase(request);

        // A request has no resource address, so match it to the planned changes of its type by action and values.
        let (is_data_source, applied_action) = match request.hook {
            Hook::PrePlan | Hook::PostPlan => (false, None),
            Hook::PreApply | Hook::PostApply => (false, request.action),
            Hook::PreReadDataSource | Hook::PostReadDataSource => (true, None),
            _ => return None,
        };
        let type_name = request.type_name.clone()?;
        let changes = by_type.get(&(type_name, is_data_source))?;

        // A post hook reuses the matches of its pre hook.
        let request_key = (peer.connection, request.number);
        let matches = pending.remove(&request_key).unwrap_or_else(|| {
            changes
                .iter()
                .filter(|change| request.messages.iter().all(|params| change.matches(applied_action, params)))
                .cloned()
                .collect()
        });

        for params in &mut request.messages {
            restore_inputs(params, &matches, secrets);
        }

        // Legacy providers may deviate from their plan. The event could then be about any resource of its type.
        let candidates = if matches.is_empty() { changes } else { &matches };
        redact_request(request, candidates, secrets, configuration);

        // Report the provider settings and the address only if they are unambiguous.
        let settings = shared_settings(candidates);
        let address = match matches.as_slice() {
            [change] => Some(change_address(change)),
            _ => None,
        };

        let precedes_change = matches!(request.hook, Hook::PrePlan | Hook::PostPlan | Hook::PreApply);
        let candidates = candidates.iter().filter(|change| precedes_change && may_cause(change, request.action));
        let candidates = candidates.cloned().collect();

        if request.hook.moment() == HookTiming::Before {
            pending.insert(request_key, matches);
        }
        Some(PlanMatch { address, settings, candidates })
    }
}

/// Returns `true` if the apply of `change` can send an event with `action`.
fn may_cause(change: &InstanceChange, action: Option<Action>) -> bool {
    match (change.action, action) {
        (Some(Action::NoOp), _) => false,
        (Some(Action::Replace), _) | (_, None | Some(Action::NoOp | Action::Replace)) => true,
        (planned, sent) => planned == sent,
    }
}

fn shared_settings(changes: &[Arc<InstanceChange>]) -> Option<Arc<ProviderSettings>> {
    let first = &changes.first()?.provider_settings;
    let is_shared = changes.iter().all(|change| Arc::ptr_eq(first, &change.provider_settings));
    if is_shared { Some(Arc::clone(first)) } else { None }
}

/// Moves a request to the apply phase, and marks a plan event as repeated.
///
/// OpenTofu does not tell providers that it is applying, so they report its repeated plans as new ones.
pub(super) fn set_apply_phase(request: &mut HookRequest) {
    request.repeated |= matches!(request.hook, Hook::PrePlan | Hook::PostPlan);
    request.run.stage = Stage::Apply;
    request.run.phase = Phase::Apply;

    for params in &mut request.messages {
        params["run"]["stage"] = json!(Stage::Apply);
        params["run"]["phase"] = json!(Phase::Apply);
    }
}

/// Applies the marks of `changes` to every message, except for those of integrations with `values = "full"`.
fn redact_request(
    request: &mut HookRequest,
    changes: &[Arc<InstanceChange>],
    secrets: &KnownSecrets,
    configuration: &Configuration,
) {
    let sees_secrets = |name: &Arc<str>| {
        configuration
            .integrations
            .iter()
            .any(|integration| integration.name == *name && integration.values == ValueMode::Full)
    };
    let exempt_indices: Vec<usize> =
        request.views.iter().filter(|(name, _)| sees_secrets(name)).map(|(_, index)| *index).collect();

    for change in changes.iter().filter(|change| change.has_sensitive_values()) {
        // An integration that sees a secret may repeat it in its response.
        change.register_secrets(secrets);
        // Replace the label, which the provider may have derived from a sensitive value.
        request.label = change.resource.type_name.to_string();

        for (index, params) in request.messages.iter_mut().enumerate() {
            if !exempt_indices.contains(&index) {
                change.redact(params, secrets);
            }
        }
    }
}

fn change_address(change: &InstanceChange) -> ReportedAddress {
    let resource = &change.resource;
    ReportedAddress {
        address: change.address(),
        name: resource.name.clone().unwrap_or_default(),
        module: resource.module_path.clone(),
    }
}
