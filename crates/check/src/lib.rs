//! The logic of `denobridge check`. Not a stable API.
//!
//! A *probe* takes new objects through a few steps, deletes them, and returns the *problems* that it saw. For each
//! problem, the *prover* repeats the probe with candidate fixes until one removes it. The result is a *finding*.

mod candidates;
mod checker;
mod coverage;
mod diff;
mod edited_props;
mod empty_values;
mod environment;
mod facts;
mod field;
mod finding;
mod fixes;
mod marks;
mod names;
mod omitted;
mod origin;
mod parents;
mod problem;
mod prover;
mod questions;
mod run;
mod schema;
mod schema_changes;
mod suite;
mod target;
mod upgrade;
mod variants;
mod verify_path;

pub use self::checker::{Checker, Options};
pub use self::environment::{Environment, Event, Hosts};
pub use self::finding::{Finding, ResourceReport, Severity, SkippedStep, Status};
pub use self::fixes::Fix;
use self::fixes::Fixes;
use self::problem::Cause;
pub use self::questions::Questions;
pub use self::schema::fold_name;
pub use self::schema_changes::required_settings;
pub use self::target::Target;

/// A resource's input properties, keyed by the script's names rather than Terraform's. Write-only props appear next to
/// the others instead of in a separate group.
type Props = serde_json::Map<String, serde_json::Value>;
