//! Finding which elements of two arrays correspond.

/// A maximum matching: for each of `left` positions, a distinct one of `right` positions that `fits`.
///
/// Taking the first fit is not enough, because an element that omits server-chosen fields fits several others.
pub(super) fn matching(left: usize, right: usize, fits: &dyn Fn(usize, usize) -> bool) -> Vec<Option<usize>> {
    let mut owners: Vec<_> = (0..right).map(|at| (at < left && fits(at, at)).then_some(at)).collect();
    let unmatched: Vec<_> = (0..left).filter(|at| owners.get(*at).is_none_or(Option::is_none)).collect();
    for position in unmatched {
        augment(position, &mut owners, &mut vec![false; right], fits);
    }
    (0..left).map(|position| owners.iter().position(|owner| *owner == Some(position))).collect()
}

/// Assigns `position` to a free partner, or to one whose owner can move to another.
fn augment(
    position: usize,
    owners: &mut [Option<usize>],
    seen: &mut [bool],
    fits: &dyn Fn(usize, usize) -> bool,
) -> bool {
    let free = (0..owners.len()).find(|&partner| owners[partner].is_none() && fits(position, partner));
    let partner = free.or_else(|| {
        (0..owners.len()).find(|&partner| match owners[partner] {
            Some(owner) if !seen[partner] && fits(position, partner) => {
                seen[partner] = true;
                augment(owner, owners, seen, fits)
            }
            _ => false,
        })
    });
    partner.inspect(|&partner| owners[partner] = Some(position)).is_some()
}

/// Pairs the positions that `pairs` leaves open, the most similar first. Dissimilar elements pair only in place.
pub(super) fn pair_similar(pairs: &mut [Option<usize>], right: usize, similarity: &dyn Fn(usize, usize) -> usize) {
    let mut taken = vec![false; right];
    pairs.iter().flatten().for_each(|&partner| taken[partner] = true);
    let open = (0..pairs.len()).filter(|&position| pairs[position].is_none());
    let mut candidates: Vec<_> = open
        .flat_map(|position| (0..right).filter(|&partner| !taken[partner]).map(move |partner| (position, partner)))
        .map(|(position, partner)| (similarity(position, partner), position == partner, position, partner))
        .filter(|&(score, in_place, ..)| score > 0 || in_place)
        .collect();
    candidates.sort_unstable();
    for (.., position, partner) in candidates.into_iter().rev() {
        if pairs[position].is_none() && !std::mem::replace(&mut taken[partner], true) {
            pairs[position] = Some(partner);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_gives_way_to_one_with_fewer_choices() {
        let fits = [[true, true, false], [true, false, false], [true, false, false]];
        assert_eq!(matching(3, 3, &|left, right| fits[left][right]), [Some(1), Some(0), None]);
    }
}
