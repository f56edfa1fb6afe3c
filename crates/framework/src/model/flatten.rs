//! Merges the fields of one model into another, for the code that `#[tf(flatten)]` generates.

use std::sync::Arc;

use denobridge_core::cty::Value;

use super::Model;

/// A model whose fields another model can include.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be flattened",
    note = "`flatten` requires a struct with #[derive(Model)], without Option, Tf or Secret around it"
)]
pub trait Flatten: Model {
    /// Whether the struct has the `timeouts` option.
    const IS_TIMEOUTS: bool;
    /// The names of the attributes and blocks.
    const FIELD_NAMES: FieldNames;
}

/// The attribute and block names of a model, for checks at compile time.
#[derive(Clone, Copy, Debug)]
pub struct FieldNames {
    /// The names that the model declares itself.
    pub own: &'static [&'static str],
    /// The names of each flattened model.
    pub flattened: &'static [Self],
}

impl FieldNames {
    /// Counts the fields with this name.
    #[must_use]
    pub const fn count(&self, name: &str) -> usize {
        let mut count = 0;

        let mut own = self.own;
        while let [first, rest @ ..] = own {
            count += is_equal(first.as_bytes(), name.as_bytes()) as usize;
            own = rest;
        }

        let mut flattened = self.flattened;
        while let [first, rest @ ..] = flattened {
            count += first.count(name);
            flattened = rest;
        }

        count
    }

    /// Fails the compilation of a model with a duplicate name.
    ///
    /// # Panics
    /// Panics if two fields have the same name.
    #[track_caller]
    pub const fn assert_unique(&self) {
        if let Some(name) = self.find_duplicate(self) {
            panic_with(&["duplicate attribute or block `", name, "` after `flatten`; remove or rename one of them"]);
        }
    }

    /// Returns the first of these names that `model` has more than once.
    const fn find_duplicate(&self, model: &Self) -> Option<&'static str> {
        let mut own = self.own;
        while let [name, rest @ ..] = own {
            if model.count(name) > 1 {
                return Some(name);
            }
            own = rest;
        }

        let mut flattened = self.flattened;
        while let [first, rest @ ..] = flattened {
            if let Some(name) = first.find_duplicate(model) {
                return Some(name);
            }
            flattened = rest;
        }

        None
    }
}

/// Returns `object` with the attributes of `model` added.
pub fn write_flattened(object: &Value, model: &impl Flatten) -> Value {
    let flattened = model.to_value();
    let entries = [object, &flattened].into_iter().filter_map(Value::as_entries).flatten();
    Value::object(entries.map(|(name, value)| (Arc::clone(name), value.clone())))
}

/// Compares bytes in a constant, where `==` is not available.
const fn is_equal(left: &[u8], right: &[u8]) -> bool {
    if left.len() != right.len() {
        return false;
    }

    let mut index = 0;
    while index < left.len() && left[index] == right[index] {
        index += 1;
    }
    index == left.len()
}

/// Panics with the concatenated parts, because a constant cannot format a message.
#[track_caller]
#[allow(clippy::panic)] // only runs in the compiler
const fn panic_with(mut parts: &[&str]) -> ! {
    let mut buffer = [0; 1024];
    let mut length = 0;

    while let [part, rest @ ..] = parts {
        let (_, unused) = buffer.split_at_mut(length);
        let (target, _) = unused.split_at_mut(part.len());
        target.copy_from_slice(part.as_bytes());
        length += part.len();
        parts = rest;
    }

    let (message, _) = buffer.split_at(length);
    let Ok(message) = std::str::from_utf8(message) else { unreachable!() };
    panic!("{}", message)
}
