//! Widens the unions and enums that the Python SDK cannot handle.
//!
//! Other languages follow the schema, except that Go always uses `any`. Pulumi's Python runtime (`pulumi` 3.272)
//! reduces each annotation to one type and converts values according to that type:
//!
//! | Annotation | Reduced to | String or number | Object | List |
//! |---|---|---|---|---|
//! | `Union[str, float]` | itself | works | – | – |
//! | `Union[str, Mapping[str, Any]]` | `str` (mistaken for an input type and its dict) | works | input: works; output: `AssertionError` | – |
//! | `Union[str, Sequence[str]]` | itself | works | – | `AssertionError`, "Expected 'list'" |
//! | `Any` | nothing | works | works | works |
//!
//! An input union is therefore widened if it contains a list, and an output union if it contains a list or an object.
//! Values are still validated before any operation runs.
//!
//! Python raises `ValueError` for an output that its enum does not list. A refresh or an import can put the server's
//! value into any output, so an enum output is widened to its primitive type.
//!
//! Inputs and outputs share object types, so a type is split when only its output needs widening. Top-level function
//! arguments are not converted and need no widening.
//!
//! Source: `unwrap_type` in `_types.py`; `translate_output_properties`, `serialize_property` and
//! `_get_list_element_type` in `runtime/rpc.py`. Tested by `tests/languages/programs/infra.py`.

use std::collections::{BTreeMap, BTreeSet};

use crate::package::spec::{ComplexTypeSpec, ObjectTypeSpec, PackageSpec, PropertySpec, ReturnSpec, TypeSpec};

/// The suffix of a type's output variant. No generated helper class uses it.
const OUTPUT_SUFFIX: &str = "Returned";

/// Whether values are inputs or outputs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Input,
    Output,
}

/// Widens the types that Python cannot handle.
pub(crate) fn widen(spec: &mut PackageSpec) {
    let types = std::mem::take(&mut spec.types);
    let mut widener = UnionWidener { types: &types, variants: BTreeMap::new() };

    // Outputs support fewer unions than inputs, so a type that both use may need a separate output variant.
    let inputs = widener.reachable_tokens(root_types(spec, Direction::Input));
    let outputs = widener.reachable_tokens(root_types(spec, Direction::Output));
    widener.variants = widener.output_variants(inputs.intersection(&outputs));

    for resource in spec.resources.values_mut() {
        widener.widen_properties(resource.properties.values_mut(), Direction::Output);
        widener.widen_properties(resource.input_properties.values_mut(), Direction::Input);
        if let Some(state) = &mut resource.state_inputs {
            widener.widen_properties(state.properties.values_mut(), Direction::Input);
        }
    }

    // Python does not convert top-level function arguments, so only the results need widening.
    for function in spec.functions.values_mut() {
        match &mut function.outputs {
            Some(ReturnSpec::Object(object)) => {
                widener.widen_properties(object.properties.values_mut(), Direction::Output)
            }
            Some(ReturnSpec::Value(ty)) => widener.widen_type(ty, Direction::Output),
            None => {}
        }
    }

    // A shared type keeps its token for inputs, and its output variant is added under a new token.
    for (token, ty) in &types {
        let direction = if inputs.contains(token) { Direction::Input } else { Direction::Output };
        spec.types.insert(token.clone(), widener.widen_complex_type(ty, direction));
        if let Some(variant) = widener.variants.get(token) {
            spec.types.insert(variant.clone(), widener.widen_complex_type(ty, Direction::Output));
        }
    }
}

/// The types of all inputs or all outputs.
fn root_types(spec: &PackageSpec, direction: Direction) -> Vec<&TypeSpec> {
    let mut properties: Vec<&PropertySpec> = Vec::new();
    let mut types = Vec::new();

    match direction {
        Direction::Input => {
            properties.extend(spec.config.variables.values());
            properties.extend(spec.provider.input_properties.values());

            for resource in spec.resources.values() {
                properties.extend(resource.input_properties.values());
                properties.extend(resource.state_inputs.iter().flat_map(|state| state.properties.values()));
            }
            for function in spec.functions.values() {
                properties.extend(function.inputs.iter().flat_map(|inputs| inputs.properties.values()));
            }
        }
        Direction::Output => {
            for resource in spec.resources.values() {
                properties.extend(resource.properties.values());
            }
            for function in spec.functions.values() {
                match &function.outputs {
                    Some(ReturnSpec::Object(object)) => properties.extend(object.properties.values()),
                    Some(ReturnSpec::Value(ty)) => types.push(ty),
                    None => {}
                }
            }
        }
    }

    types.extend(properties.into_iter().map(|property| &property.ty));
    types
}

