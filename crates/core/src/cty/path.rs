//! Attribute paths.

use std::sync::Arc;

use super::Value;

/// One step from a value to a part of it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum PathStep {
    /// An attribute of an object (or a block of a schema).
    Attribute(Arc<str>),
    /// An element of a map by its key.
    Key(Arc<str>),
    /// An element of a list or tuple by its position.
    Index(i64),
    /// A set element, identified by its value. The protocol cannot represent this step, so encoders truncate the path
    /// before it.
    Element(Box<Value>),
}

/// The path to a nested value. An empty path refers to the whole value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Path(Vec<PathStep>);

impl Path {
    /// Returns the empty path, which refers to the whole value.
    #[must_use]
    pub const fn root() -> Self {
        Self(Vec::new())
    }

    /// Appends an attribute step.
    #[must_use]
    pub fn attribute(self, name: impl Into<Arc<str>>) -> Self {
        self.then(PathStep::Attribute(name.into()))
    }

    /// Appends a map key step.
    #[must_use]
    pub fn key(self, key: impl Into<Arc<str>>) -> Self {
        self.then(PathStep::Key(key.into()))
    }

    /// Appends a list or tuple index step.
    #[must_use]
    pub fn index(self, index: i64) -> Self {
        self.then(PathStep::Index(index))
    }

    /// Appends a step.
    #[must_use]
    pub fn then(mut self, step: PathStep) -> Self {
        self.0.push(step);
        self
    }

    /// Returns the steps in order.
    #[must_use]
    pub fn steps(&self) -> &[PathStep] {
        &self.0
    }

    /// Appends a step in place.
    pub fn push(&mut self, step: PathStep) {
        self.0.push(step);
    }

    /// Removes the last step.
    pub fn pop(&mut self) -> Option<PathStep> {
        self.0.pop()
    }

    /// Returns `true` if the path is empty.
    #[must_use]
    pub fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the first attribute name, which is the name users see in their configuration.
    #[must_use]
    pub fn first_attribute(&self) -> Option<&str> {
        match self.0.first() {
            Some(PathStep::Attribute(name)) => Some(name),
            _ => None,
        }
    }

    /// Returns the part of `value` at this path, or `None` if the path does not exist or passes through a null or
    /// unknown value.
    #[must_use]
    pub fn find<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        self.0.iter().try_fold(value, |value, step| value.step(step))
    }
}

impl FromIterator<PathStep> for Path {
    fn from_iter<I: IntoIterator<Item = PathStep>>(steps: I) -> Self {
        Self(steps.into_iter().collect())
    }
}

impl std::fmt::Display for Path {
    /// Uses configuration syntax: `props.rules[0].ports["http"]`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for (position, step) in self.0.iter().enumerate() {
            match step {
                PathStep::Attribute(name) if position == 0 => f.write_str(name)?,
                PathStep::Attribute(name) => write!(f, ".{name}")?,
                PathStep::Key(key) => write!(f, "[{key:?}]")?,
                PathStep::Index(index) => write!(f, "[{index}]")?,
                PathStep::Element(_) => f.write_str("[element of the set]")?,
            }
        }
        Ok(())
    }
}
