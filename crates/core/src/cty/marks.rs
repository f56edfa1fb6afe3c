//! In-process metadata on values. Marks are never sent on the wire or written to state.

/// A set of marks on one value. Encoders drop them; conversions and path edits keep them.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Marks(u8);

impl Marks {
    /// No marks.
    pub const NONE: Self = Self(0);
    /// The value is sensitive in Terraform, so it is never shown or logged.
    pub const SENSITIVE: Self = Self(1);
    /// The value is a Pulumi secret, so it is encrypted in state and wrapped on the wire.
    pub const SECRET: Self = Self(2);
    /// Stored inside a Pulumi secret, but not known to be a secret itself. The value is encrypted and hidden like a
    /// secret, but equal values in other resources are not. On a map, object or list, the mark says nothing about the
    /// elements, which have their own marks.
    #[doc(hidden)]
    pub const WITHHELD: Self = Self(4);

    /// Returns the union of both sets.
    #[must_use]
    pub const fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns `true` if this set contains every mark in `other`.
    #[must_use]
    pub const fn contains(self, other: Self) -> bool {
        self.0 & other.0 == other.0
    }

    /// Returns `true` if the set contains no marks.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }
}

impl std::fmt::Debug for Marks {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut set = f.debug_set();
        if self.contains(Self::SENSITIVE) {
            set.entry(&"sensitive");
        }
        if self.contains(Self::SECRET) {
            set.entry(&"secret");
        }
        if self.contains(Self::WITHHELD) {
            set.entry(&"withheld");
        }
        set.finish()
    }
}
