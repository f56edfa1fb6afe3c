//! The hooks that run before and after the methods of the `Provider` trait.
//!
//! The caller passes each request to `before_…` and the response to `after_…`. If an integration denies the request,
//! the host receives the denial and the provider is not called. Other diagnostics are appended to the provider's
//! response. Hooks cannot modify a request, a plan or a state.

mod actions;
mod apply;
mod configure;
mod counts;
mod deferred_replacements;
mod plan;
mod previews;
mod reads;
mod refresh;
mod repeated_plans;
mod secrets;
mod stages;
mod subject;
mod unplanned_steps;

use std::collections::HashSet;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use denobridge_core::hinted::Hinted;
use denobridge_core::schema::{SchemaCatalog, SchemaKind};
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, DynamicValue};
use denobridge_hosts::tool::Tool;
use parking_lot::Mutex;

use crate::Hook;
use crate::backend::StateSource;
use crate::ci_commands::escape_diagnostics;
use crate::configuration::sample_types;
use crate::engine::{CallContext, Engine, HookCall, Outcome, Recheck, Recipients, ScopedProvider};
use crate::protocol::{
    Action, DiagnosticMessage, Event, Host, HostKind, InstanceEvent, Operation, Phase, Provider, Run,
};
use crate::redaction::{self, View};
use crate::run_state::{HostProcess, PreviewedSteps, RunLocation, infer_operation};
use crate::state_file::AddressIndex;
use crate::unit::Unit;

pub(crate) use configure::denial_error;
pub(crate) use plan::default_destroy_plan;
use previews::PreviewTracker;
use repeated_plans::RepeatTracker;
use secrets::StoredSecrets;
use stages::StageTracker;
use subject::{ComponentCache, RequestSubject};

/// Describes a provider and its host.
#[derive(Clone, Debug)]
pub struct HooksOptions {
    /// The provider's source address.
    pub provider: Arc<str>,
    /// The alias of this provider configuration, if known.
    pub alias_hint: Option<Arc<str>>,
    /// The kind of host that this process serves.
    pub kind: HostKind,
    /// The host's process.
    pub host: HostProcess,
    /// The host's working directory.
    pub directory: PathBuf,
}

/// The hooks of one provider.
pub struct Hooks {
    engine: Arc<Engine>,
    provider: Provider,
    kind: HostKind,
    location: RunLocation,
    unit: Unit,
    /// The steps that a Pulumi update may perform under `denobridge run`.
    previewed_steps: OnceLock<io::Result<Option<PreviewedSteps>>>,
    /// The URNs of the objects that a read did not find.
    missing_objects: Mutex<HashSet<String>>,
    /// Whether the provider's settings may add tags to its resources.
    has_default_tags: AtomicBool,
    /// The Pulumi stack, taken from the first URN.
    stack: OnceLock<Arc<str>>,
    /// The operation inferred from the host's command line.
    operation: Operation,
    previews: PreviewTracker,
    /// Whether this process has already waited for a verdict.
    has_waited: AtomicBool,
    host: Mutex<Host>,
    schema: OnceLock<SchemaCatalog>,
    sample_types: OnceLock<Vec<Arc<str>>>,
    components: ComponentCache,
    sequence: AtomicU64,
    stages: Mutex<StageTracker>,
    /// Held while a stage starts, so that its start event precedes all others.
    start_lock: tokio::sync::Mutex<()>,
    repeats: RepeatTracker,
    deferred: deferred_replacements::DeferredReplacements,
    steps: unplanned_steps::PlannedSteps,
    /// Imported states that have not been refreshed yet.
    imported: Mutex<Vec<(Arc<str>, DynamicValue)>>,
    addresses: OnceLock<AddressIndex>,
    /// The location of Terraform's state.
    state_source: Option<StateSource>,
    stored_secrets: Mutex<Arc<StoredSecrets>>,
}

/// What to do after the provider has handled a request.
enum PostHook<Context> {
    /// Call the post hook.
    Call(Context),
    /// The pre hook was skipped, so only append these warnings to the response.
    Skip(Diagnostics),
}

/// A request between its pre hook and its post hook.
struct PendingRequest {
    subject: RequestSubject,
    /// Diagnostics to append to the response.
    diagnostics: Diagnostics,
    started_at: Instant,
}

