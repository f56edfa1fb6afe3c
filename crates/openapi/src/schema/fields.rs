//! The fields of an object.

use std::collections::HashMap;
use std::ops::Deref;

use super::Schema;

#[derive(Clone, Debug)]
pub(crate) struct Field<'d> {
    /// The name in the API.
    pub name: &'d str,
    pub is_required: bool,
    pub variants: Variants,
    pub schema: Schema<'d>,
}

/// Which objects of a union have a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variants {
    All,
    Some,
    /// The first variant requires the field, but another variant lacks it or makes it optional.
    RequiredByFirst,
}

impl Field<'_> {
    /// Whether a minimal example needs the field. For a union, the example is of the first variant.
    pub(crate) fn is_in_example(&self) -> bool {
        self.is_required || self.variants == Variants::RequiredByFirst
    }
}

/// Fields in the order of the document, with an index by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fields<'d> {
    list: Vec<Field<'d>>,
    positions: HashMap<&'d str, usize>,
}

impl<'d> Fields<'d> {
    pub(super) fn named(&self, name: &str) -> Option<&Field<'d>> {
        self.positions.get(name).map(|position| &self.list[*position])
    }

    pub(super) fn named_mut(&mut self, name: &str) -> Option<&mut Field<'d>> {
        self.positions.get(name).map(|position| &mut self.list[*position])
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Field<'d>> {
        self.list.iter_mut()
    }

    pub(super) fn push(&mut self, field: Field<'d>) {
        self.positions.insert(field.name, self.list.len());
        self.list.push(field);
    }

    /// Adds fields, and combines the schemas of those that already exist.
    pub(super) fn merge(mut self, added: Self, combine: fn(Schema<'d>, Schema<'d>) -> Schema<'d>) -> Self {
        for field in added.list {
            match self.named_mut(field.name) {
                Some(existing) => {
                    existing.is_required |= field.is_required;
                    existing.schema = combine(std::mem::take(&mut existing.schema), field.schema);
                }
                None => self.push(field),
            }
        }
        self
    }

    /// Combines the fields of two variants.
    pub(super) fn unite(mut self, mut later: Self) -> Self {
        // A field stays required only if both variants require it.
        for field in &mut self.list {
            let other = later.named(field.name);
            if field.is_required && !other.is_some_and(|other| other.is_required) {
                field.is_required = false;
                field.variants = Variants::RequiredByFirst;
            } else if other.is_none() && field.variants == Variants::All {
                field.variants = Variants::Some;
            }
        }

        // These flags only affect the fields that the first variant lacks. A shared field keeps its flags.
        for field in &mut later.list {
            field.is_required = false;
            field.variants = Variants::Some;
        }
        self.merge(later, Schema::unite)
    }
}

impl<'d> Deref for Fields<'d> {
    type Target = [Field<'d>];

    fn deref(&self) -> &Self::Target {
        &self.list
    }
}
