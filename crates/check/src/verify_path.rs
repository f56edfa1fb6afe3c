//! Finds a path by which a REST resource can tell a missing object from a wrong base URL.

use serde_json::json;

use crate::candidates::{option, verify_path};
use crate::prover::Prover;
use crate::target::configuration;
use crate::{Fix, Target};

/// The maximum number of paths to try.
const MAX_CANDIDATES: usize = 5;

/// A path that no API has.
const UNUSED_PATH: &str = "/denobridge-check-no-such-path";

/// The option of a trial with which the plan of a create fails unless the `verifyPath` succeeds.
const TEST_OPTION: &str = "testsVerifyPath";

impl Prover<'_> {
    /// Returns the fix that sets a working `verifyPath`, if there is one.
    ///
    /// A nested resource may have no candidate of its own, so those of the `package`'s other resources count too.
    pub(crate) async fn find_verify_path(&self, package: &[Target]) -> Option<Fix> {
        let candidates = candidates(&self.target, package);

        // An object that the check has left could be the only reason that its collection exists. A success also proves
        // nothing if the server accepts any path.
        if candidates.is_empty() || self.session.must_stop() || self.is_reachable(UNUSED_PATH).await {
            return None;
        }

        for path in candidates {
            if self.is_reachable(&path).await {
                return Some(verify_path(&path));
            }
        }
        None
    }

    async fn is_reachable(&self, path: &str) -> bool {
        let test = option(TEST_OPTION, json!(true));
        let target = self.target.with_fixes(&verify_path(path).changes.with(&test.changes));

        let Ok(hosts) = target.start(self.session.environment).await else { return false };
        let Ok(resource) = target.resource(&hosts.main) else { return false };
        let Ok(config) = configuration(&resource, &self.session.examples[0]).await else { return false };
        !resource.plan(&config, None).await.report.failed()
    }
}

/// Returns the paths to try, starting with those that `target` itself offers.
fn candidates(target: &Target, package: &[Target]) -> Vec<String> {
    let mut paths = Vec::new();
    let mut unreliable = Vec::new();
    for target in std::iter::once(target).chain(package) {
        let Some(offered) = target.rest().map(|rest| &rest.verify_candidates) else { continue };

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
