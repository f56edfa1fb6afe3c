//! Runs the command and forwards signals to it.

use std::io;
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

use super::pipe::Pipe;

/// Identical signals within this interval are duplicates. The interval is too short for a user to press a key twice.
const DUPLICATE_WINDOW: Duration = Duration::from_millis(100);

/// The command's exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Termination {
    /// The command exited with this code.
    Code(u8),
    /// The command was killed by this signal.
    Signal(i32),
}

impl Termination {
    /// Returns the exit code, following shell conventions.
    pub(super) fn code(self) -> u8 {
        match self {
            Self::Code(code) => code,
            Self::Signal(signal) => u8::try_from(128 + signal).unwrap_or(u8::MAX),
        }
    }

    fn from_status(status: ExitStatus) -> Self {
        #[cfg(unix)]
        if let Some(signal) = std::os::unix::process::ExitStatusExt::signal(&status) {
            return Self::Signal(signal);
        }

        // Report an exit code that does not fit in a byte as a generic failure.
        let code = status.code().and_then(|code| u8::try_from(code).ok());
        Self::Code(code.unwrap_or(1))
    }
}

/// Runs the command to completion. Calls `interrupted` when this process receives a signal.
///
/// # Errors
/// Returns an error if the command cannot be started.
pub(super) async fn run(
    mut command: Command,
    pipe: Option<&Pipe>,
    signals: &mut SignalListener,
    interrupted: impl Fn(),
) -> io::Result<Termination> {
    if let Some(pipe) = pipe {
        pipe.attach(&mut command)?;
    }

    let has_own_group = isolate_process_group(&mut command);
    let mut command = tokio::process::Command::from(command);
    let mut child = command.spawn()?;

    // Keep waiting after a signal, so that the command can shut down cleanly. Drop duplicates, because a second signal
    // makes Terraform exit without saving its state.
    let mut last_forwarded = None;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status?,
            signal = signals.next() => {
                interrupted();
                if !is_duplicate(last_forwarded, signal) {
                    last_forwarded = Some((signal, Instant::now()));
                    signal.forward(child.id(), has_own_group);
                }
            }
        }
    };

    if let Some(pipe) = pipe {
        pipe.drain().await;
    }
    Ok(Termination::from_status(status))
}

/// Returns `true` if `signal` was just forwarded.
///
/// A signal can arrive twice because the `timeout` command sends it to both this process and its process group.
fn is_duplicate(last_forwarded: Option<(Signal, Instant)>, signal: Signal) -> bool {
    let Some((previous, forwarded_at)) = last_forwarded else { return false };
    previous.number == signal.number && forwarded_at.elapsed() < DUPLICATE_WINDOW
}

/// Without a terminal, gives the command its own process group and returns `true`. Tools such as `timeout` signal the whole
/// group, and a forwarded second signal would make Terraform exit without saving state. With a terminal, the command must
/// stay in this group to read input.
#[cfg(unix)]
fn isolate_process_group(command: &mut Command) -> bool {
    if std::fs::File::open("/dev/tty").is_ok() {
        return false;
    }

    std::os::unix::process::CommandExt::process_group(command, 0);
    true
}

#[cfg(not(unix))]
fn isolate_process_group(_: &mut Command) -> bool {
    false
}

#[derive(Clone, Copy, Debug)]
#[cfg_attr(not(unix), allow(dead_code))]
struct Signal {
    number: i32,
    /// Whether a terminal sends this signal to the whole foreground group on a key press.
    is_keyboard: bool,
}

impl Signal {
    #[cfg(unix)]
    fn forward(self, child: Option<u32>, has_own_group: bool) {
        let Some(id) = child.and_then(|id| i32::try_from(id).ok()) else { return };
        let Some(child) = rustix::process::Pid::from_raw(id) else { return };
        let Some(signal) = rustix::process::Signal::from_named_raw(self.number) else { return };

        // A child that shares this process group has already received a keyboard signal from the terminal. Ignore
        // errors, since the child may have just exited.
        if !self.is_keyboard {
            let _ = rustix::process::kill_process(child, signal);
        } else if has_own_group {
            let _ = rustix::process::kill_process_group(child, signal);
        }
    }

    /// Does nothing, because the console already signals every attached process.
    #[cfg(not(unix))]
    fn forward(self, _: Option<u32>, _: bool) {}
}

