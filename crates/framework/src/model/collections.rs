//! Lists, sets, maps and tuples.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::hash::{BuildHasher, Hash};
use std::sync::Arc;

use denobridge_core::cty::{PathStep, Type, Value};
use denobridge_core::planning::keyed_elements;
use denobridge_core::schema::Nesting;

use super::{Checks, FieldRules, ModelError, ModelProblem, ModelValue, Shape, ToValue};

/// Increments the collection depth.
const fn increment_depth(depth: Option<u8>) -> Option<u8> {
    match depth {
        Some(depth) => Some(depth.saturating_add(1)),
        None => None,
    }
}

fn read_elements<T: ModelValue, C: FromIterator<T>>(value: &Value, ty: fn() -> Type) -> Result<C, ModelError> {
    if value.as_elements().is_none() {
        return Err(ModelError::mismatch(value, ty()));
    }

    keyed_elements(value)
        .into_iter()
        .map(|(step, item)| T::from_value(item).map_err(|error| error.within(step)))
        .collect()
}

fn read_entries<T: ModelValue, C: FromIterator<(String, T)>>(value: &Value, ty: fn() -> Type) -> Result<C, ModelError> {
    let entries = value.as_entries().ok_or_else(|| ModelError::mismatch(value, ty()))?;

    entries
        .iter()
        .map(|(key, item)| match T::from_value(item) {
            Ok(item) => Ok((key.to_string(), item)),
            Err(error) => Err(error.within(PathStep::Key(Arc::clone(key)))),
        })
        .collect()
}

macro_rules! collections {
    ($([$($generics:tt)*] $collection:ty: $nesting:ident, $read:ident, |$this:ident| $write:expr;)*) => {$(
        impl<$($generics)*> ToValue for $collection {
            fn to_value(&self) -> Value {
                let $this = self.iter();
                $write
            }
        }

        impl<$($generics)*> ModelValue for $collection {
            type Known = Self;

            const HAS_BLOCKS: bool = T::HAS_BLOCKS;
            const A_MODEL_CANNOT_BE_RECURSIVE: bool = T::A_MODEL_CANNOT_BE_RECURSIVE;
            const MODELS: Option<u8> = increment_depth(T::MODELS);
            const SENSITIVE: bool = T::SENSITIVE;

            fn shape() -> Shape {
                T::shape().collected(Nesting::$nesting)
            }

            fn ty() -> Type {
                Nesting::$nesting.wrap(T::ty())
            }

            fn rules() -> FieldRules {
                FieldRules::collection(T::rules())
            }

            fn from_value(value: &Value) -> Result<Self, ModelError> {
                $read(value, Self::ty)
            }

            fn known(&self) -> Option<&Self> {
                Some(self)
            }

            fn check(value: &Value, checks: &mut Checks) {
                for (step, item) in keyed_elements(value) {
                    checks.at(step, |checks| T::check(item, checks));
                }
            }
        }
    )*};
}

collections! {
    [T: ModelValue] Vec<T>: List, read_elements, |items| Value::list(T::ty(), items.map(T::to_value));
    [T: ModelValue + Ord] BTreeSet<T>: Set, read_elements, |items| Value::set(T::ty(), items.map(T::to_value));
    [T: ModelValue + Eq + Hash, S: BuildHasher + Default] HashSet<T, S>:
        Set, read_elements, |items| Value::set(T::ty(), items.map(T::to_value));
    [T: ModelValue] BTreeMap<String, T>:
        Map, read_entries, |entries| Value::map(T::ty(), entries.map(|(key, item)| (key, item.to_value())));
    [T: ModelValue, S: BuildHasher + Default] HashMap<String, T, S>:
        Map, read_entries, |entries| Value::map(T::ty(), entries.map(|(key, item)| (key, item.to_value())));
}

macro_rules! tuples {
    ($($(($index:tt $part:ident))+ = $count:literal;)*) => {
        $(
            impl<$($part: ModelValue),+> ToValue for ($($part,)+) {
                fn to_value(&self) -> Value {
                    Value::tuple([$(self.$index.to_value()),+])
                }
            }

            impl<$($part: ModelValue),+> ModelValue for ($($part,)+) {
                type Known = Self;

                const HAS_BLOCKS: bool = $($part::HAS_BLOCKS)||+;
                const A_MODEL_CANNOT_BE_RECURSIVE: bool = $($part::A_MODEL_CANNOT_BE_RECURSIVE)&&+;
                const SENSITIVE: bool = $($part::SENSITIVE)||+;

                fn shape() -> Shape {
                    Shape::Plain(Self::ty())
                }

                fn ty() -> Type {
                    Type::tuple([$($part::ty()),+])
                }

                fn from_value(value: &Value) -> Result<Self, ModelError> {
                    let items = value
                        .as_elements()
                        .filter(|items| items.len() == $count)
                        .ok_or_else(|| ModelError::mismatch(value, Self::ty()))?;

                    Ok(($(
                        match items.get($index) {
                            Some(item) => {
                                $part::from_value(item).map_err(|error| error.within(PathStep::Index($index)))?
                            }
                            None => return Err(ModelError::new(ModelProblem::Missing)),
                        },
                    )+))
                }

                fn known(&self) -> Option<&Self> {
                    Some(self)
                }

                fn rules() -> FieldRules {
                    let fields = [$((stringify!($index).into(), $part::rules())),+];
                    FieldRules { fields: fields.into(), ..FieldRules::default() }
                }

                fn check(value: &Value, checks: &mut Checks) {
                    $(
                        if let Some(item) = value.step(&PathStep::Index($index)) {
                            checks.at(PathStep::Index($index), |checks| $part::check(item, checks));
                        }
                    )+
                }
            }
        )*
    };
}

tuples! {
    (0 A) = 1;
    (0 A) (1 B) = 2;
    (0 A) (1 B) (2 C) = 3;
    (0 A) (1 B) (2 C) (3 D) = 4;
}
