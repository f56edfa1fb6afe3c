//! Recent stderr output, stored for error messages.

use std::collections::VecDeque;

use tokio::sync::watch;

const MAX_LINES: usize = 64;
const MAX_BYTES: usize = 16 << 10;

/// The last 64 lines, up to 16 KiB in total. The newest line is always stored.
#[derive(Default)]
pub struct OutputTail(watch::Sender<RecentLines>);

#[derive(Default)]
struct RecentLines {
    /// Each line with its sequence number.
    lines: VecDeque<(u64, String)>,
    bytes: usize,
    total: u64,
}

impl OutputTail {
    /// Appends a line and evicts the oldest lines that exceed the limits.
    pub fn push(&self, line: String) {
        self.0.send_modify(|RecentLines { lines, bytes, total }| {
            *bytes += line.len();
            lines.push_back((*total, line));
            *total += 1;

            while lines.len() > MAX_LINES || (*bytes > MAX_BYTES && lines.len() > 1) {
                *bytes -= lines.pop_front().map_or(0, |(_, line)| line.len());
            }
        });
    }

    /// Discards all lines and invalidates all marks.
    pub fn clear(&self) {
        self.0.send_replace(RecentLines::default());
    }

    /// Returns the current position, for [`find_since`](Self::find_since).
    pub fn mark(&self) -> u64 {
        self.0.borrow().total
    }

    /// Returns all stored lines.
    pub fn all(&self) -> Vec<String> {
        self.lines_since(0)
    }

    /// Returns the newest `count` lines.
    pub fn last(&self, count: u64) -> Vec<String> {
        self.lines_since(self.mark().saturating_sub(count))
    }

    /// Returns the stored lines after a [`mark`](Self::mark).
    pub fn lines_since(&self, mark: u64) -> Vec<String> {
        self.0.borrow().lines.iter().filter(|(number, _)| *number >= mark).map(|(_, line)| line.clone()).collect()
    }

    /// Waits for the first line after `mark` that `parse` accepts.
    pub async fn find_since<T>(&self, mark: u64, parse: impl Fn(&str) -> Option<T>) -> T {
        let mut changes = self.0.subscribe();
        loop {
            if let Some(parsed) = self.lines_since(mark).iter().find_map(|line| parse(line)) {
                return parsed;
            }

            // Cannot fail, because `self` is the sender.
            let _ = changes.changed().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_size_and_tracks_new_lines() {
        let tail = OutputTail::default();
        for number in 0..100 {
            tail.push(number.to_string());
        }
        let mark = tail.mark();
        assert_eq!(tail.all().len(), MAX_LINES);
        assert!(tail.lines_since(mark).is_empty());
        tail.push("new".into());
        assert_eq!(tail.lines_since(mark), ["new"]);
        for _ in 0..10 {
            tail.push("y".repeat(5000));
        }
        assert_eq!(tail.all().len(), 3);
        tail.push("z".repeat(50_000));
        assert_eq!(tail.all().len(), 1);
    }
}
