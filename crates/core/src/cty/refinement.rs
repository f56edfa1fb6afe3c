//! Refinements: constraints on unknown values.

use std::sync::Arc;

use super::{Number, Type, Value};

/// The maximum length at which an unknown list of known length is expanded into a list of unknown elements.
///
/// The limit prevents a few bytes of input from allocating gigabytes. go-cty has no such limit.
const MAX_PLACEHOLDER_LEN: u64 = 1024;

/// Constraints on an unknown value. The default has none. A refinement in a plan must hold after apply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Refinement {
    /// The value will not be null.
    pub not_null: bool,
    /// The string will start with this prefix.
    pub string_prefix: Option<Arc<str>>,
    /// The lower bound, and whether it is inclusive.
    pub number_min: Option<(Number, bool)>,
    /// The upper bound, and whether it is inclusive.
    pub number_max: Option<(Number, bool)>,
    /// The collection will have at least this many elements.
    pub length_min: Option<u64>,
    /// The collection will have at most this many elements.
    pub length_max: Option<u64>,
}

impl Refinement {
    /// Creates a refinement whose only constraint is that the value will not be null.
    #[must_use]
    pub fn not_null() -> Self {
        Self { not_null: true, ..Self::default() }
    }

    /// Returns `true` if the constraints are contradictory.
    #[must_use]
    pub fn excludes_all(&self) -> bool {
        let number_range_is_empty = match (&self.number_min, &self.number_max) {
            (Some((min, min_inclusive)), Some((max, max_inclusive))) => {
                min > max || (min == max && !(*min_inclusive && *max_inclusive))
            }
            _ => false,
        };
        let length_range_is_empty = matches!((self.length_min, self.length_max), (Some(min), Some(max)) if min > max);

        number_range_is_empty || length_range_is_empty
    }

    /// Drops constraints that do not apply to `ty`, and a minimum length of zero.
    pub(super) fn restrict_to(self, ty: &Type) -> Self {
        let not_null = self.not_null;
        match ty {
            Type::Dynamic => Self::default(),
            Type::String => {
                Self { not_null, string_prefix: self.string_prefix.filter(|text| !text.is_empty()), ..Self::default() }
            }
            Type::Number => {
                Self { not_null, number_min: self.number_min, number_max: self.number_max, ..Self::default() }
            }
            Type::List(_) | Type::Set(_) | Type::Map(_) => Self {
                not_null,
                length_min: self.length_min.filter(|length| *length > 0),
                length_max: self.length_max,
                ..Self::default()
            },
            Type::Bool | Type::Object(_) | Type::Tuple(_) => Self { not_null, ..Self::default() },
        }
    }

    /// Returns the only value that satisfies the constraints, if go-cty would infer one.
    pub(super) fn single_value(&self, ty: &Type) -> Option<Value> {
        if !self.not_null {
            return None;
        }

        // Two equal, inclusive bounds allow exactly one number.
        if let (Some((min, true)), Some((max, true))) = (&self.number_min, &self.number_max) {
            return (min == max).then(|| Value::number(min.clone()));
        }

        let length = self.length_max?;
        if length != self.length_min.unwrap_or(0) {
            return None;
        }

        // The length is known, so the collection can be built from unknown elements. That is not possible for a
        // non-empty map, whose keys are unknown, or for a set of several elements, which may turn out to be equal.
        let unknowns = |element: &Type| (0..length).map(|_| Value::unknown(element.clone())).collect::<Vec<_>>();
        match ty {
            Type::Map(element) if length == 0 => Some(Value::map::<&str>((**element).clone(), [])),
            Type::Set(element) if length <= 1 => Some(Value::set((**element).clone(), unknowns(element))),
            Type::List(element) if length <= MAX_PLACEHOLDER_LEN => {
                Some(Value::list((**element).clone(), unknowns(element)))
            }
            _ => None,
        }
    }

    /// Returns `true` if there are no constraints.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
