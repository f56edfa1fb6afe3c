//! Renames the fields inside a dynamic value for which SDKs declare an object type.
//!
//! The provider uses the script's names in inputs, and Terraform's names in outputs. Pulumi's names are the script's,
//! except where SDKs reserve a name, such as `values`.
//!
//! Nothing else changes: an unset field stays absent, and undeclared fields are left for the provider to validate.

use denobridge_sdk_gen::{Field, ObjectNames, Shape};

use crate::property_value::{Output, PropertyMap, PropertyValue};

/// The names that a value should have.
#[derive(Clone, Copy)]
pub(super) enum Spelling {
    Pulumi,
    Script,
    Terraform,
}

/// Returns `true` if stored `outputs` have a field inside a dynamic value under a name that programs do not read.
pub(crate) fn has_outdated_names(outputs: &PropertyMap, names: &ObjectNames) -> bool {
    names.fields().filter(|field| field.ty.has_dynamic()).any(|field| {
        let Some(stored) = outputs.get(&*field.pulumi) else { return false };

        let mut renamed = stored.clone();
        rename(&mut renamed, names.sdk_shape(field), Spelling::Pulumi);
        renamed != *stored
    })
}

/// Renames the declared fields of `value` at any depth.
pub(super) fn rename(value: &mut PropertyValue, shape: &Shape, spelling: Spelling) {
    match (value, shape) {
        (PropertyValue::Secret(inner) | PropertyValue::Output(Output { value: Some(inner), .. }), _) => {
            rename(inner, shape, spelling);
        }
        (PropertyValue::Object(entries), Shape::Object(names)) => rename_fields(entries, names, spelling),
        (PropertyValue::Object(entries), Shape::Map(element)) => {
            for entry in entries.values_mut() {
                rename(entry, element, spelling);
            }
        }
        (PropertyValue::Array(items), Shape::List(element)) => {
            for item in items {
                rename(item, element, spelling);
            }
        }
        _ => {}
    }
}

fn rename_fields(entries: &mut PropertyMap, names: &ObjectNames, spelling: Spelling) {
    for key in entries.keys().cloned().collect::<Vec<_>>() {
        let Some(field) = find_field(names, &key) else { continue };
        let Some(mut value) = entries.remove(&key) else { continue };
        rename(&mut value, names.sdk_shape(field), spelling);

        let name = match spelling {
            Spelling::Pulumi => &field.pulumi,
            Spelling::Script => &field.script,
            Spelling::Terraform => &field.terraform,
        };

        // If two spellings are set, keep both, so that neither value is lost.
        let key = if entries.contains_key(&**name) { key } else { name.to_string() };
        entries.insert(key, value);
    }
}

/// Finds a field by any of its names, because an input keeps the spelling of its configuration or import.
fn find_field<'n>(names: &'n ObjectNames, key: &str) -> Option<&'n Field> {
    names.by_script(key).or_else(|| names.by_pulumi(key)).or_else(|| names.by_terraform(key))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use denobridge_core::cty::{Marks, Type, Value};
    use denobridge_core::schema::{Annotations, Attribute, Block, Nesting, ProviderSchema, Schema};
    use denobridge_sdk_gen::names::DeclaredObject;
    use denobridge_sdk_gen::{ComponentKind, PackageOptions, Refinements, generate};

    use super::*;
    use crate::naming::python_names;
    use crate::translate::inputs::{self, Origin};
    use crate::translate::outputs;
    use crate::translate::tests::attribute;

    fn scripted(terraform: &str, script: &str, ty: Type) -> Attribute {
        let annotations = Annotations { script_name: Some(script.into()), ..Annotations::default() };
        Attribute { annotations: Some(Arc::new(annotations)), ..attribute(terraform, ty) }
    }

    /// The names of a resource whose dynamic attribute `pools` is declared as a list of objects.
    fn names() -> Arc<ObjectNames> {
        names_with(scripted("pools", "pools", Type::Dynamic))
    }

    fn names_with(pools_attribute: Attribute) -> Arc<ObjectNames> {
        let attributes = vec![
            scripted("max_nodes", "maxNodes", Type::Number),
            scripted("values", "values", Type::Dynamic),
            scripted("zone", "zone", Type::String),
        ];
        let pools = DeclaredObject { collections: vec![Nesting::List], attributes, ..DeclaredObject::default() };

        let mut refinements = Refinements::default();
        let resource = (ComponentKind::Resource, "p_r".to_owned());
        refinements.component_objects.insert(resource, [("pools".into(), pools)].into());

        let block = Block { attributes: vec![pools_attribute], ..Block::default() };
        let resources = [("p_r".into(), Schema { version: 0, block })].into();
        let schema = ProviderSchema { resources, ..ProviderSchema::default() };
        let options = PackageOptions { name: "p".to_owned(), version: "1.0.0".to_owned(), ..PackageOptions::default() };

        let package = generate(&schema, &options, &refinements).unwrap();
        Arc::clone(&package.names.resource("p:index:R").unwrap().fields)
    }

    fn object<const N: usize>(entries: [(&str, PropertyValue); N]) -> PropertyValue {
        PropertyValue::Object(entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect())
    }

    fn with_pool(pool: PropertyValue) -> PropertyMap {
        PropertyMap::from([("pools".to_owned(), PropertyValue::Array(vec![pool]))])
    }

    #[test]
    fn reserved_names_round_trip() {
        let free_form = object([("max_nodes", "kept".into())]);
        let pool = object([("maxNodes", PropertyValue::Unknown), ("valuesValue", free_form), ("extra", "x".into())]);
        let properties = with_pool(pool.into_secret());

        let (value, errors) = inputs::root(&properties, &names(), Origin::Program);

        let expected = Value::object([
            ("maxNodes", Value::unknown(Type::Dynamic)),
            ("values", Value::object([("max_nodes", Value::string("kept"))])),
            ("extra", Value::string("x")),
        ]);
        assert_eq!(errors, []);
        assert_eq!(value, Value::object([("pools", Value::tuple([expected.with_marks(Marks::SECRET)]))]));
        assert_eq!(outputs::root(&value, &names()), properties);
    }

    #[test]
    fn outputs_keep_terraform_names() {
        let names =
            names_with(Attribute { optional: false, computed: true, ..scripted("pools", "pools", Type::Dynamic) });
        let pool = Value::object([("max_nodes", Value::string("3"))]);
        let state = Value::object([("pools", Value::tuple([pool]))]);

        let properties = outputs::root(&state, &names);
        assert_eq!(properties, with_pool(object([("maxNodes", "3".into())])));
        assert_eq!(inputs::root(&properties, &names, Origin::State).0, state);
    }

    #[test]
    fn translates_python_names_in_arguments() {
        let mut arguments = with_pool(object([("values_value", "a".into())]));
        python_names::translate_object(&mut arguments, &names());

        assert_eq!(arguments, with_pool(object([("valuesValue", "a".into())])));
    }
}
