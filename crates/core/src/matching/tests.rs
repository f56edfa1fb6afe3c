//! Compares the indexes with exhaustive searches.

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn features<'n>(numbers: impl IntoIterator<Item = &'n usize>) -> Features {
    Features::of(|features| numbers.into_iter().for_each(|number| features.add(Position::ROOT, number)))
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(128) })]

    #[test]
    fn candidates_are_exactly_the_supersets(
        patterns in vec(btree_set(0..7_usize, 0..4), 3..12),
        subjects in vec(btree_set(0..7_usize, 0..6), 3..12),
    ) {
        let mut candidates = Candidates::new(patterns.iter().map(features), subjects.iter().map(features));
        candidates.remove(0);
        candidates.remove(1);
        candidates.restore(1);
        for (index, pattern) in patterns.iter().enumerate() {
            prop_assert!(candidates.of(index).eq((1..subjects.len()).filter(|at| pattern.is_subset(&subjects[*at]))));
        }
        let reversed = candidates.reversed();
        for (index, subject) in subjects.iter().enumerate() {
            prop_assert!(reversed.of(index).eq((0..patterns.len()).filter(|at| patterns[*at].is_subset(subject))));
        }
    }

    #[test]
    fn path_sets_find_all_prefixes(paths in vec(vec(0..3, 0..4), 0..4), path in vec(0..3, 0..4)) {
        let set: PathSet<'_, i32> = paths.iter().map(Vec::as_slice).collect();
        let covers = paths.iter().any(|other| path.starts_with(other));
        prop_assert_eq!(set.covers(&path), covers);
        prop_assert_eq!(set.overlaps(&path), covers || paths.iter().any(|other| other.starts_with(&path)));
    }
}

#[test]
fn shortlist_ranks_most_similar_first() {
    type Element = fn(usize, usize) -> [usize; 3];
    let without_rare_values: Element = |at, version| [at % 40, 100 + at / 40, 200 + version];
    let with_swapped_values: Element = |at, version| [at, 2000 + at, 4000 + (at + version) % 2];
    for element in [without_rare_values, with_swapped_values] {
        let [old, new] = [0, 1].map(|version| (0..1600).map(|at| features(&element(at, version))).collect::<Vec<_>>());
        let mut lookalikes = SimilarityIndex::new(&new, &old);
        for at in (0..1600).rev() {
            let found = lookalikes.of(at);
            assert!(found[0] == at && found.len() <= 4 && found.iter().all(|other| *other <= at), "{at}: {found:?}");
            lookalikes.remove(at);
        }
    }
}
