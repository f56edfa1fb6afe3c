//! Spawns processes that exit with denobridge.
//!
//! On Unix, each process leads its own group, which is registered with the [`Watcher`] and killed as a whole. Linux
//! adds a parent-death signal, which needs no watcher. It fires when the forking *thread* exits, so all processes are
//! spawned from one permanent thread instead of tokio's. On Windows, each process is in a job object that terminates
//! when its handle closes.

use super::watcher::{self, Watcher};
use parking_lot::Mutex;
use std::io;
use std::process::Command;
use std::sync::{Arc, OnceLock, mpsc};
use tokio::process::Child;
use tokio::sync::oneshot;

/// A process and its descendants.
pub struct SpawnedProcess {
    /// The process.
    pub child: Child,
    /// The process group that contains the process and its descendants.
    pub group: ChildGroup,
    /// The error if registering with the watcher failed. Callers should warn and continue.
    pub unwatched: Option<io::Error>,
}

type Task = Box<dyn FnOnce() + Send>;

/// Returns the channel to the spawner thread, starting the thread on first use.
fn spawner_channel() -> io::Result<mpsc::Sender<Task>> {
    static SPAWNER: OnceLock<Mutex<Option<mpsc::Sender<Task>>>> = OnceLock::new();

    let mut spawner = SPAWNER.get_or_init(Mutex::default).lock();
    if let Some(sender) = spawner.as_ref() {
        return Ok(sender.clone());
    }

    let (sender, tasks) = mpsc::channel::<Task>();
    std::thread::Builder::new().name("spawner".into()).spawn(move || {
        // This loop never ends, because the sender stored in `SPAWNER` is never dropped.
        for task in tasks {
            task();
        }
    })?;

    *spawner = Some(sender.clone());
    Ok(sender)
}

/// Spawns the command. Dropping the future kills the process.
pub async fn spawn(command: Command, watcher: Arc<Watcher>) -> io::Result<SpawnedProcess> {
    spawn_isolated(command, watcher, Isolation::Group).await
}

/// Like [`spawn`], but on Unix the process cannot open `/dev/tty`, so a password prompt fails at once.
///
/// A background process group that reads from the terminal would be stopped by `SIGTTIN` and never resume.
pub async fn spawn_without_terminal(command: Command, watcher: Arc<Watcher>) -> io::Result<SpawnedProcess> {
    spawn_isolated(command, watcher, Isolation::Session).await
}

/// Lets the process of `command`, and no other, inherit `file`. Returns the descriptor's number in that process.
///
/// # Errors
/// The limit of open files is reached.
// SAFETY: A `pre_exec` closure may only make async-signal-safe calls, which `fcntl` is.
#[cfg(unix)]
#[allow(unsafe_code)]
pub fn pass_descriptor(command: &mut Command, file: impl std::os::fd::AsFd) -> io::Result<std::os::fd::RawFd> {
    use rustix::io::{FdFlags, fcntl_dupfd_cloexec, fcntl_setfd};
    use std::os::fd::AsRawFd as _;
    use std::os::unix::process::CommandExt as _;

    // Shell scripts redirect to low numbers, as in `>&3`, without checking who opened them.
    const LOWEST_NUMBER: i32 = 100;

    let descriptor = fcntl_dupfd_cloexec(file, LOWEST_NUMBER)?;
    let number = descriptor.as_raw_fd();

    unsafe { command.pre_exec(move || Ok(fcntl_setfd(&descriptor, FdFlags::empty())?)) };
    Ok(number)
}

/// Whether a new process leads a process group or a session on Unix. A session leader also leads a process group.
#[derive(Clone, Copy)]
enum Isolation {
    Group,
    Session,
}

async fn spawn_isolated(
    mut command: Command,
    watcher: Arc<Watcher>,
    isolation: Isolation,
) -> io::Result<SpawnedProcess> {
    let runtime = tokio::runtime::Handle::current();
    let (reply, result) = oneshot::channel();
    command.env(watcher::MARK, watcher::marker_value());

    // Spawn from the permanent thread, because Linux sends the parent-death signal when the spawning thread exits.
    let task: Task = Box::new(move || {
        let _runtime_guard = runtime.enter();
        configure_command(&mut command, isolation);
        let mut command = tokio::process::Command::from(command);
        command.kill_on_drop(true);

        // The child can start subprocesses before its group is registered, and only a running watcher finds those.
        // If this fails, the registration retries and reports the error.
        #[cfg(unix)]
        let _ = watcher.ensure_running();

        let spawned = command.spawn().and_then(|child| {
            let (group, unwatched) = ChildGroup::for_child(&child, watcher)?;
            Ok(SpawnedProcess { child, group, unwatched })
        });

        // If the caller is gone, dropping the result kills the group.
        let _ = reply.send(spawned);
    });

    let spawner_exited = || io::Error::other("the process spawner thread exited unexpectedly");
    spawner_channel()?.send(task).map_err(|_| spawner_exited())?;
    result.await.map_err(|_| spawner_exited())?
}

