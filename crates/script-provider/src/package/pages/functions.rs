//! Names the declared fields of dynamic function parameters in their descriptions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::FunctionSignature;

use crate::package::names::snake_case;
use crate::package::schema::{SchemaLocation, Shape, append_sentence, read_value};
use crate::package::{PackageScript, ProviderError};

/// Completes the signatures of the functions that `script` defines.
pub(super) fn list_parameter_fields(
    signatures: &mut BTreeMap<Arc<str>, FunctionSignature>,
    script: &PackageScript,
) -> Result<(), ProviderError> {
    for (name, function) in &script.description.functions {
        let Some(signature) = snake_case(name).and_then(|name| signatures.get_mut(name.as_str())) else { continue };
        let location = SchemaLocation::new(&script.file, "functions").property(name);

        let parameters = signature.parameters.iter_mut().chain(&mut signature.variadic);
        let declarations = function.parameters.iter().chain(&function.variadic);
        for (parameter, declaration) in parameters.zip(declarations) {
            if parameter.ty != Type::Dynamic {
                continue;
            }

            let (shape, ..) = read_value(&declaration.schema, &location)?;
            let paths = Vec::from_iter(field_paths(&shape));
            if !paths.is_empty() {
                append_sentence(&mut parameter.description.text, &format!("Fields: `{}`.", paths.join("`, `")));
            }
        }
    }
    Ok(())
}

/// Returns the dotted paths of the declared fields, at any depth.
fn field_paths(shape: &Shape) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for field in shape.declared_objects().into_iter().flatten() {
        let name = &field.terraform;
        paths.insert(name.to_string());
        paths.extend(field_paths(&field.shape).iter().map(|nested| format!("{name}.{nested}")));
    }
    paths
}
