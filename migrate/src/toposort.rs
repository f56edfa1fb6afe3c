//! Sorts resources so that dependencies come first.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

/// Sorts `items`, of which each depends on the indexes in `edges`. Returns the edges with the new indexes, in ascending
/// order.
pub(crate) fn sort_by_dependencies<T>(items: &mut Vec<T>, edges: &[Vec<usize>]) -> Vec<Vec<usize>> {
    apply_order(items, edges, &topological_order(edges))
}

/// Like [`sort_by_dependencies`], but keeps the items of each group together as far as their dependencies allow.
pub(crate) fn sort_in_groups<T, G: Eq + Hash>(
    items: &mut Vec<T>,
    edges: &[Vec<usize>],
    group: impl Fn(&T) -> &G,
) -> Vec<Vec<usize>> {
    let edges = sort_by_dependencies(items, edges);
    let mut numbers = HashMap::new();
    let mut number = |item| {
        let next = numbers.len();
        *numbers.entry(group(item)).or_insert(next)
    };
    let groups: Vec<usize> = items.iter().map(&mut number).collect();
    let (mut between, mut dependents) = (vec![BTreeSet::new(); numbers.len()], vec![Vec::new(); edges.len()]);
    for (item, dependency) in edges.iter().enumerate().flat_map(|(item, all)| all.iter().map(move |it| (item, *it))) {
        between[groups[item]].insert(groups[dependency]);
        dependents[dependency].push(item);
    }
    let mut ranks = vec![0; between.len()];
    let between: Vec<Vec<_>> = between.into_iter().map(Vec::from_iter).collect();
    topological_order(&between).into_iter().enumerate().for_each(|(rank, group)| ranks[group] = rank);

    let ranked = |item: usize| (ranks[groups[item]], item);
    let mut waiting: Vec<_> = edges.iter().map(Vec::len).collect();
    let mut ready: BTreeSet<_> = (0..edges.len()).filter(|item| waiting[*item] == 0).map(ranked).collect();
    let (mut order, mut current) = (Vec::new(), 0);
    while let Some(&next) = ready.range((current, 0)..(current + 1, 0)).next().or(ready.first()) {
        ready.remove(&next);
        current = next.0;
        order.push(next.1);
        for &dependent in &dependents[next.1] {
            waiting[dependent] -= 1;
            ready.extend((waiting[dependent] == 0).then(|| ranked(dependent)));
        }
    }
    apply_order(items, &edges, &order)
}

fn apply_order<T>(items: &mut Vec<T>, edges: &[Vec<usize>], order: &[usize]) -> Vec<Vec<usize>> {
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
fn topological_order(dependencies: &[Vec<usize>]) -> Vec<usize> {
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
    fn groups_stay_together() {
        let mut items = vec![('a', 0), ('b', 1), ('a', 2), ('b', 3), ('c', 4)];
        let edges = sort_in_groups(&mut items, &[vec![], vec![], vec![3], vec![1], vec![0]], |(group, _)| group);
        assert_eq!(items.iter().map(|(_, number)| *number).collect::<Vec<_>>(), [1, 3, 0, 2, 4]);
        assert_eq!(edges, [vec![], vec![0], vec![], vec![1], vec![2]]);
    }

    #[test]
    fn dependencies_come_first_despite_cycles_and_long_chains() {
        assert_eq!(topological_order(&[vec![2], vec![], vec![3, 1], vec![]]), [3, 1, 2, 0]);
        assert_eq!(topological_order(&[vec![1], vec![0]]), [1, 0]);
        let chain: Vec<_> = (1..100_000).map(|next| vec![next]).chain([vec![]]).collect();
        assert!(topological_order(&chain).into_iter().eq((0..100_000).rev()));
    }
}
