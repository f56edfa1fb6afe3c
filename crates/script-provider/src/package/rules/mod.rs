//! Applies the lifecycle keywords of a script's schema, such as `x-replaces` and `x-equality`, to values.
//!
//! Terraform's types cannot describe unions, tuples or recursion, but the keywords work at any depth. These functions
//! therefore follow the JSON Schema itself, through a [`SchemaNode`]. They take a component's props and outputs as one
//! object with the script's names; an output is simply a server-chosen field that no configuration sets.
//!
//! This module does no I/O. Calls to the schema's functions are collected in [`FunctionCache`].

mod candidates;
mod compare;
mod cursor;
mod defaults;
mod dropped_fields;
mod elements;
mod equality;
mod features;
mod functions;
mod ignored_keywords;
mod kept;
pub(super) mod keywords;
mod matching;
mod node;
mod plan;
mod positions;
mod refresh;
mod resets;
mod spelling;
mod stale_defaults;
#[cfg(test)]
mod tests;
mod tree;
mod validators;

pub(super) use candidates::{DeclaredFields, EXTRA_FIELD_KEYWORDS};
pub(super) use compare::Comparator;
pub use cursor::resolve_ref;
pub(super) use defaults::{
    find_unrecorded_defaults, with_generated_defaults, with_nested_defaults, with_preserved_values,
    with_readable_nested_defaults, with_static_defaults, with_valid_nulls,
};
pub(super) use dropped_fields::{DropCause, DroppedField, find_dropped_fields};
pub use equality::is_equal_by_rule;
pub(super) use functions::FunctionCache;
pub use ignored_keywords::{check_declarations, keyword_warnings, schema_warnings};
pub(super) use kept::KeptRecord;
pub(super) use keywords::{
    CONTENTS, CREATE_FIRST, CREATE_ONLY, ENVIRONMENT, KEEP_NAMES, RENAMED_FROM, RESET, UNREADABLE, parse_contents,
    parse_names,
};
pub(super) use node::{LifecycleRules, SchemaNode};
pub(super) use plan::{Planner, merge_outputs, strip_pending_fields};
pub(super) use refresh::{
    find_reset_props, is_blank_secret, merge_remote, restore_omitted_values, visible_part, with_fallback,
    with_omitted_secrets,
};
pub(super) use resets::{ResetRecord, Resetter};
pub(super) use spelling::{Spelling, respell_by_shape, with_declared_names};
pub(super) use stale_defaults::find_stale_defaults;
