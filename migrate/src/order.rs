//! Sorts resources so that dependencies come first.

/// Sorts `items`, of which each depends on the indexes in `edges`. Returns the edges with the new indexes, in ascending
/// order.
pub(crate) fn sort<T>(items: &mut Vec<T>, edges: &[Vec<usize>]) -> Vec<Vec<usize>> {
    let order = dependencies_first(edges);
    let mut positions = vec![0; order.len()];
    order.iter().enumerate().for_each(|(new, old)| positions[*old] = new);
    let mut unsorted: Vec<_> = items.drain(..).map(Some).collect();
    items.extend(order.iter().filter_map(|old| unsorted[*old].take()));
    let renumbered = |(new, old): (usize, &usize)| {
        let mut earlier: Vec<_> = edges[*old].iter().map(|edge| positions[*edge]).filter(|edge| *edge < new).collect();
        earlier.sort_unstable();
        earlier
    };
    order.iter().enumerate().map(renumbered).collect()
}

/// Returns the indexes of `dependencies` in an order where each follows the indexes that it lists. Independent items keep
/// their order. An edge that closes a cycle is ignored.
fn dependencies_first(dependencies: &[Vec<usize>]) -> Vec<usize> {
    let mut order = Vec::with_capacity(dependencies.len());
    let mut seen = vec![false; dependencies.len()];
    // A chain of dependencies can be too long for recursion.
    let mut stack = Vec::new();
    for first in 0..dependencies.len() {
        if !std::mem::replace(&mut seen[first], true) {
            stack.push((first, dependencies[first].iter()));
        }
        while let Some((item, remaining)) = stack.last_mut() {
            match remaining.find(|next| !seen[**next]) {
                Some(&next) => {
                    seen[next] = true;
                    stack.push((next, dependencies[next].iter()));
                }
                None => {
                    order.push(*item);
                    stack.pop();
                }
            }
        }
    }
    order
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dependencies_come_first_despite_cycles_and_long_chains() {
        assert_eq!(dependencies_first(&[vec![2], vec![], vec![3, 1], vec![]]), [3, 1, 2, 0]);
        assert_eq!(dependencies_first(&[vec![1], vec![0]]), [1, 0]);
        let chain: Vec<_> = (1..100_000).map(|next| vec![next]).chain([vec![]]).collect();
        assert!(dependencies_first(&chain).into_iter().eq((0..100_000).rev()));
    }
}
