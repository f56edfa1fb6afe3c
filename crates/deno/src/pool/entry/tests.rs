//! When a queued call gets an additional process.

use super::*;
use crate::Limits;
use crate::tests::PoolFixture;
use denobridge_test_macros::needs;
use futures::future::join_all;

#[needs(deno)]
#[tokio::test]
async fn cpu_bound_script_gets_no_extra_process() {
    let fixture = PoolFixture::new(Limits::default());
    let budget = ProcessBudget::new(usize::MAX);
    let shared = PoolContext { budget: Arc::clone(&budget), ..fixture.pool.shared.clone() };
    let entry = Arc::new(ScriptEntry::new(&fixture.write_script(""), shared).unwrap());
    let lease = entry.acquire(None).await.unwrap();
    let (reply, _queued) = oneshot::channel();
    entry.state.lock().waiters.push_back(Waiter { since: Instant::now(), log: None, reply });
    let cores = std::thread::available_parallelism().unwrap().get();
    let _starting = join_all((0..cores).map(|_| budget.reserve(&entry))).await;

    let later = Instant::now() + Duration::from_secs(3600);
    let wanted_if_process_is = |pid| {
        lease.process().activity.set_pid(pid);
        lease.process().activity.set_phase(ProcessPhase::Busy, later);
        entry.processes_to_start(&entry.state.lock(), |_| true, later)
    };
    let (running, not_running) = (std::process::id(), u32::MAX);
    assert_eq!((wanted_if_process_is(running), wanted_if_process_is(not_running)), (0, 1));
}
