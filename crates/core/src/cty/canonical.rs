//! Builds canonical collections for the decoders.

use std::sync::Arc;

use super::{ObjectType, Type, Value, ValueKind};

/// Builds a list from decoded elements.
pub(super) fn build_list(element: &Type, mut items: Vec<Value>) -> Value {
    let element = infer_element_type(element, &mut items.iter_mut());
    Value::list(element, items)
}

/// Builds a set from decoded elements.
pub(super) fn build_set(element: &Type, mut items: Vec<Value>) -> Value {
    let element = infer_element_type(element, &mut items.iter_mut());
    Value::set(element, items)
}

/// Builds a map from decoded entries with normalised keys. The last duplicate key wins.
pub(super) fn build_map(element: &Type, mut entries: Vec<(Arc<str>, Value)>) -> Value {
    let element = infer_element_type(element, &mut entries.iter_mut().map(|(_, value)| value));
    ValueKind::Map(element, Arc::new(entries.into_iter().collect())).into()
}

/// Infers a dynamic element type from the elements, as go-cty does. Untyped nulls and unknowns take that type. If the
/// elements differ, go-cty panics; here the element type stays dynamic and each element keeps its own type.
fn infer_element_type(declared: &Type, items: &mut dyn Iterator<Item = &mut Value>) -> Type {
    if !declared.has_dynamic() {
        return declared.clone();
    }

    let mut common: Option<Type> = None;
    let mut untyped = Vec::new();
    for item in items {
        let ty = item.ty();
        if ty == Type::Dynamic {
            untyped.push(item);
        } else if common.as_ref().is_some_and(|common| *common != ty) {
            return declared.clone();
        } else {
            common = Some(ty);
        }
    }

    let Some(common) = common else { return declared.clone() };
    for item in untyped {
        let typed = if item.is_null() { Value::null(common.clone()) } else { Value::unknown(common.clone()) };
        *item = typed.with_marks(item.marks());
    }

    common
}

/// Returns the error message for an object that lacks some of its attributes.
pub(super) fn missing_attributes_message(object: &ObjectType, has: impl Fn(&str) -> bool) -> String {
    let missing: Vec<String> =
        object.attributes.keys().filter(|name| !has(name)).map(|name| format!("{name:?}")).collect();

    match missing.as_slice() {
        [name] => format!("missing attribute {name}"),
        names => format!("missing attributes {}", names.join(", ")),
    }
}
