//! Finds and kills the processes of a case. Needs Linux's `/proc`.
//!
//! A process group is not enough, because Pulumi and denobridge start their children in new groups. Instead, a process
//! belongs to a case if it or an ancestor has the case's unique `SANDBOX` value in its environment.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::{fs, iter};

/// Kills the processes of the case in `sandbox` and returns their command lines.
pub(super) fn kill_all(sandbox: &Path) -> Vec<String> {
    let marker = format!("SANDBOX={}", sandbox.display());
    let mut stopped = BTreeMap::new();
    // Stop them all first, so that none can start another process or lose its ancestors.
    while let Some(pid) = all_pids().find(|pid| !stopped.contains_key(pid) && belongs_to_case(*pid, &marker)) {
        send_signal("STOP", pid);
        stopped.insert(pid, read_proc_file(pid, "cmdline").replace('\0', " "));
    }
    for pid in stopped.keys() {
        send_signal("KILL", *pid);
    }
    stopped.into_values().collect()
}

fn all_pids() -> impl Iterator<Item = u32> {
    fs::read_dir("/proc").into_iter().flatten().filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
}

fn belongs_to_case(pid: u32, marker: &str) -> bool {
    iter::successors(Some(pid), |pid| parent_pid(*pid))
        .any(|pid| read_proc_file(pid, "environ").split('\0').any(|variable| variable == marker))
}

fn parent_pid(pid: u32) -> Option<u32> {
    read_proc_file(pid, "status").lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok()
}

/// Returns an empty string if the process has exited or belongs to another user.
fn read_proc_file(pid: u32, file: &str) -> String {
    String::from_utf8_lossy(&fs::read(format!("/proc/{pid}/{file}")).unwrap_or_default()).into_owned()
}

fn send_signal(name: &str, pid: u32) {
    // The process may have exited already.
    let _ = Command::new("sh").arg("-c").arg(format!("kill -{name} {pid}")).output();
}
