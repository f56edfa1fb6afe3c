//! Chooses the dependencies to list in `dependsOn`: those that the program's references do not already imply.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::data_sources::{block_address, block_name};
use super::expressions::DeclarationContext;
use super::plan::Resource;
use super::program::ProgramSource;
use crate::address::{Address, ModulePath, Target};
use crate::terraform::configuration::Configuration;
use crate::terraform::syntax::{iter_blocks, strip_interpolation};

/// Returns `true` if `depends_on` or a frozen argument uses the resource.
pub(super) fn is_hidden_dependency(resource: &Resource, context: &DeclarationContext, written: &[Target]) -> bool {
    if written.iter().any(|target| target.matches(&resource.address)) {
        return true;
    }

    if context.frozen.is_empty() {
        return false;
    }

    let block = resource.address.block_address();
    context.frozen.values().any(|argument| argument.inputs.names.contains(block.as_str()))
}

/// Returns the `depends_on` entries of a block and of the module calls around it.
pub(super) fn declared_dependencies(module: &ModulePath, block: &str, configuration: &Configuration) -> Vec<Target> {
    let mut targets = Vec::new();
    let mut add_targets = |module: &ModulePath, block_name: &str| {
        let Some(block) = configuration.block(module, block_name) else { return };
        for entry in iter_blocks(&block.body["depends_on"]).filter_map(|entry| entry.as_str()) {
            let address = format!("{module}{}", strip_interpolation(entry));
            if let Some(target) = Target::parse(&address) {
                targets.push(target);
            }
        }
    };

    let ModulePath(steps) = module;
    for (depth, call) in steps.iter().enumerate() {
        let parent = ModulePath(steps[..depth].to_vec());
        add_targets(&parent, &format!("module.{}", call.name));
    }
    add_targets(module, block);

    targets
}

/// Returns the `depends_on` entries of a data source, and of the data sources that its frozen arguments have read.
pub(super) fn call_dependencies(
    address: &Address,
    call: &DeclarationContext,
    source: ProgramSource<'_>,
) -> Vec<Target> {
    let was_read = |other: &&Address| {
        call.frozen.values().any(|argument| argument.inputs.names.contains(block_address(other).as_str()))
    };

    let data_sources = source.evaluation.data.keys().filter(was_read).chain([address]);
    let configuration = source.tracer.configuration;
    data_sources.flat_map(|data| declared_dependencies(&data.module, &block_name(data), configuration)).collect()
}

/// Chooses the dependencies that each resource lists.
///
/// Terraform records a dependency on every instance of a block, including indirect ones. A reference to one instance
/// stands for the block, unless the resource depends on the others in a way that the program does not show.
pub(super) struct DependencyReducer<'p> {
    resources: &'p [Resource],
    /// For each resource, the index of the first instance of the same block.
    blocks: Vec<usize>,
    /// The direct and indirect dependencies of each resource so far.
    pub all: Vec<HashSet<usize>>,
}

impl<'p> DependencyReducer<'p> {
    pub(super) fn new(resources: &'p [Resource]) -> Self {
        let mut first_instances = HashMap::new();
        let mut blocks = Vec::with_capacity(resources.len());
        for (index, resource) in resources.iter().enumerate() {
            let first = first_instances.entry(resource.address.block_address()).or_insert(index);
            blocks.push(*first);
        }

        Self { resources, blocks, all: Vec::new() }
    }

    /// Adds the next resource, and returns the dependencies that its references do not imply.
    pub(super) fn add(&mut self, index: usize, owner: &DeclarationContext, written: &[Target]) -> BTreeSet<usize> {
        // A reference implies a dependency on the referenced resource and on all of that resource's dependencies.
        let mut implied = HashSet::new();
        for &referenced in owner.referenced.values().flatten() {
            implied.insert(referenced);
            implied.extend(&self.all[referenced]);
        }
        let mut covered: HashSet<_> = implied.iter().map(|dependency| self.blocks[*dependency]).collect();

        // Visit later resources first, since listing one of them can imply the earlier ones.
        let mut explicit = BTreeSet::new();
        for &other in self.resources[index].dependencies.iter().rev() {
            let is_needed =
                !covered.contains(&self.blocks[other]) || is_hidden_dependency(&self.resources[other], owner, written);
            if is_needed && implied.insert(other) {
                explicit.insert(other);
                implied.extend(&self.all[other]);
                covered.extend(self.all[other].iter().map(|dependency| self.blocks[*dependency]));
            }
        }

        self.all.push(implied);
        explicit
    }
}
