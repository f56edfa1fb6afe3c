//! Settles the checks of a plan that need a value which only the apply has.

use std::collections::{BTreeSet, HashSet};
use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use serde::{Deserialize, Serialize};

use super::{PlanReviewer, interrupted_diagnostics};
use crate::configuration::names_provider;
use crate::engine::PostponedCheck;
use crate::run_state::CommandDir;
use crate::saved_plan::PlanCommand;

const PLAN_HINT: &str = "only the apply can decide this. If you apply through `denobridge run`, pass it \
    `--decide-at-apply` to accept this plan";

const APPLY_HINT: &str = "remove that cause, or apply the resource's dependencies first with `-target`";

/// The providers that an apply wraps.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Wrappers {
    pub(crate) providers: BTreeSet<Arc<str>>,
    /// The CLI configuration that selects the wrappers.
    pub(crate) cli_config: PathBuf,
}

impl PlanReviewer {
    /// Settles the checks of a command that only plans. Returns whether the plan is still accepted.
    pub(super) async fn leave_to_later_apply(&self, checks: &[PostponedCheck]) -> bool {
        if !self.engine.decides_at_apply() {
            return self.report_undecided(checks, |_| Hinted::new("").or_hint(PLAN_HINT)).await;
        }

        // The command succeeds, but its verdict stays undecided.
        if let Some(observer) = self.engine.observer() {
            for check in checks {
                observer.add_finding(check.finding.clone(), []);
            }
        }
        true
    }

    /// Wraps the providers of `checks` that send no events yet. If that fails, reports their checks as undecided.
    pub(super) async fn wrap_for_apply(
        &self,
        mut checks: Vec<PostponedCheck>,
        command: &PlanCommand,
        dir: &CommandDir,
    ) -> Result<Option<Wrappers>, ()> {
        let participants = dir.participants();
        checks.retain(|check| !participants.iter().any(|address| names_provider(address, &check.provider)));
        if checks.is_empty() {
            return Ok(None);
        }

        let providers = checks.iter().map(|check| Arc::clone(&check.provider)).collect();
        let wrapping = async {
            let launcher = self.engine.launcher().ok_or("the integrations run in another process")?;
            command.wrap_providers(&providers, dir, Arc::clone(launcher)).await
        };

        match self.interruption.run_until_cancelled(wrapping).await {
            Some(Ok(cli_config)) => return Ok(Some(Wrappers { providers, cli_config })),
            Some(Err(reason)) => {
                let reason = self.engine.known_secrets().scrub(&reason);
                let explain = |check: &PostponedCheck| {
                    let provider = &check.provider;
                    Hinted::new(format!("denobridge cannot wrap {provider} to check the value later: {reason}"))
                        .or_hint(APPLY_HINT)
                };
                self.report_undecided(&checks, explain).await
            }
            None => self.print_diagnostics(&interrupted_diagnostics(), &mut HashSet::new()).await,
        };
        Err(())
    }

    /// Prints an error for each check. Returns `true` if there is none.
    async fn report_undecided(&self, checks: &[PostponedCheck], explain: impl Fn(&PostponedCheck) -> Hinted) -> bool {
        let mut errors = Diagnostics::new();
        for check in checks {
            let error = Diagnostic::error(check.summary.clone(), explain(check).to_string().trim());
            if let Some(observer) = self.engine.observer() {
                observer.add_finding(check.finding.clone(), [&error]);
            }
            errors.push(error);
        }

        self.print_diagnostics(&errors, &mut HashSet::new()).await
    }
}
