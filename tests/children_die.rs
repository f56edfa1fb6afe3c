//! No process started by a script or an integration survives denobridge, however it is killed.
//!
//! This executable has three roles: the test, the owner of a pool or integration (which the test kills), and the owner's
//! watcher (see `children::watch`). Survivors are found by an environment variable that all of the owner's descendants
//! inherit.
// Clippy does not recognize these helpers as test code.
#![allow(clippy::unwrap_used, clippy::panic)]

#[cfg(not(target_os = "linux"))]
fn main() {
    // The test needs /proc.
}

#[cfg(target_os = "linux")]
#[path = "end_to_end/trial.rs"]
mod trial;

#[cfg(target_os = "linux")]
fn main() {
    use libtest_mimic::{Arguments, Completion};

    denobridge_process::children::run_if_asked();

    let words: Vec<String> = std::env::args().skip(1).collect();
    if let [role, stage, script] = words.as_slice()
        && role == "owner"
    {
        return linux::run_owner(stage, script.as_ref());
    }

    let arguments = Arguments::from_args();
    let test = trial::with_needs("children_die".to_owned(), &"deno".parse().unwrap(), &arguments, || {
        linux::run_tests();
        Ok(Completion::Completed)
    });

    libtest_mimic::run(&arguments, vec![test]).exit()
}

#[cfg(target_os = "linux")]
mod linux {
    use denobridge_core::Call;
    use denobridge_deno::{CallOptions, Permissions, Pool, PoolOptions, ScriptSpec};
    use denobridge_integrations::Hook;
    use denobridge_integrations::configuration::Configuration;
    use denobridge_integrations::process::{Client, Limits};
    use denobridge_process::children::Watcher;
    use denobridge_serve::integrations::ProcessLauncher;
    use denobridge_test_support::deno;
    use rustix::process::{Pid, Signal, kill_process, kill_process_group};
    use serde_json::json;
    use std::io::{BufRead, BufReader, Write};
    use std::os::unix::process::CommandExt;
    use std::path::Path;
    use std::process::{Child, Command, Stdio};
    use std::sync::Arc;
    use std::time::{Duration, Instant};

    const MARKER_ENV_VAR: &str = "DENOBRIDGE_CHILDREN_DIE";

    /// Starts a process tree, with one process in its own session. Then handles calls, unless configured to hang at startup.
    const SCRIPT: &str = r#"
const start = () => new Deno.Command("sh", { args: ["-c", "sleep 600 & setsid sleep 600 & wait"] }).spawn();
if (Deno.env.get("STAGE") === "starting") {
  start();
  await new Promise((resolve) => setTimeout(resolve, 600_000));
}
let rest = "";
for await (const text of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
  const lines = (rest + text).split("\n");
  rest = lines.pop()!;
  for (const line of lines) {
    const { id, method } = JSON.parse(line);
    if (method === "hang") continue;
    if (method === "start") start();
    console.log(JSON.stringify({ jsonrpc: "2.0", id, result: { ok: true } }));
    if (method === "shutdown") Deno.exit(0);
  }
}
"#;

    /// An integration that starts the same processes and ignores signals and end of input.
    const INTEGRATION_CONFIG: &str = r#"
[[integration]]
name = "stubborn"
fail_mode = "soft"
command = ["sh", "-c", """
trap '' TERM INT HUP
read -r hello
echo '{"id": 1, "result": {"name": "stubborn", "version": "1", "subscribed_hooks": ["pre-plan"]}}'
sleep 600 & setsid sleep 600 &
wait
"""]
"#;

    /// The owner role. Prints "ready" at its stage, then waits to be killed. The "shutdown" stage exits normally.
    #[tokio::main]
    pub(super) async fn run_owner(stage: &str, script: &Path) {
        match stage {
            "integration" => run_integration_owner().await,
            "spawning" => run_stopped_owner().await,
            _ => run_script_owner(stage, script).await,
        }
    }

    /// Spawns a process that stops its owner, so the process runs before `spawn` returns, as it can on a busy machine.
    // SAFETY: A `pre_exec` closure may only make async-signal-safe calls, which `kill` is.
    #[allow(unsafe_code)]
    async fn run_stopped_owner() {
        let owner = rustix::process::getpid();
        let mut command = Command::new("sh");
        command.args(["-c", "sleep 600 & setsid sleep 600 & wait"]);
        unsafe { command.pre_exec(move || Ok(kill_process(owner, Signal::STOP)?)) };

        denobridge_process::children::spawn(command, Watcher::shared()).await.unwrap();
        panic!("the owner was not stopped");
    }

