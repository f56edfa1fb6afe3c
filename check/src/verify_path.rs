//! Finds a path by which a REST resource can tell a missing object from a wrong base URL.

use crate::candidates::verify_path;
use crate::problem::Problem;
use crate::prover::Prover;
use crate::run::Probe;
use crate::{Cause, Target};

/// The maximum number of paths to try.
const MAX_CANDIDATES: usize = 5;

/// A path that no API has.
const UNUSED_PATH: &str = "/denobridge-check-no-such-path";

impl Prover<'_> {
    /// Proposes a `verifyPath` for a resource that has none, or warns if no path works.
    ///
    /// A nested resource may have no candidate of its own, so those of the `package`'s other resources count too.
    pub(crate) async fn find_verify_path(&mut self, package: &[Target]) {
        // A resource without `delete` orphans nothing, and a failed check may have no deleted object to test with.
        let lacks_path =
            self.target.rest().is_some_and(|rest| rest.verify_path.is_none() && rest.verify_candidates.is_some());
        let has_failed = self.session.last_deleted.is_none() && self.unfixed.iter().any(|problem| !problem.is_warning);
        if !lacks_path || !self.target.lifecycle.deletes || has_failed {
            return;
        }

        let path = self.first_working_path(package).await;
        if self.session.must_stop() {
            return;
        }

        let problem =
            Problem::warning(Cause::NoVerifyPath, "with a wrong base URL, every object would count as deleted");
        match path {
            Some(path) => self.fixed.push((problem, verify_path(&path))),
            None => self.unfixed.push(problem),
        }
    }

    async fn first_working_path(&mut self, package: &[Target]) -> Option<String> {
        let candidates = candidates(&self.target, package);

        // A trial only proves that its path succeeded if the same trial fails with a path that does not exist.
        if candidates.is_empty() || self.reports_missing_with(UNUSED_PATH).await {
            return None;
        }

        for path in candidates {
            if self.reports_missing_with(&path).await {
                return Some(path);
            }
        }
        None
    }

    /// Whether a deleted object counts as missing if `path` is the `verifyPath`, which the client requests first.
    async fn reports_missing_with(&mut self, path: &str) -> bool {
        let target = self.target.with_fixes(&verify_path(path).changes);
        let Ok(hosts) = target.start(self.session.environment).await else { return false };

        self.session.run(&target, &hosts, &Probe::Missing).await.steps > 0
    }
}

/// Returns the paths to try, starting with those that `target` itself offers.
fn candidates(target: &Target, package: &[Target]) -> Vec<String> {
    let mut paths = Vec::new();
    let mut unreliable = Vec::new();
    for target in std::iter::once(target).chain(package) {
        let Some(offered) = target.rest().and_then(|rest| rest.verify_candidates.as_ref()) else { continue };

        // The first path is the collection. One that fails while it is empty may only succeed during the check.
        if target.fixes.options.contains_key("emptyListStatus") {
            unreliable.extend(offered.first());
        }
        for path in offered {
            if !paths.contains(&path) {
                paths.push(path);
            }
        }
    }

    paths.into_iter().filter(|path| !unreliable.contains(path)).take(MAX_CANDIDATES).cloned().collect()
}
