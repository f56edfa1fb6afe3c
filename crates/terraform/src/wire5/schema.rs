//! Converts schemas to protocol 5 and reports unsupported features.

use std::collections::BTreeMap;

use denobridge_core::{Diagnostic, Diagnostics};

use crate::proto::{tfplugin5 as pb, tfplugin6 as pb6};
use crate::wire6;

/// Converts a provider schema to protocol 5.
///
/// Each attribute or block that requires protocol 6 produces an error. State stores are silently omitted, because
/// protocol 5 hosts cannot configure them.
pub(crate) fn provider_schema(v6: pb6::get_provider_schema::Response) -> pb::get_provider_schema::Response {
    let mut downgrader = SchemaDowngrader::default();

    let action_schemas = v6
        .action_schemas
        .into_iter()
        .map(|(name, action)| {
            let schema = action.schema.map(|schema| downgrader.convert_schema(schema, &format!("action {name:?}")));
            (name, pb::ActionSchema { schema })
        })
        .collect();

    let mut response = pb::get_provider_schema::Response {
        provider: v6.provider.map(|schema| downgrader.convert_schema(schema, "provider configuration")),
        provider_meta: v6.provider_meta.map(|schema| downgrader.convert_schema(schema, "provider metadata")),
        resource_schemas: downgrader.convert_schemas(v6.resource_schemas, "resource type"),
        data_source_schemas: downgrader.convert_schemas(v6.data_source_schemas, "data source"),
        ephemeral_resource_schemas: downgrader
            .convert_schemas(v6.ephemeral_resource_schemas, "ephemeral resource type"),
        list_resource_schemas: downgrader.convert_schemas(v6.list_resource_schemas, "list resource type"),
        action_schemas,
        functions: v6.functions,
        server_capabilities: v6.server_capabilities,
        diagnostics: v6.diagnostics,
    };

    response.diagnostics.extend(wire6::diagnostics(downgrader.diagnostics));
    response
}

/// Collects all unsupported features so that they are reported together.
#[derive(Default)]
struct SchemaDowngrader {
    diagnostics: Diagnostics,
}

impl SchemaDowngrader {
    fn report_unsupported(&mut self, feature: &str, name: &str, location: &str) {
        let detail = format!(
            "{feature} {name:?} in the {location} is not supported by protocol 5, which the client negotiated. \
             Use Terraform 1.0 or later, or OpenTofu, which support protocol 6."
        );
        self.diagnostics.push(Diagnostic::error("Provider requires protocol 6", detail));
    }

    fn convert_schemas(&mut self, schemas: BTreeMap<String, pb6::Schema>, kind: &str) -> BTreeMap<String, pb::Schema> {
        schemas
            .into_iter()
            .map(|(name, schema)| {
                let location = format!("{kind} {name:?}");
                (name, self.convert_schema(schema, &location))
            })
            .collect()
    }

    fn convert_schema(&mut self, schema: pb6::Schema, location: &str) -> pb::Schema {
        let block = schema.block.map(|block| self.convert_block(block, "", location));
        pb::Schema { version: schema.version, block }
    }

    /// Converts a block to protocol 5. `prefix` is the path to the block, including a trailing dot.
    fn convert_block(&mut self, block: pb6::schema::Block, prefix: &str, location: &str) -> pb::schema::Block {
        let attributes =
            block.attributes.into_iter().map(|attribute| self.convert_attribute(attribute, prefix, location)).collect();
        let block_types =
            block.block_types.into_iter().map(|nested| self.convert_nested_block(nested, prefix, location)).collect();

        pb::schema::Block {
            version: block.version,
            attributes,
            block_types,
            description: block.description,
            description_kind: block.description_kind,
            deprecated: block.deprecated,
            deprecation_message: block.deprecation_message,
        }
    }

    fn convert_nested_block(
        &mut self,
        nested: pb6::schema::NestedBlock,
        prefix: &str,
        location: &str,
    ) -> pb::schema::NestedBlock {
        let path = format!("{prefix}{}", nested.type_name);
        let block = nested.block.map(|block| {
            if block.computed {
                self.report_unsupported("The computed block", &path, location);
            }
            self.convert_block(block, &format!("{path}."), location)
        });

        pb::schema::NestedBlock {
            type_name: nested.type_name,
            block,
            // Both protocols use the same enum values for nesting modes.
            nesting: nested.nesting,
            min_items: nested.min_items,
            max_items: nested.max_items,
        }
    }

