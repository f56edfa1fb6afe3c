//! Hooks for ApplyResourceChange.

use denobridge_core::cty::Value;
use denobridge_core::provider::{ApplyResourceChangeRequest, ApplyResourceChangeResponse};
use denobridge_core::schema::SchemaKind;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics};

use super::{About, Hooks, Pending};
use crate::Hook;
use crate::protocol::{Action, InstanceEvent};
use crate::redaction::{self, View};

/// An approved change.
pub(crate) struct Applying(Option<Asked>);

struct Asked {
    pending: Pending,
    prior: Value,
    action: Action,
}

impl Hooks {
    /// Runs before ApplyResourceChange. A denial returns no state, so the host retains the prior state.
    ///
    /// # Errors
    /// A denial, which replaces the provider's response.
    pub(crate) async fn before_apply(
        &self,
        call: &Call,
        request: &ApplyResourceChangeRequest,
    ) -> Result<Applying, Diagnostics> {
        self.require_checked_command()?;
        let said = self.require_apply(call).await?;
        let name = &request.type_name;
        let Some(component) = self.component(SchemaKind::Resource, name) else {
            return self
                .refused(Hook::PreApply, name, "the provider returned no schema for this type")
                .map(|_| Applying(None));
        };
        let values = [&request.prior_state, &request.planned_state, &request.config];
        let (scope, [prior, planned, _]) = match self.read(component, values).await {
            Ok(values) => values,
            Err(reason) => return self.refused(Hook::PreApply, name, &reason).map(|_| Applying(None)),
        };
        let action = match (prior.is_null(), planned.is_null()) {
            (true, _) => Action::Create,
            (false, true) => Action::Delete,
            (false, false) => Action::Update,
        };
        let identity = request.planned_identity.as_ref();
        let about = self.about(call, name, scope, &[&prior, &planned], identity);
        let event = |about: &About, view: &View<'_>| InstanceEvent {
            action: Some(action),
            prior_state: Some(self.state(about, &prior, view)),
            planned_state: Some(self.state(about, &planned, view)),
            ..InstanceEvent::default()
        };
        let pending = self.admit(call, Hook::PreApply, about, Some(action), said, event).await?;
        Ok(Applying(Some(Asked { pending, prior, action })))
    }

    /// Fails if a script bypassed the plan check of `denobridge run`.
    fn require_checked_command(&self) -> Result<(), Diagnostics> {
        if !(self.engine.shares_secrets() && crate::run::is_unchecked()) {
            return Ok(());
        }
        Err(Diagnostic::error(
            "`denobridge run` did not check the plan of this command",
            "hint: start the program by its name, through the PATH that `denobridge run` sets, or pass `--allow-unchecked`",
        )
        .into())
    }

    /// Runs after ApplyResourceChange. Returns additional warnings, never errors.
    pub(crate) async fn after_apply(
        &self,
        call: &Call,
        applying: Applying,
        answer: Result<&ApplyResourceChangeResponse, &CallError>,
    ) -> Diagnostics {
        let Some(Asked { pending, prior, action }) = applying.0 else { return Diagnostics::new() };
        let duration_ms = pending.milliseconds();
        let Pending { mut about, mut said, .. } = pending;
        let new = self.read_response(&mut about, answer.ok().map(|answer| &answer.new_state)).await;
        if let Some(new) = &new {
            // A newly created resource now has an ID.
            if about.resource.id.is_none() {
                about.resource.id = redaction::id(about.block(), new, about.known());
            }
        }
        let failed = super::failed(answer, |answer| &answer.diagnostics);
        self.stages.lock().count(|counts| if failed { counts.failed += 1 } else { counts.add(action) });
        let diagnostics = self.diagnostics_of(&about, answer, |answer| &answer.diagnostics);
        let event = |view: &View<'_>| InstanceEvent {
            action: Some(action),
            prior_state: Some(self.state(&about, &prior, view)),
            new_state: Some(self.resulting(&about, new.as_ref(), view)),
            diagnostics: Some(diagnostics.clone()),
            duration_ms: Some(duration_ms),
            ..InstanceEvent::default()
        };
        said.extend(self.ask(call, Hook::PostApply, &about, Some(action), event).await.diagnostics);
        said
    }
}
