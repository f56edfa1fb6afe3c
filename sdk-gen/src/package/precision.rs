//! Decides which integers have 32 bits and which outputs are always present.

use std::sync::LazyLock;

use denobridge_core::guarantees::Guarantees;

use crate::names::{ComponentNames, Field};
use crate::options::Refinements;

/// Determines the integer width and nullability of the value at one position in a schema.
///
/// Holds the provider's guarantees for that value, if it has any.
#[derive(Clone, Copy)]
pub(super) struct Precision<'g>(Option<&'g Guarantees>);

impl<'g> Precision<'g> {
    /// The rules for a value without guarantees, such as the result of a function.
    pub(super) const PLAIN: Self = Self(None);

    pub(super) fn of_config(refinements: &'g Refinements) -> Self {
        Self(refinements.guarantees.as_ref().map(|guarantees| &guarantees.config))
    }

    pub(super) fn of_component(refinements: &'g Refinements, names: &ComponentNames) -> Self {
        let Some(guarantees) = &refinements.guarantees else { return Self::PLAIN };
        Self(names.kind.schema_kind().map(|kind| guarantees.component(kind, &names.type_name)))
    }

    /// Returns the rules for the result of a list resource.
    ///
    /// Only the display name and the identity are guaranteed, because a listing can omit any field of the object.
    pub(super) fn of_list_result(self) -> Self {
        static RESULT: LazyLock<Guarantees> = LazyLock::new(|| {
            let present = |name: &str| (name.into(), Guarantees::object([]));
            let item = Guarantees::object([present("display_name"), present("identity")]);
            Guarantees::object([("results".into(), item)])
        });

        match self {
            Self(Some(_)) => Self(Some(&RESULT)),
            Self(None) => Self::PLAIN,
        }
    }

    /// The rules for a field of the current object.
    pub(super) fn field(self, field: &Field) -> Self {
        Self(self.0.map(|guarantees| guarantees.field(&field.terraform)))
    }

    /// Whether SDKs declare a field of the current object as always present in outputs.
    pub(super) fn is_always_present(self, field: &Field) -> bool {
        if field.required {
            return true;
        }

        // Without guarantees, every computed field counts as present.
        let Self(guarantees) = self.field(field);
        field.computed && guarantees.is_none_or(|guarantees| guarantees.is_never_null)
    }

    /// Whether the current value is a collection of integers that the schema declares as numbers.
    pub(super) fn has_integer_elements(self) -> bool {
        self.0.is_some_and(|guarantees| guarantees.has_integer_elements)
    }

    /// Whether the current value, if it is an integer, needs more than 32 bits.
    pub(super) fn is_wide(self) -> bool {
        self.0.is_some_and(|guarantees| !guarantees.fits_in_32_bits)
    }
}
