//! Resolves dependencies. Terraform records them between blocks, and Pulumi between instances.

use std::collections::{BTreeSet, HashMap, HashSet};

use denobridge_core::cty::Value;

use crate::address::{Address, InstanceKey};

/// The maximum number of instance pairs to link between two blocks, which keeps the state from growing quadratically.
const MAX_PAIRS: usize = 10_000;

/// A resource instance with the block addresses that it depends on.
pub(super) struct InstanceNode<'a> {
    pub address: &'a Address,
    pub state: &'a Value,
    pub recorded: &'a [String],
}

/// The instances of a block.
#[derive(Default)]
struct BlockInstances<'a> {
    all: Vec<usize>,
    by_id: HashMap<&'a str, Vec<usize>>,
    by_key: HashMap<&'a Option<InstanceKey>, Vec<usize>>,
}

/// Returns the indexes of the nodes that each node depends on. Warns if a dependency is narrowed to some of a block's
/// instances, or is dropped because the block stays in Terraform.
pub(super) fn resolve(
    nodes: &[InstanceNode<'_>],
    staying: &HashSet<String>,
    warnings: &mut BTreeSet<String>,
) -> Vec<Vec<usize>> {
    // Each instance is listed under its block, and under its resource in one module instance.
    let mut groups = HashMap::<String, BlockInstances<'_>>::new();
    for (index, InstanceNode { address, state, .. }) in nodes.iter().enumerate() {
        for key in BTreeSet::from([address.block_address(), address.resource_address()]) {
            let group = groups.entry(key).or_default();
            group.all.push(index);
            group.by_key.entry(&address.resource.key).or_default().push(index);
            if let Some(id) = state.attribute("id").and_then(Value::as_str) {
                group.by_id.entry(id).or_default().push(index);
            }
        }
    }

    let mut edges = Vec::with_capacity(nodes.len());
    for node in nodes {
        let block = node.address.block_address();
        let module = &node.address.module;

        let mut dependencies = BTreeSet::new();
        for recorded in node.recorded.iter().filter(|recorded| **recorded != block) {
            // Recorded dependencies have no instance keys, so prefer the resources in the node's own module instance.
            let relative = recorded.strip_prefix(&module.without_keys().to_string());
            let siblings = relative.and_then(|relative| groups.get(&format!("{module}{relative}")));
            let Some(group) = siblings.or(groups.get(recorded)) else {
                if staying.contains(recorded) {
                    warnings.insert(format!("{block} depends on {recorded}, which is not part of this migration"));
                }
                continue;
            };

            // Depend on every instance, unless that creates too many edges and the related instances can be identified.
            let is_large = group.all.len() > 1 && group.all.len() * groups[&block].all.len() > MAX_PAIRS;
            let related = if is_large { group.related_to(node) } else { Vec::new() };
            if related.is_empty() {
                dependencies.extend(group.all.iter().copied());
                continue;
            }

            warnings.insert(format!("each instance of {block} depends only on the related instances of {recorded}"));
            dependencies.extend(related);
        }
        edges.push(dependencies.into_iter().collect());
    }

    edges
}

impl BlockInstances<'_> {
    /// Returns the instances whose ID the node contains, or else those with the same key.
    fn related_to(&self, node: &InstanceNode<'_>) -> Vec<usize> {
        let mut related = Vec::new();
        let mut pending = vec![node.state];
        while let Some(value) = pending.pop() {
            // Only use unique IDs, since some providers give all their resources the same ID.
            if let Some(text) = value.as_str()
                && let Some([index]) = self.by_id.get(text).map(Vec::as_slice)
            {
                related.push(*index);
            }
            pending.extend(value.children());
        }

        if related.is_empty() {
            return self.by_key.get(&node.address.resource.key).cloned().unwrap_or_default();
        }
        related
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve_instances(instances: &[(String, &str, String)]) -> (Vec<Vec<usize>>, BTreeSet<String>) {
        let parts = instances.iter().map(|(address, recorded, parent)| {
            let state = Value::object([("id", Value::string(address)), ("parent", Value::string(parent))]);
            (
                Address::parse(address).unwrap(),
                state,
                recorded.split_whitespace().map(str::to_owned).collect::<Vec<_>>(),
            )
        });
        let (parts, mut warnings) = (parts.collect::<Vec<_>>(), BTreeSet::new());
        let nodes: Vec<_> =
            parts.iter().map(|(address, state, recorded)| InstanceNode { address, state, recorded }).collect();
        (resolve(&nodes, &HashSet::from(["module.data.t.gone".to_owned()]), &mut warnings), warnings)
    }

    #[test]
    fn instances_depend_on_their_own_module_instance() {
        let instances = [
            ("module.m[0].t.a", ""),
            ("module.m[1].t.a", ""),
            ("module.m[1].t.b", "module.m.t.a"),
            ("t.c", "module.m.t.a data.t.d t.empty module.data.t.gone"),
        ];
        let (found, warnings) =
            resolve_instances(&instances.map(|(address, on)| (address.to_owned(), on, String::new())));
        assert_eq!(found, [vec![], vec![], vec![1], vec![0, 1]]);
        assert_eq!(
            Vec::from_iter(warnings),
            ["t.c depends on module.data.t.gone, which is not part of this migration"]
        );
    }

    #[test]
    fn large_blocks_are_linked_by_id() {
        let parents = (0..200).map(|index| (format!("t.a[{index}]"), "", String::new()));
        let children = (0..200).map(|index| (format!("t.b[{index}]"), "t.a", format!("t.a[{}]", 199 - index)));
        let (found, warnings) = resolve_instances(&parents.chain(children).collect::<Vec<_>>());
        assert_eq!((&found[200], &found[399], warnings.len()), (&vec![199], &vec![0], 1));
    }
}