struct UnionWidener<'t> {
    /// The package's original types.
    types: &'t BTreeMap<String, ComplexTypeSpec>,
    /// Maps input types to their output variants.
    variants: BTreeMap<String, String>,
}

impl UnionWidener<'_> {
    fn resolve_object(&self, ty: &TypeSpec) -> Option<&ObjectTypeSpec> {
        match self.types.get(ty.token()?)? {
            ComplexTypeSpec::Object(object) => Some(object),
            ComplexTypeSpec::Enum(_) => None,
        }
    }

    fn reachable_tokens(&self, types: Vec<&TypeSpec>) -> BTreeSet<String> {
        let mut reached = BTreeSet::new();
        let mut pending = types;
        while let Some(ty) = pending.pop() {
            pending.extend(ty.children());

            let Some(token) = ty.token() else { continue };
            let Some(definition) = self.types.get(token) else { continue };
            if reached.insert(token.to_owned())
                && let ComplexTypeSpec::Object(object) = definition
            {
                pending.extend(object.properties.values().map(|property| &property.ty));
            }
        }

        reached
    }

    /// Finds the shared types that must be split, and assigns a token to each output variant.
    fn output_variants<'a>(&self, shared_tokens: impl Iterator<Item = &'a String>) -> BTreeMap<String, String> {
        let mut taken: BTreeSet<String> = self.types.keys().map(|token| token.to_lowercase()).collect();

        let mut variants = BTreeMap::new();
        for token in shared_tokens {
            // An unsupported type at any depth requires a variant, which must reference the nested type's variant.
            let reachable = self.reachable_tokens(vec![&TypeSpec::named(token)]);
            let needs_variant = reachable
                .iter()
                .filter_map(|token| self.resolve_object(&TypeSpec::named(token)))
                .flat_map(|object| object.properties.values())
                .any(|property| {
                    self.is_unsupported(&property.ty, Direction::Output) || self.opened_enum(&property.ty).is_some()
                });
            if !needs_variant {
                continue;
            }

            let mut variant = format!("{token}{OUTPUT_SUFFIX}");
            while !taken.insert(variant.to_lowercase()) {
                variant.push_str(OUTPUT_SUFFIX);
            }
            variants.insert(token.clone(), variant);
        }

        variants
    }

    /// Whether Python fails on some values of this type, ignoring referenced types.
    fn is_unsupported(&self, ty: &TypeSpec, direction: Direction) -> bool {
        for alternative in ty.alternatives() {
            let is_object = alternative.is_map() || self.resolve_object(alternative).is_some();
            if alternative.is_array() || (direction == Direction::Output && is_object) {
                return true;
            }
        }

        ty.children().any(|child| self.is_unsupported(child, direction))
    }

    /// Returns the output type for an enum or a collection of enums, or `None` if the type needs no change.
    fn opened_enum(&self, ty: &TypeSpec) -> Option<TypeSpec> {
        if ty.is_array() || ty.is_map() {
            let element = self.opened_enum(ty.children().next()?)?;
            return Some(if ty.is_array() { TypeSpec::array(element) } else { TypeSpec::map(element) });
        }

        match self.types.get(ty.token()?)? {
            ComplexTypeSpec::Enum(definition) => Some(definition.ty.clone()),
            ComplexTypeSpec::Object(_) => None,
        }
    }

    fn widen_type(&self, ty: &mut TypeSpec, direction: Direction) {
        if direction == Direction::Output
            && let Some(variant) = ty.token().and_then(|token| self.variants.get(token))
        {
            *ty = TypeSpec::named(variant);
        }

        if !ty.alternatives().is_empty() && self.is_unsupported(ty, direction) {
            *ty = TypeSpec::any();
        }

        for child in ty.children_mut() {
            self.widen_type(child, direction);
        }
    }

    fn widen_properties<'p>(&self, properties: impl Iterator<Item = &'p mut PropertySpec>, direction: Direction) {
        for property in properties {
            if direction == Direction::Output
                && let Some(primitive) = self.opened_enum(&property.ty)
            {
                property.ty = primitive;
            }

            self.widen_type(&mut property.ty, direction);
        }
    }

    fn widen_complex_type(&self, ty: &ComplexTypeSpec, direction: Direction) -> ComplexTypeSpec {
        let mut ty = ty.clone();
        if let ComplexTypeSpec::Object(object) = &mut ty {
            self.widen_properties(object.properties.values_mut(), direction);
        }
        ty
    }
}