// SAFETY: A `pre_exec` closure may only make async-signal-safe calls. `setsid`, `prctl` and `getppid` are plain system
// calls that neither allocate nor take locks.
#[cfg(unix)]
#[allow(unsafe_code)]
fn configure_command(command: &mut Command, isolation: Isolation) {
    use std::os::unix::process::CommandExt;

    match isolation {
        Isolation::Group => command.process_group(0),
        Isolation::Session => unsafe { command.pre_exec(|| Ok(rustix::process::setsid().map(drop)?)) },
    };

    // On Linux, have the kernel kill the child if its parent dies, even by SIGKILL.
    #[cfg(target_os = "linux")]
    {
        let owner = rustix::process::getpid();
        unsafe {
            command.pre_exec(move || {
                rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL))?;
                // If the parent has already exited, the signal will never arrive.
                if rustix::process::getppid() == Some(owner) {
                    Ok(())
                } else {
                    Err(io::Error::from(io::ErrorKind::NotFound))
                }
            });
        }
    }
}

/// Detaches the child from the user's console, so that Ctrl-C and Ctrl-Break cannot terminate the child while it is
/// changing a resource.
#[cfg(windows)]
fn configure_command(command: &mut Command, _: Isolation) {
    use std::os::windows::process::CommandExt as _;

    const CREATE_NEW_PROCESS_GROUP: u32 = 0x0000_0200;
    // A new group ignores Ctrl-C, but the keyboard sends Ctrl-Break to every process on the same console.
    const CREATE_NO_WINDOW: u32 = 0x0800_0000;

    command.creation_flags(CREATE_NEW_PROCESS_GROUP | CREATE_NO_WINDOW);
}

/// A process group. Dropping it kills all members.
#[cfg(unix)]
pub struct ChildGroup {
    id: rustix::process::Pid,
    watcher: Arc<Watcher>,
}

#[cfg(unix)]
impl ChildGroup {
    fn for_child(child: &Child, watcher: Arc<Watcher>) -> io::Result<(Self, Option<io::Error>)> {
        let id = child
            .id()
            .and_then(|id| i32::try_from(id).ok())
            .and_then(rustix::process::Pid::from_raw)
            .ok_or_else(|| io::Error::other("failed to get the child process ID"))?;

        let unwatched = watcher.add(id).err();
        Ok((Self { id, watcher }, unwatched))
    }

    /// Kills every member.
    pub fn kill(&self) {
        // Fails only if the group is empty.
        let _ = rustix::process::kill_process_group(self.id, rustix::process::Signal::KILL);
    }

    /// Sends SIGTERM to every member.
    pub fn terminate(&self) {
        let _ = rustix::process::kill_process_group(self.id, rustix::process::Signal::TERM);
    }
}

/// Kills all members and unregisters the group from the watcher.
///
/// The group must be dropped before, or immediately after, its leader is reaped. Its ID cannot be reused while it has
/// members; once it is empty, PIDs would have to wrap around within microseconds for an unrelated process to be killed.
#[cfg(unix)]
impl Drop for ChildGroup {
    fn drop(&mut self) {
        self.kill();
        self.watcher.remove(self.id);
    }
}

/// A job object. Its processes terminate when the last handle closes, even if denobridge is killed.
#[cfg(windows)]
pub struct ChildGroup {
    job: Mutex<Option<win32job::Job>>,
}

#[cfg(windows)]
impl ChildGroup {
    fn for_child(child: &Child, _: Arc<Watcher>) -> io::Result<(Self, Option<io::Error>)> {
        let job = win32job::Job::create_with_limit_info(win32job::ExtendedLimitInfo::new().limit_kill_on_job_close())
            .map_err(io::Error::other)?;

        let handle = child.raw_handle().ok_or_else(|| io::Error::other("failed to get the child process handle"))?;
        job.assign_process(handle as isize).map_err(io::Error::other)?;
        Ok((Self { job: Mutex::new(Some(job)) }, None))
    }

    /// Kills every member.
    pub fn kill(&self) {
        self.job.lock().take();
    }

    /// Does nothing, because Windows has no SIGTERM.
    pub fn terminate(&self) {}
}
