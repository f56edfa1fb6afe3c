//! Matches configured array elements to stored ones. An element only inherits computed values from its match.

use denobridge_core::cty::Value;

use super::tree::{ABSENT, ChildKey, elements};
use super::{Comparator, SchemaNode};

impl Comparator<'_> {
    /// Like [`Self::match_children`], but does not match array elements whose identifying fields differ.
    pub(super) fn match_prior_elements<'v>(
        self,
        node: &SchemaNode<'_>,
        prior: &'v Value,
        expected: &Value,
    ) -> impl Fn(&ChildKey) -> &'v Value + use<'v> {
        let counterpart = self.match_children(node, prior, expected);

        // An element is new if its identifying field differs from that of its closest match. This does not apply to
        // tuples, whose elements are identified by position.
        let is_new: Vec<_> = elements(expected)
            .iter()
            .enumerate()
            .map(|(index, element)| {
                let key = ChildKey::Index(index);
                let prior_element = counterpart(&key);
                !node.is_tuple()
                    && !self.has_same_key(&node.child_with_values(&key, &[element]), prior_element, element)
            })
            .collect();

        move |key| match key {
            ChildKey::Index(index) if is_new.get(*index) == Some(&true) => &ABSENT,
            _ => counterpart(key),
        }
    }

    /// Returns `true` if a stored and a remote element have the same `id`. Falls back to the identifying field if
    /// either has no `id`.
    pub(super) fn is_same_object(self, element: &SchemaNode<'_>, stored: &Value, remote: &Value) -> bool {
        let id = ChildKey::Field("id".into());
        let stored_id = id.get_or_null(stored);
        let remote_id = id.get_or_null(remote);
        if stored_id.is_null() || remote_id.is_null() {
            return self.has_same_key(element, stored, remote);
        }

        self.equal(&element.child(&id, &[stored, remote]), stored_id, remote_id)
    }

    /// Returns `true` if both elements have the same identifying field, or if `expected` has no such field.
    pub(super) fn has_same_key(self, element: &SchemaNode<'_>, actual: &Value, expected: &Value) -> bool {
        let Some(key) = identifying_field(element, expected) else { return true };

        let field = element.child(&key, &[actual, expected]);
        self.satisfies(&field, key.get_or_null(actual), key.get_or_null(expected))
    }
}

/// Returns the field that identifies an array element.
///
/// Prefers `name`, then the first required string or number, then the first string without a default.
fn identifying_field(element: &SchemaNode<'_>, value: &Value) -> Option<ChildKey> {
    let name = ChildKey::Field("name".into());
    if !name.get_or_null(value).is_null() {
        return Some(name);
    }

    element.distinguishing_fields().find_map(|(key, is_required)| {
        let field = key.get_or_null(value);
        let identifies = if is_required {
            !field.is_known() || field.as_str().is_some() || field.as_number().is_some()
        } else {
            field.as_str().is_some() && element.child(&key, &[value]).is_plain_optional()
        };
        identifies.then_some(key)
    })
}
