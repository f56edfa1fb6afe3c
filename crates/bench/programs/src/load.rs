//! Measures a server under concurrent calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use denobridge_bench_procfs::Process;

/// The cost of one kind of call, in microseconds.
pub struct Measurement {
    /// The server's CPU time per call.
    pub cpu_us: f64,
    /// The elapsed time per call, which is the inverse of the throughput.
    pub elapsed_us: f64,
    /// The 99th percentile of the latency.
    pub p99_us: f64,
}

/// Makes `calls` calls to `server`, `parallel` at a time. Each call receives a clone of `client` and its own number.
///
/// # Errors
/// A call failed, or the server exited.
pub async fn run<C: Clone + Send + 'static, F>(
    server: Process,
    client: &C,
    calls: usize,
    parallel: usize,
    call: fn(C, usize) -> F,
) -> Result<Measurement>
where
    F: Future<Output = Result<()>> + Send + 'static,
{
    let next = Arc::new(AtomicUsize::new(0));
    let cpu_before = server.cpu_time()?;
    let started = Instant::now();

    let workers: Vec<_> = (0..parallel)
        .map(|_| {
            let client = client.clone();
            let next = Arc::clone(&next);

            tokio::spawn(async move {
                let mut latencies = Vec::new();
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    if number >= calls {
                        return anyhow::Ok(latencies);
                    }

                    let started = Instant::now();
                    call(client.clone(), number).await?;
                    latencies.push(started.elapsed());
                }
            })
        })
        .collect();

    let mut latencies = Vec::with_capacity(calls);
    for worker in workers {
        latencies.extend(worker.await.context("a worker panicked")??);
    }
    let elapsed = started.elapsed();
    let cpu = server.cpu_time()?.saturating_sub(cpu_before);

    latencies.sort_unstable();
    let p99 = latencies.get(calls * 99 / 100).context("no calls were made")?;
    let per_call = |total: Duration| total.as_secs_f64() * 1e6 / calls as f64;
    Ok(Measurement { cpu_us: per_call(cpu), elapsed_us: per_call(elapsed), p99_us: p99.as_secs_f64() * 1e6 })
}
