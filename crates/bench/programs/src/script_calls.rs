//! Compares calls through the Deno pool with clients that only write and read lines. Prints microseconds per call as JSON.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use clap::Parser;
use denobridge_deno::{CallOptions, Pool, PoolOptions, ScriptSpec};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _};

/// The number of warm-up calls before each measurement.
const WARMUP_CALLS: usize = 300;

#[derive(Clone, Parser)]
struct Workload {
    deno: PathBuf,
    script: PathBuf,
    calls: usize,
}

fn main() -> Result<()> {
    let workload = Workload::parse();
    let (blocking, pipelined) = workload.measure_blocking()?;

    // As in a plugin, a spawned task makes the calls.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let asynchronous = runtime.block_on(runtime.spawn(workload.clone().measure_async()))??;
    let pool = runtime.block_on(runtime.spawn(workload.measure_pool()))??;

    println!("{}", json!({ "pipelined": pipelined, "blocking": blocking, "async": asynchronous, "pool": pool }));
    Ok(())
}

impl Workload {
    /// Measures sequential calls, then calls that are all written without waiting for responses.
    fn measure_blocking(&self) -> Result<(f64, f64)> {
        let mut child = self.deno_command().spawn().context("failed to start Deno")?;
        let mut input = child.stdin.take().context("stdio is not piped")?;
        let output = child.stdout.take().context("stdio is not piped")?;
        let mut lines = BufReader::new(output).lines();

        // Only the second pass is timed.
        let mut started = Instant::now();
        for calls in [WARMUP_CALLS, self.calls] {
            started = Instant::now();
            for index in 0..calls {
                input.write_all(encode_request(index).as_bytes())?;
                verify_response(lines.next().transpose()?)?;
            }
        }
        let sequential = self.microseconds_per_call(started);

        let started = Instant::now();
        let requests: String = (0..self.calls).map(encode_request).collect();
        // A failed write shows up as a missing response. The script exits when the thread closes its stdin.
        std::thread::spawn(move || input.write_all(requests.as_bytes()));
        for _ in 0..self.calls {
            verify_response(lines.next().transpose()?)?;
        }
        let pipelined = self.microseconds_per_call(started);

        ensure!(child.wait()?.success(), "the script failed");
        Ok((sequential, pipelined))
    }

    async fn measure_async(self) -> Result<f64> {
        let mut command = tokio::process::Command::from(self.deno_command());
        let mut child = command.kill_on_drop(true).spawn().context("failed to start Deno")?;
        let mut input = child.stdin.take().context("stdio is not piped")?;
        let output = child.stdout.take().context("stdio is not piped")?;
        let mut lines = tokio::io::BufReader::new(output).lines();

        // Only the second pass is timed.
        let mut started = Instant::now();
        for calls in [WARMUP_CALLS, self.calls] {
            started = Instant::now();
            for index in 0..calls {
                input.write_all(encode_request(index).as_bytes()).await?;
                verify_response(lines.next_line().await?)?;
            }
        }

        Ok(self.microseconds_per_call(started))
    }

    async fn measure_pool(self) -> Result<f64> {
        let pool = Pool::new(PoolOptions::default());
        let mut spec = ScriptSpec::new(self.deno.as_path(), self.script.to_string_lossy());
        spec.working_directory = self.script.parent().map(Path::to_owned);
        spec.permissions.allow = vec!["write".to_owned()];

        // Only the second pass is timed.
        let mut started = Instant::now();
        for calls in [WARMUP_CALLS, self.calls] {
            started = Instant::now();
            for index in 0..calls {
                pool.call(&spec, "read", &read_params(index), &CallOptions::default()).await?;
            }
        }
        let time_per_call = self.microseconds_per_call(started);

        pool.shutdown().await;
        Ok(time_per_call)
    }

    fn deno_command(&self) -> Command {
        let mut command = Command::new(&self.deno);
        command
            .args(["run", "-q", "--allow-write"])
            .arg(&self.script)
            .env("DENO_NO_UPDATE_CHECK", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        command
    }

    fn microseconds_per_call(&self, started: Instant) -> f64 {
        started.elapsed().as_secs_f64() * 1e6 / self.calls as f64
    }
}

fn read_params(index: usize) -> Value {
    json!({ "id": format!("item-{index}"), "props": { "name": format!("item-{index}") }, "state": { "created": true } })
}

fn encode_request(index: usize) -> String {
    json!({ "jsonrpc": "2.0", "id": index, "method": "read", "params": read_params(index) }).to_string() + "\n"
}

fn verify_response(line: Option<String>) -> Result<()> {
    let line = line.context("the script exited without a response")?;
    let response: Value = serde_json::from_str(&line)?;

    ensure!(response["result"].is_object(), "the call failed: {response}");
    Ok(())
}
