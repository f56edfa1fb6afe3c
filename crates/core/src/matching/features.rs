//! Hashed summaries of elements.

use std::hash::{BuildHasher, Hash};

use rustc_hash::{FxBuildHasher, FxHashSet};

/// The hash of a path inside an element.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Position(u64);

impl Position {
    /// The element itself.
    pub const ROOT: Self = Self(1);

    /// Returns the position of the child with this name or index.
    #[must_use]
    pub fn child(self, step: impl Hash) -> Self {
        Self(FxBuildHasher.hash_one((self.0, step)))
    }

    /// Returns the position that all elements of a nested set share, because their order is arbitrary.
    #[must_use]
    pub fn any_element(self) -> Self {
        self.child(usize::MAX)
    }
}

/// A summary of an element as a set of features. Each feature is the hash of a position and the value at that position.
#[derive(Clone, Default)]
pub struct Features(pub(super) FxHashSet<u64>);

impl Features {
    /// Creates a feature set and fills it by calling `describe`.
    #[must_use]
    pub fn of(describe: impl FnOnce(&mut Self)) -> Self {
        let mut features = Self::default();
        describe(&mut features);
        features
    }

    /// Records the value at a position.
    pub fn add(&mut self, position: Position, value: impl Hash) {
        let Position(hash) = position.child(value);
        self.0.insert(hash);
    }

    /// Makes this a pattern that no subject matches.
    pub fn match_nothing(&mut self) {
        self.0.insert(u64::MAX);
    }

    /// Returns the number of features that both elements have.
    #[must_use]
    pub fn shared_with(&self, other: &Self) -> usize {
        self.0.intersection(&other.0).count()
    }
}
