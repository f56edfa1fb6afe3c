//! Finds the corresponding elements of two collections without comparing every pair.
//!
//! Elements rarely correspond by plain equality: a configuration omits computed attributes, and a plan has unknown
//! values. A hash table therefore cannot pair them. Instead, the caller summarises each element as [`Features`], such
//! as "`port` is 443". The elements of one side are *patterns*, which list only the features that a match must have.
//! Those of the other side are *subjects*, which list all their features.
//!
//! [`Candidates`] proposes the pairs in which the subject has every feature of the pattern, and the caller's own
//! comparison decides. A pattern may leave out any feature, which only costs comparisons. It must never list a feature
//! that a matching subject can lack.
//!
//! [`SimilarityIndex`] proposes partners for the elements that have no match, and [`PathSet`] finds overlapping paths.

mod candidates;
mod features;
mod groups;
mod path_set;
mod similarity;
#[cfg(test)]
mod tests;

pub use candidates::Candidates;
pub use features::{Features, Position};
pub(crate) use groups::{MatchGroup, group_by_features};
pub use path_set::PathSet;
pub use similarity::SimilarityIndex;
