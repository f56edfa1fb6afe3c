//! Type unification, following go-cty.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::sync::Arc;

use super::convert::{ConversionMode, is_convertible};
use super::{ObjectType, Type};

/// Finds the most general common type, if any. `unsafe_conversions` allows conversions that can fail.
#[must_use]
pub fn unify(types: &[Type], unsafe_conversions: bool) -> Option<Type> {
    let mode = if unsafe_conversions { ConversionMode::Unsafe } else { ConversionMode::Safe };
    unify_iter(types.iter(), mode)
}

/// Like [`unify`]. Deduplicates the types first, because the search takes quadratic time.
pub(super) fn unify_iter<'t>(types: impl Iterator<Item = &'t Type>, mode: ConversionMode) -> Option<Type> {
    let mut seen = BTreeSet::new();
    let types: Vec<&Type> = types.filter(|ty| seen.insert(*ty)).collect();
    if types.is_empty() {
        return None;
    }

    match unify_by_kind(&types, mode) {
        UnifyResult::Done(result) => result,
        UnifyResult::Continue => most_general_type(&types, mode),
    }
}

/// The result of unifying types of one kind.
enum UnifyResult {
    /// The final result.
    Done(Option<Type>),
    /// Continue searching among the given types.
    Continue,
}

impl UnifyResult {
    /// Stops the search if a type was found.
    fn from_option(unified: Option<Type>) -> Self {
        match unified {
            Some(ty) => Self::Done(Some(ty)),
            None => Self::Continue,
        }
    }
}

/// Unifies types of the same or compatible kinds. The result may be a type that is not in `types`.
fn unify_by_kind(types: &[&Type], mode: ConversionMode) -> UnifyResult {
    let count = |is_kind: fn(&Type) -> bool| types.iter().filter(|ty| is_kind(ty)).count();
    let maps = count(|ty| matches!(ty, Type::Map(_)));
    let lists = count(|ty| matches!(ty, Type::List(_)));
    let sets = count(|ty| matches!(ty, Type::Set(_)));
    let objects = count(|ty| matches!(ty, Type::Object(_)));
    let tuples = count(|ty| matches!(ty, Type::Tuple(_)));
    let dynamics = count(|ty| matches!(ty, Type::Dynamic));

    // Checks whether the counted kinds cover every type that is not dynamic.
    let only = |kinds: usize| kinds + dynamics == types.len();
    let or_dynamic = |unify: &dyn Fn() -> Option<Type>| {
        // The result depends on the concrete types of the dynamic values.
        let unified = if dynamics > 0 { Some(Type::Dynamic) } else { unify() };
        UnifyResult::Done(unified)
    };

    if maps > 0 && only(maps) {
        or_dynamic(&|| unify_collections(Type::map, types, mode))
    } else if maps > 0 && only(maps + objects) {
        // Treat the objects as maps. If that fails, the caller searches among the given types.
        let unified = unify_via_collection(types, |ty| matches!(ty, Type::Object(_)), objects_to_map, mode);
        UnifyResult::from_option(unified)
    } else if lists > 0 && only(lists) {
        or_dynamic(&|| unify_collections(Type::list, types, mode))
    } else if lists > 0 && only(lists + tuples) {
        // Likewise, treat the tuples as lists.
        let unified = unify_via_collection(types, |ty| matches!(ty, Type::Tuple(_)), tuples_to_list, mode);
        UnifyResult::from_option(unified)
    } else if sets > 0 && only(sets) {
        or_dynamic(&|| unify_collections(Type::set, types, mode))
    } else if objects > 0 && only(objects) {
        or_dynamic(&|| unify_objects(types, mode))
    } else if tuples > 0 && only(tuples) {
        or_dynamic(&|| unify_tuples(types, mode))
    } else if objects > 0 && tuples > 0 {
        // No type can hold both an object and a tuple.
        UnifyResult::Done(None)
    } else {
        // For primitives and other mixtures, the caller picks the most general of the given types.
        UnifyResult::Continue
    }
}

/// Returns `ty` if all of `types` convert to it.
fn try_common_type(types: &[&Type], ty: Type, mode: ConversionMode) -> Option<Type> {
    types.iter().all(|source| is_convertible(source, &ty, mode)).then_some(ty)
}

fn unify_collections(collection: fn(Type) -> Type, types: &[&Type], mode: ConversionMode) -> Option<Type> {
    let element = unify_iter(types.iter().filter_map(|ty| ty.element()), mode)?;
    try_common_type(types, collection(element), mode)
}

/// Unifies the objects or tuples in `types` to a collection, then unifies that collection with the remaining types.
///
/// Returns `None` if either step fails, or if the result is not the same kind of collection.
fn unify_via_collection(
    types: &[&Type],
    is_structure: fn(&Type) -> bool,
    to_collection: fn(&[&Type], ConversionMode) -> Option<Type>,
    mode: ConversionMode,
) -> Option<Type> {
    let structures: Vec<&Type> = types.iter().copied().filter(|ty| is_structure(ty)).collect();
    let collection = to_collection(&structures, mode)?;

    let replaced = types.iter().map(|ty| if is_structure(ty) { &collection } else { *ty });
    let unified = unify_iter(replaced, mode)?;

    let is_same_kind = std::mem::discriminant(&unified) == std::mem::discriminant(&collection);
    is_same_kind.then_some(unified)
}

