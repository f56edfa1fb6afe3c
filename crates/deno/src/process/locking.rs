//! Serves the `lock` requests that a script sends during a call.

use std::io;
use std::time::{Duration, Instant};

use serde_json::Value;
use tokio::sync::mpsc::UnboundedReceiver;

use super::connection::Connection;
use super::{CallOptions, wait_for_timeout};
use crate::lock::CallLock;
use crate::message;

pub(super) struct LockRequest {
    /// The ID of the script's request.
    pub(super) id: Value,
    /// The keys to hold. Without any, the request releases the held ones.
    keys: Vec<String>,
}

impl LockRequest {
    /// Parses the params of `lock`. Many servers ignore the case of a name, so every key does.
    pub(super) fn lock(id: &Value, params: &Value) -> Option<Self> {
        let others = params["otherKeys"].as_array().into_iter().flatten();

        let mut keys = Vec::new();
        for key in [&params["key"]].into_iter().chain(others) {
            let key = format!("key {}", key.as_str()?.to_lowercase());
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
        Some(Self { id: id.clone(), keys })
    }

    pub(super) fn unlock(id: &Value) -> Self {
        Self { id: id.clone(), keys: Vec::new() }
    }
}

/// Serves a call's `lock` requests until the call times out, then returns `limit`. Time spent waiting for a lock does
/// not count toward the timeout, or toward the operation's deadline.
///
/// A granted lock is held until `unlock`, or until the future is dropped. A call takes all of its keys in one request,
/// so calls cannot deadlock.
pub(super) async fn serve_lock_requests(
    shared: &Connection,
    mut requests: UnboundedReceiver<LockRequest>,
    options: &CallOptions,
    limit: Option<Duration>,
) -> Duration {
    let mut time_left = limit;
    let mut held: Option<(Vec<String>, Vec<CallLock>)> = None;

    loop {
        let started = Instant::now();
        let LockRequest { id, keys } = tokio::select! {
            Some(request) = requests.recv() => request,
            _ = wait_for_timeout(time_left) => return limit.unwrap_or_default(),
        };

        // Update the remaining time now, so that the wait for the lock below is not counted.
        time_left = time_left.map(|time| time.saturating_sub(started.elapsed()));

        let response = match &held {
            _ if keys.is_empty() => {
                held = None;
                message::encode_response(&id, None)
            }
            // Requesting the held lock again succeeds at once.
            Some((held_keys, _)) if *held_keys == keys => message::encode_response(&id, None),
            Some(_) => message::encode_error(&id, "a call can hold only one lock"),
            None => match acquire(&keys, options).await {
                Some(Ok(locks)) => {
                    held = Some((keys, locks));
                    message::encode_response(&id, None)
                }
                Some(Err(error)) => message::encode_error(&id, &format!("failed to create the lock file: {error}")),
                None => message::encode_error(&id, "cancelled while waiting for a lock"),
            },
        };
        shared.session.outbox.send(response);
    }
}

/// Waits for the locks. Returns `None` if the call is cancelled first.
async fn acquire(keys: &[String], options: &CallOptions) -> Option<io::Result<Vec<CallLock>>> {
    let _pause = options.deadline.pause();
    options.cancel.run_until_cancelled(CallLock::acquire_all(keys)).await
}
