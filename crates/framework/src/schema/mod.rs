//! Defines and validates component schemas.
//!
//! There are three equivalent ways to build a [`Schema`](denobridge_core::schema::Schema):
//!
//! - Derive [`Model`](crate::model::Model) on a struct. Most Rust providers do this.
//! - Use shorthand constructors such as [`string`], [`number`], [`list_block`] and [`resource`].
//! - Fill in builders such as [`AttributeDefinition`], for generated schemas.
//!
//! ```
//! use denobridge_framework::schema::{list_block, number, resource, string};
//!
//! let server = resource([
//!     string("id").computed().use_state_for_unknown(),
//!     string("name").required().requires_replace().describe("The server's name."),
//!     number("size").default(1),
//! ])
//! .block(list_block("disk", [string("path").required()]).at_most(5))
//! .build();
//! assert!(server.block.attribute("size").unwrap().computed);
//! ```
//!
//! An attribute without flags is optional, required overrides optional, and a default implies optional and computed.
//! [`check()`] reports all conflicting flags, and runs on every component when a provider is built. [`check_value`]
//! validates a value against a schema. [`lint()`] finds style problems in valid schemas.

mod check;
mod constructors;
mod definition;
mod error;
mod lint;
mod options;
mod value;

pub use check::{SchemaKind, check, check_identity, is_reserved};
pub use constructors::{
    attribute, bool, data_source, dynamic, group_block, identity, integer, list, list_block, map, map_block,
    nested_list, nested_map, nested_set, nested_single, number, object, provider, resource, set, set_block,
    single_block, string, tuple,
};
pub use definition::{AttributeDefinition, BlockDefinition, NestedBlockDefinition, SchemaDefinition, TypeDefinition};
pub use error::{SchemaProblem, SchemaProblemKind};
pub use lint::{LintFinding, LintKind, lint};
pub(crate) use options::{ModelUsage, check_options};
pub use value::check_value;

#[cfg(test)]
mod tests;
