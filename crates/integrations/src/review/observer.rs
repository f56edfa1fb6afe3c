//! Collects the review of a `denobridge run`, without affecting the run.

use std::collections::HashSet;
use std::path::Path;
use std::sync::OnceLock;

use denobridge_core::Diagnostic;
use parking_lot::Mutex;

use super::{Finding, Findings, Level, Review, ReviewedPlan, summarize};
use crate::saved_plan::SavedPlan;
use crate::supervisor::PlanOrigin;
use crate::unit::portable_path;

/// The plans, responses and diagnostics of a run.
#[derive(Default)]
pub(crate) struct Observer {
    configuration: OnceLock<String>,
    findings: Findings,
    plans: Mutex<Vec<ReviewedPlan>>,
    /// The summary and detail of each diagnostic that a finding already describes.
    described: Mutex<HashSet<(String, String)>>,
}

impl Observer {
    pub(crate) fn set_configuration(&self, file: &Path) {
        let _ = self.configuration.set(portable_path(file));
    }

    pub(crate) fn add_plan(&self, plan: &SavedPlan, origin: &PlanOrigin) {
        self.plans.lock().push(summarize(plan, origin));
    }

    /// Adds a finding, which replaces the `diagnostics` that report it to the user.
    pub(crate) fn add_finding<'a>(&self, finding: Finding, diagnostics: impl IntoIterator<Item = &'a Diagnostic>) {
        self.findings.add(finding);
        self.described.lock().extend(diagnostics.into_iter().map(text_of));
    }

    /// Adds a diagnostic, unless a finding already describes it.
    pub(crate) fn add_diagnostic(&self, diagnostic: &Diagnostic) {
        if self.described.lock().insert(text_of(diagnostic)) {
            self.findings.add(diagnostic.into());
        }
    }

    pub(crate) fn add_error(&self, message: &str) {
        self.findings.add(Finding::new(Level::Error, None, message));
    }

    /// Returns `true` if a finding already keeps the run from being allowed.
    pub(crate) fn has_failed(&self) -> bool {
        self.findings.has_level(Level::Error)
    }

    /// Returns the review. A run that checked no plan is never allowed.
    pub(crate) fn finish(&self) -> Review {
        let plans = std::mem::take(&mut *self.plans.lock());
        if plans.is_empty() && !self.has_failed() {
            self.add_error("the command made no plan for the integrations to check");
        }

        Review { configuration: self.configuration.get().cloned(), ..Review::new(plans, self.findings.take()) }
    }
}

fn text_of(diagnostic: &Diagnostic) -> (String, String) {
    (diagnostic.summary.clone(), diagnostic.detail.clone())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::review::Verdict;

    #[test]
    fn run_without_plan_is_undecided() {
        assert_eq!(Observer::default().finish().verdict, Verdict::Undecided);
    }

    #[test]
    fn denial_is_listed_once() {
        let observer = Observer::default();
        let diagnostic = Diagnostic::error("[tags] box.a: no owner", "");

        observer.add_finding(Finding::new(Level::Denied, None, "no owner"), [&diagnostic]);
        observer.add_diagnostic(&diagnostic);
        observer.add_diagnostic(&Diagnostic::warning("unknown filter", ""));

        let levels: Vec<_> = observer.finish().findings.iter().map(|finding| finding.level).collect();
        assert_eq!(levels, [Level::Denied, Level::Warning]);
    }
}
