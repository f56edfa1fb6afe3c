//! Generates a package of `RestResource` scripts from an OpenAPI document. Not a stable API.
//!
//! ```text
//! document ─► operations ─► discovery ─► resource ─► render ─► update
//!             of all         which ones   props and   scripts   merged with the
//!             versions       belong       outputs               author's edits
//!                            together
//! ```

mod connection;
mod discovery;
mod document;
mod error;
mod format;
mod generate;
mod names;
mod note;
mod operation;
mod render;
mod resets;
mod resource;
mod schema;
mod settings;
#[cfg(test)]
mod tests;
mod update;

pub use self::document::Document;
pub use self::error::Error;
pub use self::generate::{Generated, SKIPPED_FILE, generate};
use self::settings::SETTINGS_FILE;
pub use self::settings::Settings;
pub use self::update::{Change, format_scripts, update_package};