    fn convert_attribute(
        &mut self,
        attribute: pb6::schema::Attribute,
        prefix: &str,
        location: &str,
    ) -> pb::schema::Attribute {
        if attribute.nested_type.is_some() {
            self.report_unsupported("The nested attribute", &format!("{prefix}{}", attribute.name), location);
        }

        pb::schema::Attribute {
            name: attribute.name,
            r#type: attribute.r#type,
            description: attribute.description,
            required: attribute.required,
            optional: attribute.optional,
            computed: attribute.computed,
            sensitive: attribute.sensitive,
            description_kind: attribute.description_kind,
            deprecated: attribute.deprecated,
            write_only: attribute.write_only,
            deprecation_message: attribute.deprecation_message,
        }
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;

    fn resource(block: pb6::schema::Block) -> pb6::get_provider_schema::Response {
        let schema = pb6::Schema { version: 3, block: Some(block) };
        let resource_schemas = [("tiny_note".to_owned(), schema)].into();
        pb6::get_provider_schema::Response { resource_schemas, ..Default::default() }
    }

    fn nested(name: &str, block: pb6::schema::Block) -> pb6::schema::NestedBlock {
        let nesting = pb6::schema::nested_block::NestingMode::Group.into();
        let type_name = name.to_owned();
        pb6::schema::NestedBlock { type_name, block: Some(block), nesting, min_items: 1, max_items: 2 }
    }

    fn full_attribute() -> pb6::schema::Attribute {
        pb6::schema::Attribute {
            name: "a".to_owned(),
            r#type: "\"string\"".into(),
            nested_type: None,
            description: "what".to_owned(),
            required: true,
            optional: true,
            computed: true,
            sensitive: true,
            description_kind: pb6::StringKind::Markdown.into(),
            deprecated: true,
            write_only: true,
            deprecation_message: "old".to_owned(),
        }
    }

    #[test]
    fn preserves_all_flags() {
        let content = pb6::schema::Block { attributes: vec![full_attribute()], ..Default::default() };
        let root = pb6::schema::Block {
            block_types: vec![nested("b", content)],
            description: "root".to_owned(),
            description_kind: pb6::StringKind::Markdown.into(),
            deprecated: true,
            deprecation_message: "gone".to_owned(),
            ..Default::default()
        };
        let narrowed = provider_schema(resource(root));
        assert_eq!(narrowed.diagnostics, []);
        let schema = &narrowed.resource_schemas["tiny_note"];
        let block = schema.block.as_ref().unwrap();
        assert_eq!((schema.version, block.deprecated, block.deprecation_message.as_str()), (3, true, "gone"));
        let nested = &block.block_types[0];
        assert_eq!(nested.nesting(), pb::schema::nested_block::NestingMode::Group);
        assert_eq!((nested.min_items, nested.max_items), (1, 2));
        let attribute = &nested.block.as_ref().unwrap().attributes[0];
        // Every field is set, so the encoding has each number once; 10 and 11 are what differs from protocol 6.
        assert!(attribute.write_only && attribute.sensitive && attribute.deprecated);
        assert_eq!(attribute.encode_to_vec()[attribute.encoded_len() - 7..], [0x50, 1, 0x5a, 3, b'o', b'l', b'd']);
    }

    #[test]
    fn reports_unsupported_features_with_paths() {
        let object = pb6::schema::Attribute {
            name: "rules".to_owned(),
            nested_type: Some(pb6::schema::Object::default()),
            ..Default::default()
        };
        let inner = pb6::schema::Block { attributes: vec![object], computed: true, ..Default::default() };
        let outer = pb6::schema::Block { block_types: vec![nested("inner", inner)], ..Default::default() };
        let root = pb6::schema::Block { block_types: vec![nested("outer", outer)], ..Default::default() };
        let narrowed = provider_schema(resource(root));
        let messages: Vec<_> = narrowed
            .diagnostics
            .iter()
            .map(|diagnostics| diagnostics.detail.split(" is not supported").next().unwrap())
            .collect();
        let expected = [
            "The computed block \"outer.inner\" in the resource type \"tiny_note\"",
            "The nested attribute \"outer.inner.rules\" in the resource type \"tiny_note\"",
        ];
        assert_eq!(messages, expected);
        assert!(
            narrowed.diagnostics.iter().all(|diagnostics| diagnostics.severity() == pb6::diagnostic::Severity::Error)
        );
    }
}
