//! Counts and summarizes the changes in a stage.

use crate::protocol::{Action, Counts};

impl Counts {
    /// Counts one planned or applied action.
    pub(crate) fn add(&mut self, action: Action) {
        match action {
            Action::Create => self.create += 1,
            Action::Update => self.update += 1,
            Action::Replace => self.replace += 1,
            Action::Delete => self.delete += 1,
            Action::NoOp => self.no_op += 1,
        }
    }

    /// Returns a one-line summary, such as "2 to create" for a plan or "2 created" for an apply.
    pub(crate) fn summary(&self, is_applied: bool) -> String {
        let changes = [
            (self.create, "to create", "created"),
            (self.update, "to update", "updated"),
            (self.replace, "to replace", "replaced"),
            (self.delete, "to delete", "deleted"),
        ];

        let mut parts = Vec::new();
        for (count, planned, applied) in changes {
            if count > 0 {
                let verb = if is_applied { applied } else { planned };
                parts.push(format!("{count} {verb}"));
            }
        }
        if self.failed > 0 {
            parts.push(format!("{} failed", self.failed));
        }

        if parts.is_empty() { "no changes".to_owned() } else { parts.join(", ") }
    }
}

impl std::ops::AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.create += other.create;
        self.update += other.update;
        self.replace += other.replace;
        self.delete += other.delete;
        self.no_op += other.no_op;
        self.read += other.read;
        self.failed += other.failed;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_lists_nonzero_counts() {
        let mut counts = Counts::default();
        assert_eq!(counts.summary(false), "no changes");
        for action in [Action::Create, Action::Create, Action::Delete, Action::NoOp, Action::Replace] {
            counts.add(action);
        }
        assert_eq!(counts.summary(false), "2 to create, 1 to replace, 1 to delete");
        counts.failed = 1;
        assert_eq!(counts.summary(true), "2 created, 1 replaced, 1 deleted, 1 failed");
    }
}