/// Unifies objects attribute by attribute if they have the same attribute names, and to a map otherwise.
fn unify_objects(types: &[&Type], mode: ConversionMode) -> Option<Type> {
    let objects: Vec<&ObjectType> = types.iter().filter_map(|ty| ty.as_object()).collect();
    let (first, rest) = objects.split_first()?;
    if rest.iter().any(|object| !object.attributes.keys().eq(first.attributes.keys())) {
        return objects_to_map(types, mode);
    }

    let mut attributes = Vec::with_capacity(first.attributes.len());
    for name in first.attributes.keys() {
        let attribute_types = objects.iter().filter_map(|object| object.attributes.get(name));
        // If one attribute does not unify, falling back to a map would fail too.
        let unified = unify_iter(attribute_types, mode)?;
        attributes.push((Arc::clone(name), unified));
    }

    try_common_type(types, Type::object(attributes), mode).or_else(|| objects_to_map(types, mode))
}

fn objects_to_map(types: &[&Type], mode: ConversionMode) -> Option<Type> {
    let attributes = types.iter().filter_map(|ty| ty.as_object()).flat_map(|object| object.attributes.values());
    let element = unify_iter(attributes, mode)?;
    try_common_type(types, Type::map(element), mode)
}

/// Unifies tuples element by element if they have the same length, and to a list otherwise.
fn unify_tuples(types: &[&Type], mode: ConversionMode) -> Option<Type> {
    let tuples: Vec<&[Type]> = types.iter().filter_map(|ty| tuple_elements(ty)).collect();
    let (first, rest) = tuples.split_first()?;
    if rest.iter().any(|tuple| tuple.len() != first.len()) {
        return tuples_to_list(types, mode);
    }

    let mut elements = Vec::with_capacity(first.len());
    for index in 0..first.len() {
        let element_types = tuples.iter().filter_map(|tuple| tuple.get(index));
        elements.push(unify_iter(element_types, mode)?);
    }

    try_common_type(types, Type::tuple(elements), mode).or_else(|| tuples_to_list(types, mode))
}

fn tuples_to_list(types: &[&Type], mode: ConversionMode) -> Option<Type> {
    let elements = types.iter().filter_map(|ty| tuple_elements(ty)).flatten();
    let element = unify_iter(elements, mode)?;
    try_common_type(types, Type::list(element), mode)
}

fn tuple_elements(ty: &Type) -> Option<&[Type]> {
    match ty {
        Type::Tuple(elements) => Some(elements),
        _ => None,
    }
}

/// Returns the most general type in `types` that all the others convert to.
fn most_general_type(types: &[&Type], mode: ConversionMode) -> Option<Type> {
    let candidates = sort_by_generality(types);
    candidates.into_iter().find_map(|candidate| try_common_type(types, candidate.clone(), mode))
}

/// Sorts types topologically from most to least general, breaking ties by their input order.
fn sort_by_generality<'t>(types: &[&'t Type]) -> Vec<&'t Type> {
    // Build a graph with an edge from each type to every less general type.
    let mut less_general: Vec<Vec<usize>> = vec![Vec::new(); types.len()];
    let mut in_degree = vec![0_usize; types.len()];
    for left in 0..types.len() {
        for right in left + 1..types.len() {
            match compare_generality(types[left], types[right]) {
                Ordering::Less => {
                    less_general[left].push(right);
                    in_degree[right] += 1;
                }
                Ordering::Greater => {
                    less_general[right].push(left);
                    in_degree[left] += 1;
                }
                Ordering::Equal => {}
            }
        }
    }

    // Sort the graph with Kahn's algorithm, using the unvisited tail of `order` as the queue.
    let mut order: Vec<usize> = (0..types.len()).filter(|index| in_degree[*index] == 0).collect();
    let mut next = 0;
    while let Some(&index) = order.get(next) {
        next += 1;
        for &other in &less_general[index] {
            in_degree[other] -= 1;
            if in_degree[other] == 0 {
                order.push(other);
            }
        }
    }

    order.into_iter().map(|index| types[index]).collect()
}

/// Returns `Less` if the left type is more general, and `Equal` if neither is preferred.
fn compare_generality(left: &Type, right: &Type) -> Ordering {
    use Type::{Dynamic, List, Map, Object, Set, String, Tuple};

    match (left, right) {
        (Dynamic, Dynamic) => Ordering::Equal,
        // Prefer concrete types, expecting a dynamic value to match the others.
        (_, Dynamic) => Ordering::Less,
        (Dynamic, _) => Ordering::Greater,
        (String, String) => Ordering::Equal,
        // Every primitive converts to a string.
        (String, right) if right.is_primitive() => Ordering::Less,
        (left, String) if left.is_primitive() => Ordering::Greater,
        (List(left), List(right)) | (Set(left), Set(right)) | (Map(left), Map(right)) => {
            compare_generality(left, right)
        }
        // Lists and maps allow any size, unlike tuples and objects. Sets lose order and duplicates.
        (List(_), Tuple(_)) | (Map(_), Object(_)) | (Tuple(_) | List(_), Set(_)) => Ordering::Less,
        (Tuple(_), List(_)) | (Object(_), Map(_)) | (Set(_), Tuple(_) | List(_)) => Ordering::Greater,
        // Objects and tuples are only comparable if they have the same shape.
        (Object(left), Object(right)) if left.attributes.keys().eq(right.attributes.keys()) => {
            combine_generality(left.attributes.values().zip(right.attributes.values()))
        }
        (Tuple(left), Tuple(right)) if left.len() == right.len() => combine_generality(left.iter().zip(right.iter())),
        _ => Ordering::Equal,
    }
}

/// Compares two structures part by part. A structure is more general if at least one part is more general and no part
/// is less general.
fn combine_generality<'t>(parts: impl Iterator<Item = (&'t Type, &'t Type)>) -> Ordering {
    let mut combined = Ordering::Equal;
    for (left, right) in parts {
        let order = compare_generality(left, right);
        if combined.is_eq() {
            combined = order;
        } else if order.is_ne() && order != combined {
            return Ordering::Equal;
        }
    }

    combined
}
