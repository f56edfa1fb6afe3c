//! A deadline that excludes the time for which its operation waits for a lock.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The shortest sleep in [`Deadline::expired`], which would otherwise spin during a pause just before the end.
const MIN_SLEEP: Duration = Duration::from_millis(10);

/// The time by which an operation must end, if there is one. Clones share their pauses.
#[derive(Clone, Default)]
pub struct Deadline(Option<Limit>);

#[derive(Clone)]
struct Limit {
    end: Instant,
    /// The length of the pauses before this limit was set.
    earlier_pauses: Duration,
    pauses: Arc<Mutex<Pauses>>,
}

#[derive(Default)]
struct Pauses {
    finished: Duration,
    /// The start of the current pause, and the number of its guards.
    current: Option<(Instant, usize)>,
}

impl Pauses {
    fn total(&self) -> Duration {
        self.finished + self.current.map_or(Duration::ZERO, |(start, _)| start.elapsed())
    }
}

impl Deadline {
    /// Returns another deadline for the same operation. A pause of either moves both.
    #[must_use]
    pub fn with_end(&self, end: Option<Instant>) -> Self {
        Self(end.map(|end| {
            let pauses = self.0.as_ref().map(|limit| Arc::clone(&limit.pauses)).unwrap_or_default();
            let earlier_pauses = pauses.lock().total();
            Limit { end, earlier_pauses, pauses }
        }))
    }

    /// Returns the end, which includes the pauses so far.
    #[must_use]
    pub fn end(&self) -> Option<Instant> {
        let limit = self.0.as_ref()?;
        limit.end.checked_add(limit.pauses.lock().total().saturating_sub(limit.earlier_pauses))
    }

    /// Returns the time until the end, which is zero once that has passed.
    #[must_use]
    pub fn remaining(&self) -> Option<Duration> {
        self.end().map(|end| end.saturating_duration_since(Instant::now()))
    }

    /// Returns `true` once the end has passed.
    #[must_use]
    pub fn has_expired(&self) -> bool {
        self.remaining() == Some(Duration::ZERO)
    }

    /// Completes once the end has passed, and never without one. `sleep` is the runtime's timer.
    pub async fn expired<F: Future<Output = ()>>(&self, sleep: impl Fn(Duration) -> F) {
        loop {
            match self.remaining() {
                None => std::future::pending().await,
                Some(Duration::ZERO) => return,
                Some(remaining) => sleep(remaining.max(MIN_SLEEP)).await,
            }
        }
    }

    /// Stops the clock until the guard is dropped.
    #[must_use]
    pub fn pause(&self) -> Pause {
        let pauses = self.0.as_ref().map(|limit| Arc::clone(&limit.pauses));
        if let Some(pauses) = &pauses {
            pauses.lock().current.get_or_insert_with(|| (Instant::now(), 0)).1 += 1;
        }
        Pause(pauses)
    }
}

/// The guard of [`Deadline::pause`].
pub struct Pause(Option<Arc<Mutex<Pauses>>>);

impl Drop for Pause {
    fn drop(&mut self) {
        let Some(mut pauses) = self.0.as_ref().map(|pauses| pauses.lock()) else { return };

        match &mut pauses.current {
            Some((_, guards @ 2..)) => *guards -= 1,
            _ => *pauses = Pauses { finished: pauses.total(), current: None },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_moves_every_deadline_of_the_operation() {
        let wait = Duration::from_millis(20);
        let end = Instant::now() + Duration::from_secs(60);
        let outer = Deadline::default().with_end(Some(end));
        let inner = outer.with_end(Some(end));

        let first = inner.pause();
        drop(outer.pause());
        std::thread::sleep(wait);
        drop(first);

        let moved = outer.end().unwrap();
        assert!(moved >= end + wait);
        assert_eq!([inner.end(), outer.end()], [Some(moved); 2]);
        assert_eq!(outer.with_end(Some(end)).end(), Some(end));
    }
}
