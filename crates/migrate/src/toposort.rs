//! Sorts resources so that dependencies come first.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;

/// Sorts `items` so that each follows its dependencies, whose indexes are listed in `edges`. Returns the edges with the
/// new indexes, in ascending order.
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

    // Number the groups in order of first appearance.
    let mut numbers = HashMap::new();
    let mut groups = Vec::with_capacity(items.len());
    for item in items.iter() {
        let next = numbers.len();
        groups.push(*numbers.entry(group(item)).or_insert(next));
    }

    let mut group_edges = vec![BTreeSet::new(); numbers.len()];
    let mut dependents = vec![Vec::new(); edges.len()];
    for (item, dependencies) in edges.iter().enumerate() {
        for &dependency in dependencies {
            group_edges[groups[item]].insert(groups[dependency]);
            dependents[dependency].push(item);
        }
    }

    // Rank the groups by their dependencies on each other.
    let group_edges: Vec<Vec<_>> = group_edges.into_iter().map(Vec::from_iter).collect();
    let mut ranks = vec![0; group_edges.len()];
    for (rank, group) in topological_order(&group_edges).into_iter().enumerate() {
        ranks[group] = rank;
    }

    // Run Kahn's algorithm: an item is ready once it is no longer waiting for any dependency.
    let ranked = |item: usize| (ranks[groups[item]], item);
    let mut waiting: Vec<_> = edges.iter().map(Vec::len).collect();
    let mut ready: BTreeSet<_> = (0..edges.len()).filter(|item| waiting[*item] == 0).map(ranked).collect();

    // Take the next ready item from the current group, or else from the group with the lowest rank.
    let mut order = Vec::new();
    let mut current_rank = 0;
    while let Some(&(rank, item)) = ready.range((current_rank, 0)..(current_rank + 1, 0)).next().or(ready.first()) {
        ready.remove(&(rank, item));
        current_rank = rank;
        order.push(item);

        for &dependent in &dependents[item] {
            waiting[dependent] -= 1;
            if waiting[dependent] == 0 {
                ready.insert(ranked(dependent));
            }
        }
    }

    apply_order(items, &edges, &order)
}

fn apply_order<T>(items: &mut Vec<T>, edges: &[Vec<usize>], order: &[usize]) -> Vec<Vec<usize>> {
    let mut positions = vec![0; order.len()];
    for (new, old) in order.iter().enumerate() {
        positions[*old] = new;
    }

    let mut unsorted: Vec<_> = items.drain(..).map(Some).collect();
    items.extend(order.iter().filter_map(|old| unsorted[*old].take()));

    // Renumber the edges, dropping those that close a cycle.
    let mut sorted_edges = Vec::with_capacity(order.len());
    for (new, old) in order.iter().enumerate() {
        let mut earlier: Vec<_> = edges[*old].iter().map(|edge| positions[*edge]).filter(|edge| *edge < new).collect();
        earlier.sort_unstable();
        sorted_edges.push(earlier);
    }
    sorted_edges
}

/// Returns the indexes of `dependencies` in an order where each follows the indexes that it lists. Independent items
/// keep their order. An edge that closes a cycle is ignored.
fn topological_order(dependencies: &[Vec<usize>]) -> Vec<usize> {
    let mut order = Vec::with_capacity(dependencies.len());
    let mut seen = vec![false; dependencies.len()];

    // Search depth-first with an explicit stack, since recursing through a long chain could overflow the call stack.
    let mut stack = Vec::new();
    for first in 0..dependencies.len() {
        if seen[first] {
            continue;
        }
        seen[first] = true;
        stack.push((first, dependencies[first].iter()));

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
