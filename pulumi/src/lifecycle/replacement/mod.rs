//! Replacements. `docs/concepts/replacements.md` describes the design and its limits.
//!
//! - [`order`] decides whether the old object is deleted first.
//! - [`dependents`] keeps a delete-first replacement from spreading to dependents whose inputs do not change.
//! - [`superseded`] keeps the deletion that ends a create-first replacement from undoing the new object.

mod dependents;
mod order;
mod superseded;