    /// Starts the integration as a provider does.
    async fn run_integration_owner() {
        let configuration = Configuration::parse(Path::new("integrations.toml"), INTEGRATION_CONFIG).unwrap();
        let hello = json!({
            "core_version": "0", "protocol_version": 1, "available_hooks": ["pre_plan_resource"], "settings": {},
            "host": {"name": "terraform", "version": null, "kind": "terraform"},
            "run": {
                "id": "r", "seq": 0, "host": "terraform", "operation": "unknown", "stage": "init", "pass": 1, "phase": "plan",
                "workspace": null, "project": null, "provider": {"address": "a/b/c", "alias_hint": null},
            },
        });
        let launcher = Arc::new(ProcessLauncher::new(Watcher::shared()));
        let hello = serde_json::from_value(hello).unwrap();
        let log = Arc::clone(Call::new().log_sink());
        let client = Client::new(Arc::clone(&configuration.integrations[0]), launcher, hello, Limits::default(), log);
        assert!(client.wants(Hook::PrePlan, None, None).await.unwrap());
        println!("ready");
        tokio::time::sleep(Duration::from_secs(600)).await;
    }

    async fn run_script_owner(stage: &str, script: &Path) {
        let pool = Pool::new(PoolOptions::default());
        let mut spec = ScriptSpec::new(deno(), script.to_str().unwrap());
        spec.permissions = Permissions { all: true, ..Permissions::default() };
        spec.environment = vec![("STAGE".into(), stage.into())];
        let options = CallOptions::default();
        pool.call(&spec, "start", &json!({}), &options).await.unwrap();
        match stage {
            "shutdown" => pool.shutdown().await,
            "watched again" => {
                println!("ready");
                std::io::stdin().read_line(&mut String::new()).unwrap();
                let another = ScriptSpec { configuration_digest: "another".into(), ..spec };
                pool.call(&another, "start", &json!({}), &options).await.unwrap();
                println!("ready");
                tokio::time::sleep(Duration::from_secs(600)).await;
            }
            "calling" => {
                let params = json!({});
                let call = pool.call(&spec, "hang", &params, &options);
                let late = async {
                    tokio::time::sleep(Duration::from_millis(50)).await;
                    println!("ready");
                };
                let (result, ()) = tokio::join!(call, late);
                panic!("the call came back: {result:?}");
            }
            _ => {
                println!("ready");
                tokio::time::sleep(Duration::from_secs(600)).await;
            }
        }
    }

    struct OwnerProcess {
        process: Child,
        mark: String,
    }

    impl OwnerProcess {
        fn start(stage: &str, script: &Path) -> Self {
            let mark = format!("{}-{:?}", std::process::id(), Instant::now());
            let process = Command::new(std::env::current_exe().unwrap())
                .args(["owner", stage, script.to_str().unwrap()])
                .env(MARKER_ENV_VAR, &mark)
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .process_group(0)
                .spawn()
                .unwrap();
            Self { process, mark }
        }

        fn wait_ready(&mut self) {
            let mut line = String::new();
            BufReader::new(self.process.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
            assert_eq!(line, "ready\n");
        }

        fn pid(&self) -> Pid {
            Pid::from_raw(self.process.id() as i32).unwrap()
        }

        /// The owner's descendants and their command lines.
        fn descendants(&self) -> Vec<(u32, String)> {
            let wanted = format!("{MARKER_ENV_VAR}={}", self.mark).into_bytes();
            all_pids()
                .filter(|id| *id != self.process.id())
                .filter(|id| {
                    let environment = std::fs::read(format!("/proc/{id}/environ")).unwrap_or_default();
                    environment.split(|byte| *byte == 0).any(|entry| entry == wanted)
                })
                .map(|id| (id, command_line(id)))
                .collect()
        }

        /// The watcher, which has no environment: the owner's child with the watcher's argument.
        fn watcher_pids(&self) -> Vec<u32> {
            let parent = format!("PPid:\t{}\n", self.process.id());
            all_pids()
                .filter(|id| command_line(*id).contains("__watch"))
                .filter(|id| std::fs::read_to_string(format!("/proc/{id}/status")).is_ok_and(|s| s.contains(&parent)))
                .collect()
        }

        fn wait_for_sleep_processes(&self) {
            let started = Instant::now();
            while self.descendants().iter().filter(|(_, command)| command.starts_with("sleep")).count() < 2 {
                assert!(started.elapsed() < Duration::from_secs(30), "the script did not start its processes");
                std::thread::sleep(Duration::from_millis(10));
            }
        }

        /// Waits for all descendants to exit and returns the time taken. Survivors would run for ten minutes.
        fn assert_no_survivors(&mut self, watchers: &[u32], case: &str) -> Duration {
            let started = Instant::now();
            self.process.wait().unwrap();
            loop {
                let left = self.descendants();
                let watching = watchers.iter().any(|id| command_line(*id).contains("__watch"));
                if left.is_empty() && !watching {
                    return started.elapsed();
                }
                assert!(
                    started.elapsed() < Duration::from_secs(30),
                    "{case}: left behind: {left:?}, watcher: {watching}"
                );
                std::thread::sleep(Duration::from_millis(5));
            }
        }
    }

