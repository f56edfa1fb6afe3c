//! Receives the signals that ask a process to stop, on every platform.
//!
//! A listener replaces the default action, which is to exit, as soon as it is created. It needs a tokio runtime.

use std::io;

#[cfg(unix)]
use tokio::signal::unix::{Signal, SignalKind, signal};
#[cfg(windows)]
use tokio::signal::windows::{CtrlBreak, CtrlC, ctrl_break, ctrl_c};

/// A listener for interrupts, and optionally for termination requests.
///
/// On Windows, an interrupt is Ctrl-C or Ctrl-Break. Pulumi stops its plugins with Ctrl-Break, because a process cannot
/// send Ctrl-C to another process group.
pub struct Signals {
    #[cfg(unix)]
    interrupt: Signal,
    #[cfg(unix)]
    terminate: Option<Signal>,
    #[cfg(windows)]
    interrupt: (CtrlC, CtrlBreak),
}

#[cfg(unix)]
impl Signals {
    /// Listens for interrupts.
    pub fn interrupts() -> io::Result<Self> {
        Ok(Self { interrupt: signal(SignalKind::interrupt())?, terminate: None })
    }

    /// Listens for interrupts and SIGTERM.
    pub fn interrupts_and_termination() -> io::Result<Self> {
        Ok(Self { terminate: Some(signal(SignalKind::terminate())?), ..Self::interrupts()? })
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        match &mut self.terminate {
            Some(terminate) => tokio::select! {
                _ = self.interrupt.recv() => {}
                _ = terminate.recv() => {}
            },
            None => {
                self.interrupt.recv().await;
            }
        }
    }
}

#[cfg(windows)]
impl Signals {
    /// Listens for interrupts.
    pub fn interrupts() -> io::Result<Self> {
        Ok(Self { interrupt: (ctrl_c()?, ctrl_break()?) })
    }

    /// Listens for interrupts. Windows has no SIGTERM.
    pub fn interrupts_and_termination() -> io::Result<Self> {
        Self::interrupts()
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        let (ctrl_c, ctrl_break) = &mut self.interrupt;
        tokio::select! {
            _ = ctrl_c.recv() => {}
            _ = ctrl_break.recv() => {}
        }
    }
}
