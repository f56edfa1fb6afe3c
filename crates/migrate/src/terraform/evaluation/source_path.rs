//! Identifies a value of the source, so that all of its uses can share one configuration key.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Value as Json;

use super::term::select_json;
use crate::terraform::origins::Selector;

/// A root variable or a local value, or a part of one.
#[derive(Clone, Debug)]
pub(crate) struct SourcePath {
    /// The reference to the whole value, such as `var.site` or `module.app.local.tags`.
    pub root: Arc<str>,
    steps: Vec<Step>,
}

#[derive(Clone, Debug)]
struct Step {
    selector: Selector,
    /// Whether the step is a key that only a private file spells out.
    is_private: bool,
}

impl PartialEq for SourcePath {
    fn eq(&self, other: &Self) -> bool {
        self.root == other.root && self.selectors().eq(other.selectors())
    }
}

impl SourcePath {
    pub(super) fn new(root: &str, selectors: &[Selector]) -> Self {
        let steps = selectors.iter().map(|selector| Step { selector: selector.clone(), is_private: false });
        Self { root: root.into(), steps: steps.collect() }
    }

    pub(super) fn child(mut self, selector: &Selector, is_private: bool) -> Self {
        self.steps.push(Step { selector: selector.clone(), is_private });
        self
    }

    pub(crate) fn variable_name(&self) -> Option<&str> {
        self.root.strip_prefix("var.")
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.steps.is_empty()
    }

    /// Returns `true` if this path contains the part of `variable` at `path`, or lies inside it.
    pub(crate) fn overlaps(&self, variable: &str, path: &[Selector]) -> bool {
        self.variable_name() == Some(variable) && self.selectors().zip(path).all(|(own, other)| own == other)
    }

    /// Returns the value at this path, given the `whole` value.
    pub(crate) fn select<'j>(&self, whole: &'j Json) -> Option<&'j Json> {
        self.selectors().try_fold(whole, select_json)
    }

    /// Returns a readable form of the path, such as `var.site.roles.admin.password`.
    ///
    /// An element is named after the instance that it creates, because another workspace may order its list
    /// differently. Any other element or private key is numbered.
    pub(crate) fn describe(&self, whole: &Json, instance_keys: &HashSet<String>) -> String {
        let mut text = self.root.to_string();
        let mut parent = whole;

        for Step { selector, is_private } in &self.steps {
            let value = select_json(parent, selector).unwrap_or(&Json::Null);
            let label = match selector {
                Selector::Name(key) if !is_private || instance_keys.contains(key) => key.clone(),
                Selector::Name(key) => {
                    let keys = parent.as_object().into_iter().flat_map(|entries| entries.keys());
                    keys.filter(|other| *other < key).count().to_string()
                }
                Selector::Index(index) => {
                    unique_instance_key(parent, value, instance_keys).unwrap_or_else(|| index.to_string())
                }
                _ => String::new(),
            };

            text = format!("{text}.{label}");
            parent = value;
        }
        text
    }

    fn selectors(&self) -> impl Iterator<Item = &Selector> {
        self.steps.iter().map(|step| &step.selector)
    }
}

/// Returns the field of `element` that is an instance key, and whose value no other element of `list` has.
fn unique_instance_key(list: &Json, element: &Json, instance_keys: &HashSet<String>) -> Option<String> {
    let elements = list.as_array()?;

    element.as_object()?.iter().find_map(|(name, field)| {
        let key = field.as_str().filter(|key| instance_keys.contains(*key))?;
        let is_unique = elements.iter().filter(|other| other[name] == *field).count() == 1;
        is_unique.then(|| key.to_owned())
    })
}
