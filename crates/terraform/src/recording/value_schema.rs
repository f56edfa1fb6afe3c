//! Looks up the schema types of the values in a message.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::mark_sensitive;
use denobridge_core::schema::{Block, ProviderSchema, Schema};

/// The RPC and component that a message belongs to.
#[derive(Clone, Copy)]
pub(super) struct MessageContext<'a> {
    pub schema: &'a ProviderSchema,
    /// The RPC name in either protocol.
    pub procedure: &'a str,
    /// The component's type name, or the function's name; empty for the provider.
    pub name: &'a str,
}

/// The schema of a value.
pub(super) enum ValueSchema<'a> {
    Component(&'a Schema),
    Plain(Type),
}

impl ValueSchema<'_> {
    pub(super) fn ty(&self) -> Type {
        match self {
            Self::Component(schema) => schema.implied_type(),
            Self::Plain(ty) => ty.clone(),
        }
    }

    pub(super) fn block(&self) -> Option<&Block> {
        match self {
            Self::Component(schema) => Some(&schema.block),
            Self::Plain(_) => None,
        }
    }

    /// Marks the parts of a value that the schema declares sensitive.
    pub(super) fn apply_marks(&self, value: Value) -> Value {
        match self.block() {
            Some(block) => mark_sensitive(block, &value),
            None => value,
        }
    }
}

impl<'a> MessageContext<'a> {
    /// Returns the schema of a field's value. `index` selects an element of a repeated field.
    pub(super) fn field_schema(&self, field: &str, index: usize) -> Option<ValueSchema<'a>> {
        let plain = |ty: &Type| Some(ValueSchema::Plain(ty.clone()));

        match field {
            "provider_meta" => self.schema.provider_meta.as_ref().map(ValueSchema::Component),
            "identity_data" => {
                let identity = self.schema.identities.get(self.name)?;
                Some(ValueSchema::Plain(identity.implied_type()))
            }
            "include_resource_object" => plain(&Type::Bool),
            "limit" => plain(&Type::Number),
            "arguments" => {
                let signature = self.schema.functions.get(self.name)?;
                let parameter = signature.parameters.get(index).or(signature.variadic.as_ref())?;
                plain(&parameter.ty)
            }
            "result" if self.procedure == "CallFunction" => plain(&self.schema.functions.get(self.name)?.returns),
            "resource_object" => self.schema.resources.get(self.name).map(ValueSchema::Component),
            _ => self.component_schema().map(ValueSchema::Component),
        }
    }

    fn component_schema(&self) -> Option<&'a Schema> {
        let Self { schema, procedure, name } = *self;
        match procedure {
            "ValidateProviderConfig" | "PrepareProviderConfig" | "ConfigureProvider" | "Configure" => {
                Some(&schema.provider)
            }
            _ if procedure.contains("Data") => schema.data_sources.get(name),
            _ if procedure.contains("Ephemeral") => schema.ephemeral_resources.get(name),
            _ if procedure.contains("ListResource") => schema.list_resources.get(name),
            _ if procedure.contains("Action") => schema.actions.get(name),
            _ if procedure.contains("StateStore") => schema.state_stores.get(name),
            _ => schema.resources.get(name),
        }
    }
}