impl PendingRequest {
    fn elapsed_millis(&self) -> u64 {
        u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX)
    }
}

impl Hooks {
    /// Creates the hooks for a provider without starting any integration.
    #[must_use]
    pub fn new(engine: Arc<Engine>, options: HooksOptions) -> Self {
        let HooksOptions { provider, alias_hint, kind, host, directory } = options;
        let name = host.program().unwrap_or_else(|| kind.tool().executable_name().to_owned());

        let variable = |name: &str| std::env::var(name).ok();
        let location = RunLocation::of(kind, &directory, variable);
        let state_source = match (kind, &location.workspace) {
            (HostKind::Terraform, Some(workspace)) => StateSource::from_command(&host, &directory, workspace, variable),
            _ => None,
        };

        Self {
            // Messages need no root module prefix, because the host shows them as part of its own command.
            unit: Unit { is_elsewhere: false, ..Unit::locate(kind, &directory, engine.configuration()) },
            previewed_steps: OnceLock::new(),
            missing_objects: Mutex::default(),
            has_default_tags: AtomicBool::new(true),
            engine,
            provider: Provider { address: provider, alias_hint },
            kind,
            location,
            stack: OnceLock::new(),
            operation: infer_operation(Tool::from_program(name.as_ref()), host.arguments()),
            previews: PreviewTracker::default(),
            has_waited: AtomicBool::new(false),
            host: Mutex::new(Host { name, version: None, kind }),
            schema: OnceLock::new(),
            sample_types: OnceLock::new(),
            components: ComponentCache::default(),
            sequence: AtomicU64::new(0),
            stages: Mutex::default(),
            start_lock: tokio::sync::Mutex::default(),
            repeats: RepeatTracker::default(),
            deferred: Default::default(),
            steps: Default::default(),
            imported: Mutex::default(),
            addresses: OnceLock::new(),
            state_source,
            stored_secrets: Mutex::default(),
        }
    }

    /// Returns the engine that dispatches the hooks.
    #[must_use]
    pub fn engine(&self) -> &Arc<Engine> {
        &self.engine
    }

    /// Handles the host's stop request.
    pub(crate) fn stop(&self) {
        self.engine.stop(self.kind);
    }

    /// Stores the provider's schema. Without it, values cannot be sent and hard integrations fail closed.
    pub(crate) fn store_schema(&self, catalog: &SchemaCatalog) {
        if !catalog.diagnostics().has_errors() {
            let _ = self.schema.set(catalog.clone());
            self.sample_types
                .get_or_init(|| sample_types(SchemaKind::ALL.into_iter().flat_map(|kind| catalog.names(kind))));
        }
    }

