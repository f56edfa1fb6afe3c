//! Stops all processes of one command.
//!
//! The script cannot do this itself, because signalling a process requires an unrestricted `run` permission. A process
//! group would not work either: the command must stay in the script's group, which is killed when denobridge exits.

use std::fs;
use std::time::{Duration, Instant};

/// The variable that the library gives each command. It finds the processes that have lost their parent.
const MARKER_VARIABLE: &str = "DENOBRIDGE_COMMAND_ID";

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The processes of a command.
pub(super) struct ProcessTree {
    /// The script's process.
    pub(super) script: u32,
    /// The command's first process. It is ignored unless it is a child of the script.
    pub(super) root: u32,
    /// The command's value of [`MARKER_VARIABLE`].
    pub(super) marker: String,
}

struct Process {
    id: u32,
    parent: u32,
}

#[derive(Clone, Copy)]
enum Stop {
    Terminate,
    Kill,
}

impl ProcessTree {
    /// Sends SIGTERM to every process, and kills those that remain after `grace`.
    pub(super) async fn stop(self, grace: Duration) {
        // The task only fails if the runtime is shutting down.
        let _ = tokio::task::spawn_blocking(move || self.stop_blocking(grace)).await;
    }

    fn stop_blocking(&self, grace: Duration) {
        let started = Instant::now();
        let running = list_processes();

        let root = running.iter().filter(|process| process.id == self.root && process.parent == self.script);
        let mut members = self.find_members(&running, root.map(|process| process.id).collect());
        signal(&members, Stop::Terminate);

        // A process that starts from now on is part of the cleanup, so it gets no SIGTERM.
        while !members.is_empty() && started.elapsed() < grace {
            std::thread::sleep(POLL_INTERVAL);
            members = self.find_members(&list_processes(), members);
        }
        signal(&members, Stop::Kill);
    }

    /// Returns the running processes that are `known`, have the marker, or descend from those.
    fn find_members(&self, running: &[Process], mut known: Vec<u32>) -> Vec<u32> {
        known.retain(|id| running.iter().any(|process| process.id == *id));
        add_descendants(running, &mut known);

        // Parents stay first, so that a shell cannot start its next line when a child exits.
        let others = running.iter().filter(|process| !known.contains(&process.id));
        let marked: Vec<u32> = others.map(|process| process.id).filter(|id| self.is_marked(*id)).collect();
        known.extend(marked);
        add_descendants(running, &mut known);
        known
    }

    /// Only Linux shows the environment of another process in this way.
    fn is_marked(&self, id: u32) -> bool {
        let marker = format!("{MARKER_VARIABLE}={}", self.marker);
        let environment = fs::read(format!("/proc/{id}/environ")).unwrap_or_default();

        environment.split(|byte| *byte == 0).any(|entry| entry == marker.as_bytes())
    }
}

fn add_descendants(running: &[Process], members: &mut Vec<u32>) {
    let mut next = 0;

    while let Some(&parent) = members.get(next) {
        for child in running.iter().filter(|process| process.parent == parent) {
            if !members.contains(&child.id) {
                members.push(child.id);
            }
        }
        next += 1;
    }
}

/// Lists the processes that have not exited.
fn list_processes() -> Vec<Process> {
    if !cfg!(target_os = "linux") {
        let output =
            std::process::Command::new("/bin/ps").args(["-A", "-o", "pid=", "-o", "stat=", "-o", "ppid="]).output();
        let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
        return text.lines().filter_map(|line| parse_process(line.split_whitespace())).collect();
    }

    let read = |entry: fs::DirEntry| {
        let stat = fs::read(entry.path().join("stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);

        // The name, which is in parentheses, may contain spaces.
        let (id, _) = stat.split_once(' ')?;
        let (_, fields) = stat.rsplit_once(") ")?;
        parse_process(std::iter::once(id).chain(fields.split(' ')))
    };

    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name().to_string_lossy().parse::<u32>().is_ok()).filter_map(read).collect()
}

/// Parses an ID, a state and the parent's ID. Returns `None` for a zombie.
fn parse_process<'f>(mut fields: impl Iterator<Item = &'f str>) -> Option<Process> {
    let id = fields.next()?.parse().ok()?;
    let state = fields.next()?;
    let parent = fields.next()?.parse().ok()?;

    (!state.starts_with('Z')).then_some(Process { id, parent })
}

#[cfg(unix)]
fn signal(ids: &[u32], stop: Stop) {
    use rustix::process::{Pid, Signal, kill_process};

    let signal = match stop {
        Stop::Terminate => Signal::TERM,
        Stop::Kill => Signal::KILL,
    };

    for pid in ids.iter().filter_map(|id| Pid::from_raw(i32::try_from(*id).ok()?)) {
        // The process may have just exited.
        let _ = kill_process(pid, signal);
    }
}

#[cfg(not(unix))]
fn signal(_: &[u32], _: Stop) {}
