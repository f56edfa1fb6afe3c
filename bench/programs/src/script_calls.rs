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

/// The number of calls before each measurement.
const WARM_UP: usize = 300;

#[derive(Clone, Parser)]
struct Workload {
    deno: PathBuf,
    script: PathBuf,
    calls: usize,
}

fn main() -> Result<()> {
    let workload = Workload::parse();
    let (blocking, pipelined) = workload.blocking_clients()?;
    // As in a plugin, a spawned task makes the calls.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let asynchronous = runtime.block_on(runtime.spawn(workload.clone().async_client()))??;
    let pool = runtime.block_on(runtime.spawn(workload.pool()))??;
    println!("{}", json!({ "pipelined": pipelined, "blocking": blocking, "async": asynchronous, "pool": pool }));
    Ok(())
}

impl Workload {
    /// Measures sequential calls, then calls that are all written without waiting for responses.
    fn blocking_clients(&self) -> Result<(f64, f64)> {
        let mut child = self.command().spawn().context("failed to start Deno")?;
        let (mut input, output) = child.stdin.take().zip(child.stdout.take()).context("stdio is not piped")?;
        let mut lines = BufReader::new(output).lines();
        let mut started = Instant::now();
        for calls in [WARM_UP, self.calls] {
            started = Instant::now();
            for index in 0..calls {
                input.write_all(request(index).as_bytes())?;
                verify(lines.next().transpose()?)?;
            }
        }
        let sequential = self.microseconds_per_call(started);

        let started = Instant::now();
        let requests: String = (0..self.calls).map(request).collect();
        // A failed write shows up as a missing response. The script exits when the thread closes its stdin.
        std::thread::spawn(move || input.write_all(requests.as_bytes()));
        (0..self.calls).try_for_each(|_| verify(lines.next().transpose()?))?;
        let pipelined = self.microseconds_per_call(started);
        ensure!(child.wait()?.success(), "the script failed");
        Ok((sequential, pipelined))
    }

    async fn async_client(self) -> Result<f64> {
        let mut command = tokio::process::Command::from(self.command());
        let mut child = command.kill_on_drop(true).spawn().context("failed to start Deno")?;
        let (mut input, output) = child.stdin.take().zip(child.stdout.take()).context("stdio is not piped")?;
        let mut lines = tokio::io::BufReader::new(output).lines();
        let mut started = Instant::now();
        for calls in [WARM_UP, self.calls] {
            started = Instant::now();
            for index in 0..calls {
                input.write_all(request(index).as_bytes()).await?;
                verify(lines.next_line().await?)?;
            }
        }
        Ok(self.microseconds_per_call(started))
    }

    async fn pool(self) -> Result<f64> {
        let pool = Pool::new(PoolOptions::default());
        let mut spec = ScriptSpec::new(self.deno.as_path(), self.script.to_string_lossy());
        spec.working_directory = self.script.parent().map(Path::to_owned);
        spec.permissions.allow = vec!["write".to_owned()];
        let mut started = Instant::now();
        for calls in [WARM_UP, self.calls] {
            started = Instant::now();
            for index in 0..calls {
                pool.call(&spec, "read", &params(index), &CallOptions::default()).await?;
            }
        }
        let measured = self.microseconds_per_call(started);
        pool.shutdown().await;
        Ok(measured)
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.deno);
        command.args(["run", "-q", "--allow-write"]).arg(&self.script).stdin(Stdio::piped()).stdout(Stdio::piped());
        command.env("DENO_NO_UPDATE_CHECK", "1");
        command
    }

    fn microseconds_per_call(&self, started: Instant) -> f64 {
        started.elapsed().as_secs_f64() * 1e6 / self.calls as f64
    }
}

fn params(index: usize) -> Value {
    json!({ "id": format!("item-{index}"), "props": { "name": format!("item-{index}") }, "state": { "created": true } })
}

fn request(index: usize) -> String {
    json!({ "jsonrpc": "2.0", "id": index, "method": "read", "params": params(index) }).to_string() + "\n"
}

fn verify(line: Option<String>) -> Result<()> {
    let response: Value = serde_json::from_str(&line.context("the script exited without a response")?)?;
    ensure!(response["result"].is_object(), "the call failed: {response}");
    Ok(())
}
