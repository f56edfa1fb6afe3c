//! Infers the current stage from a provider's requests, and counts the changes in each stage.

use std::time::{Duration, Instant};

use crate::protocol::{Counts, Operation, Phase, Stage};

/// A stage that has begun.
#[derive(Clone, Debug)]
struct ActiveStage {
    stage: Stage,
    started_at: Instant,
    counts: Counts,
}

/// The stages of one provider process.
#[derive(Debug, Default)]
pub(super) struct StageTracker {
    open: Option<ActiveStage>,
    pass: Option<u32>,
    is_apply: bool,
}

impl StageTracker {
    pub(super) fn stage(&self) -> Stage {
        self.open.as_ref().map_or(Stage::Init, |open| open.stage)
    }

    /// Returns the stage that has begun and not ended.
    pub(super) fn active_stage(&self) -> Option<Stage> {
        self.open.as_ref().map(|open| open.stage)
    }

    pub(super) fn begin(&mut self, stage: Stage, pass: u32) {
        self.is_apply = stage == Stage::Apply;
        self.pass = Some(pass);
        self.open = Some(ActiveStage { stage, started_at: Instant::now(), counts: Counts::default() });
    }

    pub(super) fn end(&mut self) {
        self.open = None;
    }

    /// Returns the counts and elapsed time of the open stage.
    pub(super) fn progress(&self) -> Option<(Counts, Duration)> {
        self.open.as_ref().map(|open| (open.counts, open.started_at.elapsed()))
    }

    pub(super) fn pass(&self) -> u32 {
        self.pass.unwrap_or(1)
    }

    pub(super) fn phase(&self) -> Phase {
        if self.is_apply { Phase::Apply } else { Phase::Plan }
    }

    /// Returns the operation from the command line, falling back to the one that the open stage implies.
    pub(super) fn operation(&self, inferred: Operation) -> Operation {
        match (inferred, self.active_stage()) {
            (Operation::Unknown, Some(Stage::Apply)) => Operation::Apply,
            (Operation::Unknown, Some(Stage::Plan)) => Operation::Plan,
            (inferred, _) => inferred,
        }
    }

    /// Updates the counts of the open stage.
    pub(super) fn update_counts(&mut self, update: impl FnOnce(&mut Counts)) {
        if let Some(open) = &mut self.open {
            update(&mut open.counts);
        }
    }
}
