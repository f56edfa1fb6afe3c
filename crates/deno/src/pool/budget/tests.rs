//! The process limit with real scripts.

use super::{CPU_COUNT, DEFAULT_LIMIT, ProcessBudget, parse_limit};
use crate::pool::tests::{barrier_script, call, count_distinct_pids, query_pid};
use crate::tests::{PoolFixture, RecordingLog, wait_until};
use crate::{CallOptions, Limits, LogLevel, Pool, PoolOptions, ScriptErrorKind, ScriptSpec, Transport};
use denobridge_test_macros::needs;
use futures::future::join_all;
use serde_json::json;
use std::sync::Arc;
use std::time::Instant;

fn budget_fixture(budget: &Arc<ProcessBudget>) -> PoolFixture {
    let mut fixture = PoolFixture::new(Limits::default());
    fixture.pool = Pool::with_budget(fixture.pool.shared.options.clone(), Arc::clone(budget));
    fixture
}

/// Specs that differ only in their permissions.
fn spec_variants<const N: usize>(spec: &ScriptSpec) -> [ScriptSpec; N] {
    std::array::from_fn(|index| {
        let mut spec = spec.clone();
        spec.permissions.allow.push(format!("env=VARIABLE_{index}"));
        spec
    })
}

fn count_debug_lines(fixture: &PoolFixture, text: &str) -> usize {
    fixture.log.lines_at(LogLevel::Debug).iter().filter(|line| line.contains(text)).count()
}

#[test]
fn pools_share_one_budget_by_default() {
    let [one, two] = [(); 2].map(|()| Pool::new(PoolOptions::default()));
    assert!(Arc::ptr_eq(&one.shared.budget, &two.shared.budget));
}

#[test]
fn reports_and_ignores_invalid_limit() {
    let log = RecordingLog::default();
    assert_eq!(["", "0", "7", "-1"].map(|setting| parse_limit(setting, &log)), [DEFAULT_LIMIT, 0, 7, DEFAULT_LIMIT]);
    assert_eq!(log.lines_at(LogLevel::Warning).len(), 1);
}

#[needs(deno)]
#[tokio::test]
async fn evicts_least_recently_used_process() {
    let fixture = budget_fixture(&ProcessBudget::new(2));
    let [hot, cold, new] = spec_variants(&fixture.write_script(""));
    let (hot_pid, cold_pid) = (query_pid(&fixture, &hot).await, query_pid(&fixture, &cold).await);
    query_pid(&fixture, &hot).await;
    query_pid(&fixture, &new).await;
    assert_eq!(fixture.pool.process_count(), 2);
    fixture.log.wait_for("exited").await;
    assert_eq!(query_pid(&fixture, &hot).await, hot_pid);
    assert_ne!(query_pid(&fixture, &cold).await, cold_pid);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn counts_all_process_kinds() {
    let budget = ProcessBudget::new(1);
    let (stdio, http) = (budget_fixture(&budget), budget_fixture(&budget));
    let spec = stdio.write_script("");
    let served = http.write_raw_script(include_str!("../../tests/testdata/served.ts"));
    query_pid(&stdio, &spec).await;
    call(&http, &ScriptSpec { transport: Transport::Http, ..served }, "create", json!({ "props": { "key": "a" } }))
        .await;
    assert_eq!((stdio.pool.process_count(), http.pool.process_count()), (0, 1));
    query_pid(&stdio, &ScriptSpec { fresh: true, ..spec }).await;
    assert_eq!(http.pool.process_count(), 0);
    tokio::join!(stdio.pool.shutdown(), http.pool.shutdown());
}

#[needs(deno)]
#[tokio::test]
async fn interdependent_calls_temporarily_exceed_limit() {
    let fixture = budget_fixture(&ProcessBudget::new(2));
    let specs: [_; 3] = spec_variants(&barrier_script(&fixture));
    let calls = specs.iter().chain(&specs).map(|spec| call(&fixture, spec, "meet", json!({ "count": 6 })));
    assert_eq!(count_distinct_pids(&join_all(calls).await), 6);
    wait_until("the limit holds again", || fixture.pool.process_count() == 2).await;
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn pinned_script_is_exempt_from_limit() {
    let fixture = budget_fixture(&ProcessBudget::new(1));
    let [pinned, one, two] = spec_variants(&fixture.write_script(""));
    let pin = fixture.pool.pin(&pinned);
    let first = query_pid(&fixture, &pinned).await;
    query_pid(&fixture, &one).await;
    query_pid(&fixture, &two).await;
    assert_eq!((query_pid(&fixture, &pinned).await, fixture.pool.process_count()), (first, 2));
    drop(pin);
    wait_until("the limit holds again", || fixture.pool.process_count() == 1).await;
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn aborted_starts_release_reservations() {
    let budget = ProcessBudget::new(1);
    let fixture = budget_fixture(&budget);
    let [holder, spec] = spec_variants(&fixture.write_raw_script("throw new Error(\"no\");"));
    let reserved = budget.reserve(&fixture.pool.entry(&holder).unwrap()).await;
    let (params, options) = (json!({}), CallOptions::default());
    let (queued, ()) = tokio::join!(fixture.pool.call(&spec, "pid", &params, &options), async {
        wait_until("the start is queued", || budget.queue.try_lock().is_err()).await;
        options.cancel.cancel();
    });
    assert!(queued.unwrap_err().is_cancelled());
    wait_until("the start is abandoned", || fixture.pool.process_count() == 0).await;
    assert_eq!(count_debug_lines(&fixture, ": starting "), 0);

    drop(reserved);
    let failed = fixture.pool.call(&spec, "pid", &params, &CallOptions::default()).await;
    assert!(matches!(failed.unwrap_err().kind, ScriptErrorKind::EndedAtStart { .. }));
    assert!(budget.lock_processes().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn one_busy_process_per_core_saturates_cpu() {
    let budget = ProcessBudget::new(usize::MAX);
    let fixture = budget_fixture(&budget);
    let entry = fixture.pool.entry(&fixture.spec()).unwrap();
    let mut starting = join_all((0..*CPU_COUNT).map(|_| budget.reserve(&entry))).await;
    assert!(budget.is_cpu_saturated(Instant::now()));
    starting.pop();
    assert!(!budget.is_cpu_saturated(Instant::now()));
}
