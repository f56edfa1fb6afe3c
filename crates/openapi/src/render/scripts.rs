//! Writes the scripts of a resource and of its data source.

use serde_json::json;

use super::options::{change_options, field_mappings, read_options, request_options};
use super::zod::Zod;
use super::{Examples, block, entry, literal, summary};
use crate::resource::{Reading, Resource};

/// Renders a resource. `api` is the export of `_api.ts` that it uses.
pub(crate) fn resource_script<'d>(resource: &Resource<'d>, examples: &Examples<'_, 'd>, zod: Zod, api: &str) -> String {
    // Omit the outputs that have no Zod type from both the state and the field mappings.
    let mut outputs = Vec::new();
    let mut state = Vec::new();
    for output in &resource.outputs {
        if let Some(declaration) = zod.output(output, /* is_resource */ true) {
            outputs.push(output);
            state.push(declaration);
        }
    }

    let mut description = summary(resource.description);
    if description.is_empty() {
        description = format!("Manages one {}.", resource.name.replace('_', " "));
    }

    let mut options = vec![entry("description", &literal(description))];
    options.extend(request_options(resource));
    options.extend(change_options(resource));
    options.extend(field_mappings(resource, resource.props.iter().chain(outputs), zod.is_snake_case));
    options.push("props".to_owned());

    let [first, second] = examples.of(resource).map(literal);
    let props = block(resource.props.iter().map(|prop| zod.prop(prop, &examples.of_prop(resource, prop))));

    let mut script = imports("RestResource", api, &resource.name);
    script += &format!("// The inputs for `denobridge check`.\nconst examples = [\n{first},\n{second},\n];\n\n");
    script += &format!("const props = z.object({props}).meta({{ examples }});\n\n");
    if !state.is_empty() {
        script += &format!("const state = z.object({});\n\n", block(state));
        options.push("state".to_owned());
    }

    options.push("fixes".to_owned());
    script + &format!("export default new RestResource({api}, {});\n", block(options))
}

/// Renders the data source for a resource. `api` is the export of `_api.ts` that it uses.
pub(crate) fn data_source_script(resource: &Resource<'_>, zod: Zod, api: &str) -> String {
    let searches_collection = resource.reading == Reading::Collection;

    // With a lookup, either the object's own ID or its name finds it, and the result has both.
    let own_id = resource.identity.own_part().map(|part| &part.name);
    let alternatives = resource.lookup.as_ref().map(|lookup| [Some(lookup), own_id]).unwrap_or_default();

    // The ID parts that the request needs become props. Other attributes that the API returns form the result.
    let mut keys = Vec::new();
    let mut outputs = Vec::new();
    let mut props = Vec::new();
    let mut result = Vec::new();
    for attribute in resource.attributes() {
        let is_alternative = alternatives.contains(&Some(&attribute.name));
        if is_alternative {
            props.push(zod.alternative(attribute));
        }

        if attribute.is_id_part && !is_alternative {
            if searches_collection || resource.identity.path_names.contains(&attribute.name) {
                keys.push(attribute);
                props.push(zod.prop(attribute, &[]));
            }
        } else if attribute.returned.is_some()
            && let Some(declaration) = zod.output(attribute, /* is_resource */ false)
        {
            outputs.push(attribute);
            result.push(declaration);
        }
    }

    let mut description = format!("Looks up one {}.", resource.name.replace('_', " "));
    let mut metadata = String::new();
    if let Some(lookup) = &resource.lookup {
        description += &format!(" Set either its ID or `{lookup}`.");

        let example = json!({ lookup: { "$ask": format!("the {lookup} of an existing object") } });
        metadata = format!(".meta({})", literal(json!({ "examples": [example] })));
    }

    let mut options = vec![entry("description", &literal(description))];
    options.extend(read_options(resource, searches_collection || resource.lookup.is_some()));
    if let Some(lookup) = &resource.lookup {
        options.push(entry("lookup", &literal(lookup.as_str())));
    }
    options.extend(field_mappings(resource, keys.into_iter().chain(outputs), zod.is_snake_case));
    options.extend(["props", "result", "fixes"].map(str::to_owned));

    let mut script = imports("RestDataSource", api, &resource.name);
    script += &format!("const props = z.object({}){metadata};\n\n", block(props));
    script += &format!("const result = z.object({});\n\n", block(result));
    script + &format!("export default new RestDataSource({api}, {});\n", block(options))
}

fn imports(class: &str, api: &str, name: &str) -> String {
    format!(
        "import {{ {class} }} from \"@denobridge/script-sdk/rest\";\n\
         import {{ z }} from \"zod\";\n\
         import {{ {api} }} from \"./_api.ts\";\n\
         import fixes from \"./{name}.fixes.json\" with {{ type: \"json\" }};\n\n"
    )
}
