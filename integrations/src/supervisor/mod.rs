//! Implements `denobridge run`, which shares one engine among all provider processes of a command.
//!
//! ```text
//! denobridge run ── Wrapper: engine, report, stages ◄── JSON lines over a socket ── Remote ◄── Engine ◄── Hooks
//!      └─ terraform, pulumi ─ starts ─► provider processes ──────────────────────────┘
//! ```
//!
//! Each provider process builds a redacted event per view. The [`Wrapper`] owns the integrations, numbers the events, merges
//! the providers' stages, and adds addresses from Terraform's JSON output ([`Stream`]). The handshake verifies that both
//! sides loaded the same configuration.

mod command;
mod delivery;
mod endpoint;
mod remote;
mod review;
mod server;
mod stages;
mod stream;
mod wire;

#[doc(hidden)]
pub use crate::saved_plan::{CommandLine, Flag, Invocation, PreviewState, PreviewStep, is_terraform};
#[doc(hidden)]
pub use command::{CheckedCommand, Decision, Subject};
pub use endpoint::Endpoint;
pub use remote::PATIENCE;
pub(crate) use remote::RemoteEngine;
pub use server::{Source, Tell, Wrapper, WrapperOptions};
pub use stream::{ReportedAddress, Stream};

// Released names.
#[doc(hidden)]
pub use self::ReportedAddress as Located;
