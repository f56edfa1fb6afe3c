//! Prefix searches among many paths.

use std::collections::HashSet;
use std::hash::Hash;

/// A set of paths with steps of type `S`. A search takes time that depends only on the length of the given path.
pub struct PathSet<'p, S> {
    paths: HashSet<&'p [S]>,
    prefixes: HashSet<&'p [S]>,
}

impl<S: Eq + Hash> PathSet<'_, S> {
    /// Returns `true` if `path` is at or below a path of the set.
    #[must_use]
    pub fn covers(&self, path: &[S]) -> bool {
        prefixes(path).any(|prefix| self.paths.contains(prefix))
    }

    /// Returns `true` if `path` is at, below or above a path of the set.
    #[must_use]
    pub fn overlaps(&self, path: &[S]) -> bool {
        self.prefixes.contains(path) || self.covers(path)
    }
}

impl<'p, S: Eq + Hash> FromIterator<&'p [S]> for PathSet<'p, S> {
    fn from_iter<I: IntoIterator<Item = &'p [S]>>(paths: I) -> Self {
        let paths: HashSet<_> = paths.into_iter().collect();
        let prefixes = paths.iter().copied().flat_map(prefixes).collect();
        Self { paths, prefixes }
    }
}

fn prefixes<S>(path: &[S]) -> impl Iterator<Item = &[S]> {
    (0..=path.len()).map(move |length| &path[..length])
}
