//! Implements `denobridge run`, which shares one engine among all provider processes of a command.
//!
//! ```text
//! denobridge run ── Supervisor: engine, report, stages ◄── JSON lines over a socket ── RemoteEngine ◄── Engine ◄── Hooks
//!      └─ terraform, pulumi ─ starts ─► provider processes ────────────────────────────┘
//! ```
//!
//! Each provider process builds a redacted event per view. The [`Supervisor`] owns the integrations, numbers the events, merges
//! the providers' stages, and adds addresses from Terraform's JSON output ([`Stream`]). The handshake verifies that both
//! sides loaded the same configuration.

mod command;
mod dispatch;
mod endpoint;
mod json_output;
mod remote;
mod review;
mod server;
mod stages;
mod wire;

pub(crate) use command::{CheckResult, CheckSubject, CheckedCommand, CheckedPreview};
pub use endpoint::Endpoint;
pub use json_output::Stream;
pub use remote::PATIENCE;
pub(crate) use remote::RemoteEngine;
pub(crate) use review::{PlanOrigin, Purpose, check_plans};
pub use server::{OutputSource, ReportFn, Supervisor, SupervisorOptions};
