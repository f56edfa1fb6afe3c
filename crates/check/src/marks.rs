//! Decides which `x-reset` and `x-computed` keywords the probes have proved.
//!
//! `x-computed` hides every difference in an omitted field, so no probe could show that a stored one is obsolete. The
//! probes therefore start without the stored ones, and find those again that are still needed.

use crate::candidates::chosen_by_server;
use crate::origin::Choice;
use crate::problem::quote_all;
use crate::prover::Prover;
use crate::{Cause, Event, Fixes};

impl Prover<'_> {
    /// Drops the fixes that are unproved or already `stored`, and records the stored marks that are obsolete.
    pub(crate) fn settle_marks(&mut self, stored: &Fixes) {
        let is_stored = |changes: &Fixes| stored.with(changes) == *stored;

        // A proposal in the fixes file was accepted by the author.
        for (_, fix) in &mut self.fixed {
            fix.is_safe |= is_stored(&fix.changes);
        }

        let mut proved = Vec::new();
        for (problem, fix) in &self.fixed {
            let is_mark = problem.cause == Cause::ServerFilled && fix.is_safe;
            match problem.path.as_deref().filter(|_| is_mark) {
                Some(path) if self.has_error(path) => {}
                Some(path) if self.target.declares(path, "x-reset") && !self.is_reset_proved(path) => {
                    proved.push((problem.clone(), chosen_by_server(path, &Choice::Unproved)));
                }
                _ => proved.push((problem.clone(), fix.clone())),
            }
        }

        let needed = proved.iter().fold(Fixes::default(), |fixes, (_, fix)| fixes.with(&fix.changes)).computed_paths();
        let mut obsolete = stored.computed_paths();
        obsolete.retain(|path| self.target.field(path).is_some() && self.is_settled(path) && !needed.contains(path));
        if !obsolete.is_empty() {
            let note = format!("--fix removes \"x-computed\" where it is no longer needed: {}", quote_all(&obsolete));
            self.session.environment.report(Event::Note(&note));
        }

        proved.retain(|(_, fix)| !is_stored(&fix.changes));
        self.fixed = proved;
        self.obsolete_marks = obsolete;
    }

    /// A stored reset is never learned again, so it needs all probes. Until then, the field is only `x-computed`.
    fn is_reset_proved(&self, path: &str) -> bool {
        self.is_complete && self.coverage.is_removed(path)
    }

    /// Whether all probes ran, and the prop that holds the field at `path` has no error left.
    fn is_settled(&self, path: &str) -> bool {
        self.is_complete && !self.has_error(path)
    }

    /// Whether the prop that holds the field at `path` has an error that `--fix` does not resolve. A failed update of
    /// several props does not show which of them is at fault.
    fn has_error(&self, path: &str) -> bool {
        let prop = path.split_once('.').map_or(path, |(prop, _)| prop);
        let proposed = self.fixed.iter().filter(|(_, fix)| !fix.is_safe).map(|(problem, _)| problem);

        self.unfixed.iter().chain(proposed).any(|problem| !problem.is_warning && problem.involves_only(prop))
    }
}
