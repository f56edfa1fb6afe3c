//! Drives a managed resource.

use denobridge_core::planning::Action;
use denobridge_core::schema::IdentitySchema;
use denobridge_core::{Diagnostic, cty::Value};

use super::component::{ComponentHost, component_methods};
use super::{Report, ResourceState, Step};

/// Drives one resource instance. The caller stores the state that [`ResourceHost::apply`] returns.
pub struct ResourceHost<'h> {
    pub(super) component: ComponentHost<'h>,
    pub(super) identity: Option<&'h IdentitySchema>,
}

/// The result of [`ResourceHost::converge`].
#[derive(Clone, Debug, PartialEq)]
pub struct ConvergeResult {
    /// The applied action.
    pub action: Action,
    /// The new state.
    pub state: ResourceState,
}

impl ResourceHost<'_> {
    component_methods!();

    /// The schema of the resource's identity, if it has one.
    #[must_use]
    pub fn identity_schema(&self) -> Option<&IdentitySchema> {
        self.identity
    }

    /// Plans and applies a configuration like `terraform apply`, then refreshes and plans again. A non-empty second
    /// plan is an error that shows the difference. Returns `None` if the step fails before an object exists.
    ///
    /// To test partial failures, call [`ResourceHost::plan`] and [`ResourceHost::apply`] separately.
    pub async fn converge(&self, written: &Value, prior: Option<&ResourceState>) -> Step<Option<ConvergeResult>> {
        let mut report = Report::default();
        let config = match self.config(written) {
            Ok(config) => config,
            Err(diagnostics) => {
                report.diagnostics.extend(diagnostics);
                return Step { value: None, report };
            }
        };

        let planned = self.plan(&config, prior).await;
        report.extend(planned.report);
        let plan = match planned.value {
            Some(plan) if !report.failed() => plan,
            _ => return Step { value: None, report },
        };

        let applied = self.apply(&plan, &config).await;
        report.extend(applied.report);
        let Some(mut state) = applied.value else { return Step { value: None, report } };

        // A failed apply can still leave an object. Return its state, but do not expect an empty plan.
        if !report.failed() {
            state = self.verify_converged(&config, state, &mut report).await;
        }
        Step { value: Some(ConvergeResult { action: plan.action, state }), report }
    }

    /// Refreshes the state and checks that the next plan is empty.
    async fn verify_converged(&self, config: &Value, state: ResourceState, report: &mut Report) -> ResourceState {
        let refresh = self.refresh(&state).await;
        report.extend(refresh.report);
        if report.failed() {
            return state;
        }

        let Some(refreshed) = refresh.value else {
            report.diagnostics.push(Diagnostic::error(
                "Resource not found after apply",
                format!("{} was applied, but the next refresh reported that it does not exist.", self.subject()),
            ));
            return state;
        };

        let replanned = self.plan(config, Some(&refreshed)).await;
        report.extend(replanned.report);

        if let Some(plan) = replanned.value
            && plan.action != Action::NoOp
        {
            let before = self.marked(&refreshed.value);
            let after = self.marked(&plan.after);
            let detail = format!(
                "{} was applied, but another plan with the same configuration would {} it again.\nState: \
                 {before:?}\nPlanned: {after:?}",
                self.subject(),
                plan.action
            );
            report.diagnostics.push(Diagnostic::error("Plan is not empty after apply", detail));
        }

        refreshed
    }
}