/// The signals to forward. Signals that `nohup` or a shell has set to ignored stay ignored.
#[cfg(unix)]
pub(super) struct SignalListener {
    interrupt: Option<tokio::signal::unix::Signal>,
    quit: Option<tokio::signal::unix::Signal>,
    terminate: Option<tokio::signal::unix::Signal>,
    hang_up: Option<tokio::signal::unix::Signal>,
}

impl SignalListener {
    /// Awaits `work`, or drops it if a signal arrives.
    pub(super) async fn run_until_signal<T>(&mut self, work: impl Future<Output = T>) -> Result<T, Termination> {
        tokio::select! {
            biased;
            signal = self.next() => Err(Termination::Signal(signal.number)),
            result = work => Ok(result),
        }
    }

    /// Awaits `work` while the command is not running. A signal calls `interrupt`, which must make `work` finish soon.
    ///
    /// # Errors
    /// Returns an error if a signal arrived.
    pub(super) async fn run_interruptible<T>(
        &mut self,
        work: impl Future<Output = T>,
        interrupt: impl Fn(),
    ) -> Result<T, Termination> {
        tokio::pin!(work);
        tokio::select! {
            biased;
            signal = self.next() => {
                interrupt();
                work.await;
                Err(Termination::Signal(signal.number))
            }
            result = &mut work => Ok(result),
        }
    }
}

/// Whether this process was started with a signal ignored.
#[cfg(unix)]
// `sigaction` is unsafe, and no library reads a signal's disposition without changing it.
#[allow(unsafe_code)]
#[must_use]
pub fn is_signal_ignored(number: i32) -> bool {
    let mut action = std::mem::MaybeUninit::<libc::sigaction>::zeroed();

    // SAFETY: with a null new action, `sigaction` only writes to `action`. A zeroed `sigaction` is valid.
    unsafe {
        libc::sigaction(number, std::ptr::null(), action.as_mut_ptr()) == 0
            && action.assume_init().sa_sigaction == libc::SIG_IGN
    }
}

/// Waits for the next signal. Never completes if the signal is ignored.
#[cfg(unix)]
async fn wait_for_signal(signals: &mut Option<tokio::signal::unix::Signal>) {
    match signals {
        Some(signals) => drop(signals.recv().await),
        None => std::future::pending().await,
    }
}

#[cfg(unix)]
impl SignalListener {
    pub(super) fn new() -> io::Result<Self> {
        use tokio::signal::unix::{SignalKind, signal};

        let listen = |kind: SignalKind| {
            if is_signal_ignored(kind.as_raw_value()) {
                return Ok(None);
            }
            signal(kind).map(Some)
        };

        Ok(Self {
            interrupt: listen(SignalKind::interrupt())?,
            quit: listen(SignalKind::quit())?,
            terminate: listen(SignalKind::terminate())?,
            hang_up: listen(SignalKind::hangup())?,
        })
    }

    async fn next(&mut self) -> Signal {
        use tokio::signal::unix::SignalKind;

        let (kind, is_keyboard) = tokio::select! {
            () = wait_for_signal(&mut self.interrupt) => (SignalKind::interrupt(), true),
            () = wait_for_signal(&mut self.quit) => (SignalKind::quit(), true),
            () = wait_for_signal(&mut self.terminate) => (SignalKind::terminate(), false),
            () = wait_for_signal(&mut self.hang_up) => (SignalKind::hangup(), false),
        };
        Signal { number: kind.as_raw_value(), is_keyboard }
    }
}

#[cfg(not(unix))]
pub(super) struct SignalListener(denobridge_process::signals::Signals);

#[cfg(not(unix))]
impl SignalListener {
    pub(super) fn new() -> io::Result<Self> {
        denobridge_process::signals::Signals::interrupts().map(Self)
    }

    async fn next(&mut self) -> Signal {
        self.0.next().await;
        Signal { number: 0, is_keyboard: true }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    async fn run_shell(script: &str) -> io::Result<Termination> {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        run(command, None, &mut SignalListener::new()?, || {}).await
    }

    #[tokio::test]
    async fn exit_code_follows_shell_conventions() {
        assert_eq!(run_shell("exit 3").await.unwrap(), Termination::Code(3));
        assert_eq!(run_shell("kill -TERM $$").await.unwrap().code(), 143);
        assert!(run(Command::new("no-such-program"), None, &mut SignalListener::new().unwrap(), || {}).await.is_err());
    }
}