    fn all_pids() -> impl Iterator<Item = u32> {
        let entries = std::fs::read_dir("/proc").unwrap();
        entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
    }

    /// Waits until a new watcher has installed its SIGTERM handler.
    fn wait_for_sigterm_handler(watcher: u32) {
        let handles_it = || {
            let status = std::fs::read_to_string(format!("/proc/{watcher}/status")).unwrap();
            let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
            u64::from_str_radix(caught.trim(), 16).unwrap() & (1 << (Signal::TERM.as_raw() - 1)) != 0
        };
        let started = Instant::now();
        while !handles_it() {
            assert!(started.elapsed() < Duration::from_secs(30), "the watcher does not get ready");
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    /// Waits until a killed process has closed its files. Its parent must not reap it meanwhile.
    fn wait_for_zombie(id: u32) {
        let started = Instant::now();

        while !std::fs::read_to_string(format!("/proc/{id}/status")).unwrap().contains("State:\tZ") {
            assert!(started.elapsed() < Duration::from_secs(30), "process {id} did not exit");
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    fn command_line(id: u32) -> String {
        let line = std::fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&line).replace('\0', " ")
    }

    pub(super) fn run_tests() {
        let dir = tempfile::tempdir().unwrap();
        let script = dir.path().join("script.ts");
        std::fs::write(&script, SCRIPT).unwrap();

        let kill_owner: fn(Pid) = |id| kill_process(id, Signal::KILL).unwrap();
        let kill_group: fn(Pid) = |id| kill_process_group(id, Signal::KILL).unwrap();
        let terminate: fn(Pid) = |id| kill_process_group(id, Signal::TERM).unwrap();
        for (how, kill) in [("killed", kill_owner), ("killed as a group", kill_group), ("terminated", terminate)] {
            for stage in ["starting", "idle", "calling", "integration"] {
                let mut owner = OwnerProcess::start(stage, &script);
                if stage != "starting" {
                    owner.wait_ready();
                }
                owner.wait_for_sleep_processes();
                let watchers = owner.watcher_pids();
                assert_eq!(watchers.len(), 1, "one watcher");
                if how == "terminated" {
                    wait_for_sigterm_handler(watchers[0]);
                    // Killing by name also signals the watcher, which has the same name.
                    kill_process(Pid::from_raw(watchers[0] as i32).unwrap(), Signal::TERM).unwrap();
                }
                kill(owner.pid());
                let case = format!("{how} while {stage}");
                let elapsed = owner.assert_no_survivors(&watchers, &case);
                println!("test {case} ... ok, gone after {elapsed:?}");
            }
        }

        let mut owner = OwnerProcess::start("spawning", &script);
        owner.wait_for_sleep_processes();
        let watchers = owner.watcher_pids();
        kill_owner(owner.pid());
        owner.assert_no_survivors(&watchers, "killed while spawning");
        println!("test killed while spawning ... ok");

        // Kill at many points during startup, including right after the fork.
        let mut longest = Duration::ZERO;
        for step in 0..40 {
            let mut owner = OwnerProcess::start("starting", &script);
            std::thread::sleep(Duration::from_millis(step * 5));
            let watchers = owner.watcher_pids();
            kill_owner(owner.pid());
            longest = longest.max(owner.assert_no_survivors(&watchers, &format!("killed after {} ms", step * 5)));
        }
        println!("test killed at 40 moments of a start ... ok, gone after {longest:?} at most");

        let mut owner = OwnerProcess::start("watched again", &script);
        owner.wait_ready();
        let lost = owner.watcher_pids();
        kill_process(Pid::from_raw(lost[0] as i32).unwrap(), Signal::KILL).unwrap();
        wait_for_zombie(lost[0]);
        writeln!(owner.process.stdin.as_mut().unwrap()).unwrap();
        owner.wait_ready();
        let watchers = owner.watcher_pids();
        assert!(watchers.len() == 1 && watchers != lost, "a new watcher: {watchers:?} after {lost:?}");
        kill_owner(owner.pid());
        owner.assert_no_survivors(&watchers, "killed after its watcher");
        println!("test killed after its watcher ... ok");

        let mut owner = OwnerProcess::start("shutdown", &script);
        assert!(owner.process.wait().unwrap().success());
        owner.assert_no_survivors(&[], "shut down in order");
        println!("test shut down in order ... ok");
    }
}
