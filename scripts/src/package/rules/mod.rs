//! Applies the lifecycle keywords of a script's schema, such as `x-replaces` and `x-equality`, to values.
//!
//! Terraform's types end at unions, tuples and recursion, but the keywords work at any depth. These functions therefore
//! follow the JSON Schema itself, through a [`Node`]. They take a component's props and outputs as one object with the
//! script's names; an output is simply a server-chosen field that no configuration sets.
//!
//! Nothing here does IO. Calls of functions in the schema are collected in [`Functions`].

mod compare;
mod cursor;
mod defaults;
mod elements;
mod equality;
mod features;
mod functions;
mod keywords;
mod node;
mod pairing;
mod plan;
mod refresh;
#[cfg(test)]
mod tests;
mod tree;

pub(super) use compare::Comparer;
pub(super) use defaults::{
    with_generated_defaults, with_nested_defaults, with_preserved_values, with_static_defaults, with_valid_nulls,
};
pub use equality::equal_under;
pub(super) use functions::Functions;
pub use keywords::schema_warnings;
pub(super) use keywords::{CREATE_FIRST, ENVIRONMENT, UNREADABLE};
pub(super) use node::{Node, Rules};
pub(super) use plan::{Planner, with_outputs, without_pending};
pub(super) use refresh::{merge_remote, reset_to_default, visible_part, with_fallback, with_unreadable};
