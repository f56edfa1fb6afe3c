//! Finds the former addresses of the objects in a destroy plan.
//!
//! Terraform applies `moved` blocks before it plans a destroy, and records none of them in that plan. A rule about a
//! name would therefore miss an object whose rename is still pending.

use std::path::Path;
use std::sync::Arc;

use denobridge_hosts::terraform_backend::data_dir;

use super::unset::Sources;
use super::{PreviousAddress, SavedPlan, without_instance_keys};
use crate::protocol::Action;

/// A `moved` block. Its addresses are relative to its module.
pub(super) struct Move {
    /// The module that declares the block, such as `a.b` for `module.a.module.b`.
    pub(super) module: String,
    pub(super) from: String,
    pub(super) to: String,
}

impl Move {
    /// Returns the address that this block turns into `address`.
    fn origin(&self, address: &str) -> Option<String> {
        let modules = self.module.split_terminator('.');
        let expected_prefix: String = modules.map(|name| format!("module.{name}.")).collect();

        address.match_indices(&self.to).find_map(|(start, to)| {
            let prefix = &address[..start];
            let suffix = &address[start + to.len()..];

            // A block with an instance key on either side moves only that instance.
            let keeps_key = suffix.starts_with('[') && !self.from.ends_with(']');
            let is_whole_name = suffix.is_empty() || suffix.starts_with('.') || keeps_key;

            let is_match = is_whole_name && without_instance_keys(prefix) == expected_prefix;
            is_match.then(|| format!("{prefix}{}{suffix}", self.from))
        })
    }
}

impl SavedPlan {
    /// Returns `true` if the plan may be that of a destroy, which no field of a plan declares.
    pub(super) fn only_deletes(&self) -> bool {
        let mut managed = self.changes.iter().filter(|change| change.action.is_some() && !change.is_removal);
        self.has_changes && managed.all(|change| change.action == Some(Action::Delete))
    }

    /// Gives each change the addresses from which `moved` blocks lead to it.
    pub(super) fn add_former_addresses(&mut self, sources: &Sources) {
        for change in self.changes.iter_mut().filter_map(Arc::get_mut).filter(|change| change.previous.is_none()) {
            let addresses = former_addresses(&change.address(), sources.moves());
            change.former = addresses.iter().map(|address| PreviousAddress::parse(address)).collect();
            change.previous = change.former.first().cloned();
        }
    }

    /// Adds the former addresses that a JSON plan of a destroy lacks, from the source files of `root_module`.
    pub(crate) fn read_former_addresses(&mut self, root_module: &Path) {
        if self.only_deletes() {
            let data_dir = data_dir(root_module, |name| std::env::var_os(name));
            self.add_former_addresses(&Sources::from_directory(root_module, &data_dir));
        }
    }
}

/// Returns every address that `moves` turn into `address`, the most recent first.
fn former_addresses(address: &str, moves: &[Move]) -> Vec<String> {
    let mut addresses = vec![address.to_owned()];

    // Each block applies at most once to an object, which also ends a cycle.
    let mut pending = vec![(address.to_owned(), Vec::new())];
    while let Some((current, applied)) = pending.pop() {
        for (index, block) in moves.iter().enumerate().filter(|(index, _)| !applied.contains(index)) {
            if let Some(origin) = block.origin(&current).filter(|origin| !addresses.contains(origin)) {
                addresses.push(origin.clone());
                pending.push((origin, [&applied[..], &[index]].concat()));
            }
        }
    }

    addresses.split_off(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn follows_moved_blocks_backwards() {
        let mut sources = Sources::default();
        let root = r#"
            moved {
              from = t.oldest
              to   = t.old
            }
            moved {
              from = t.old
              to   = t.new
            }
            moved {
              from = t.keyed[ "a b" ] # a comment
              to   = t.single
            }
            moved {
              from = module.before
              to   = module.after
            }
        "#;
        sources.add("", "main.tf", || Some(root.to_owned()));
        sources.add("after", "main.tf.json", || Some(r#"{"moved": [{"from": "t.x", "to": "t.y"}]}"#.to_owned()));

        for (address, expected) in [
            ("t.new", &["t.old", "t.oldest"][..]),
            ("t.old[2]", &["t.oldest[2]"]),
            ("t.single", &[r#"t.keyed["a b"]"#]),
            ("module.after[0].t.z", &["module.before[0].t.z"]),
            ("module.after.t.y", &["module.before.t.y", "module.after.t.x", "module.before.t.x"]),
            ("t.newer", &[]),
            ("t.single[0]", &[]),
            ("t.y", &[]),
            ("module.other.t.new", &[]),
        ] {
            assert_eq!(former_addresses(address, sources.moves()), expected, "{address}");
        }
    }
}