    fn scoped_provider(&self) -> ScopedProvider<'_> {
        ScopedProvider { address: &self.provider.address, types: self.sample_types.get().map_or(&[], Vec::as_slice) }
    }

    /// Returns `true` if destroy plans are needed. Terraform requests them only from providers that declare the
    /// capability.
    #[must_use]
    pub fn wants_plans_of_deletions(&self) -> bool {
        self.engine.may_need_hooks(&[Hook::PrePlan, Hook::PostPlan], self.scoped_provider())
    }

    async fn call_hook(
        &self,
        call: &Call,
        hook: Hook,
        subject: &RequestSubject,
        action: Option<Action>,
        event: impl Fn(&View<'_>) -> InstanceEvent,
    ) -> Outcome {
        let run = self.run_snapshot();
        let host = self.host();
        let recheck = subject.is_provisional.then_some(Recheck::Provider);
        let hook_call = HookCall {
            hook,
            run: &run,
            host: &host,
            recipients: Recipients::ForProvider(ScopedProvider {
                address: &self.provider.address,
                types: std::slice::from_ref(&subject.resource.type_name),
            }),
            number: subject.number,
            type_name: Some(&subject.resource.type_name),
            id: subject.resource.id.as_deref(),
            action,
            label: subject.label.clone(),
            context: CallContext { recheck, unset: Some(&subject.unset), ..self.call_context() },
            secrets: Some(subject.known_secrets()),
            repeated: subject.repeated,
            log: Some(call.log_sink()),
        };

        // The engine builds one payload per view, since integrations differ in the values that they may see.
        let params = |view: &View<'_>| {
            let event = Box::new(event(view));
            let mut resource = subject.resource.clone();
            if !view.shows_id() {
                resource.id = None;
                resource.identity = None;
            }
            Event::Instance { run: run.clone(), resource, event }
        };
        let outcome = self.engine.call_hook(&hook_call, params).await;
        Outcome { diagnostics: escape_diagnostics(outcome.diagnostics), ..outcome }
    }

    fn call_context(&self) -> CallContext<'_> {
        CallContext { unit: Some(&self.unit), ..CallContext::default() }
    }

    /// Calls a pre hook and appends its diagnostics to `diagnostics`. Fails if an integration denies the request.
    async fn call_pre_hook(
        &self,
        call: &Call,
        hook: Hook,
        subject: RequestSubject,
        action: Option<Action>,
        mut diagnostics: Diagnostics,
        event: impl Fn(&RequestSubject, &View<'_>) -> InstanceEvent,
    ) -> Result<PendingRequest, Diagnostics> {
        let outcome = self.call_hook(call, hook, &subject, action, |view| event(&subject, view)).await;
        diagnostics.extend(outcome.diagnostics);

        if outcome.denied {
            self.stages.lock().update_counts(|counts| counts.failed += 1);
            return Err(diagnostics);
        }

        Ok(PendingRequest { subject, diagnostics, started_at: Instant::now() })
    }

    /// Reports that a request cannot be sent to integrations. Fails if a hard integration should have checked it.
    fn handle_unsendable(&self, hook: Hook, type_name: &str, reason: &Hinted) -> Result<Diagnostics, Diagnostics> {
        let provider = ScopedProvider { address: &self.provider.address, types: &[type_name.into()] };
        let Outcome { diagnostics, denied } = self.engine.handle_unsendable(hook, provider, type_name, reason);
        let diagnostics = escape_diagnostics(diagnostics);
        if denied { Err(diagnostics) } else { Ok(diagnostics) }
    }

    /// Handles a request whose values cannot be decoded because its type has no schema.
    fn handle_missing_schema(&self, hook: Hook, type_name: &str) -> Result<Diagnostics, Diagnostics> {
        self.handle_unsendable(hook, type_name, &Hinted::new("the provider returned no schema for this type"))
    }

    /// Returns the Pulumi URN, which identifies a resource before it has an ID.
    fn pulumi_urn<'c>(&self, call: &'c Call) -> Option<&'c str> {
        if self.kind == HostKind::Pulumi { call.subject() } else { None }
    }

    /// Returns the provider's diagnostics or call error, redacted.
    fn redacted_diagnostics<T>(
        &self,
        subject: &RequestSubject,
        result: Result<&T, &CallError>,
        diagnostics: impl Fn(&T) -> &Diagnostics,
    ) -> Vec<DiagnosticMessage> {
        let known = subject.known_secrets();
        match result {
            Ok(response) => redaction::diagnostics(diagnostics(response), known),
            Err(error) => redaction::diagnostics(&Diagnostic::error(error.to_string(), "").into(), known),
        }
    }

    /// Returns a snapshot of the run, with the next sequence number.
    fn run_snapshot(&self) -> Run {
        let stages = self.stages.lock();
        Run {
            id: Arc::clone(self.engine.run_dir().id()),
            seq: self.sequence.fetch_add(1, Ordering::Relaxed) + 1,
            host: self.kind,
            operation: stages.operation(self.operation),
            stage: stages.stage(),
            pass: stages.pass(),
            phase: stages.phase(),
            workspace: self.location.workspace.clone().or_else(|| self.stack.get().cloned()),
            project: self.location.project.clone(),
            provider: Some(self.provider.clone()),
        }
    }

    fn host(&self) -> Host {
        self.host.lock().clone()
    }

    fn phase(&self) -> Phase {
        self.stages.lock().phase()
    }
}

fn has_failed<T>(result: Result<&T, &CallError>, diagnostics: impl Fn(&T) -> &Diagnostics) -> bool {
    match result {
        Ok(response) => diagnostics(response).has_errors(),
        Err(_) => true,
    }
}
