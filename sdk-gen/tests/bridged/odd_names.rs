//! A provider with attribute names that are not identifiers, in every kind of component.

use denobridge_core::cty::Type;
use denobridge_core::schema::{
    Attribute, Block, Description, FunctionParameter, FunctionSignature, ProviderSchema, Schema,
};
use denobridge_sdk_gen::{BasePlugin, BridgedOptions, Repairs};

pub fn options() -> BridgedOptions {
    let base = BasePlugin { name: "denobridge".to_owned(), version: "1.0.0".to_owned(), parameter: b"{}".to_vec() };
    BridgedOptions {
        parameterization: Some(base),
        repairs: Repairs::all().with_identifiers(true),
        ..BridgedOptions::new("odd", "1.0.0")
    }
}

pub fn component<'n>(attributes: impl IntoIterator<Item = (&'n str, Type)>) -> Schema {
    let attributes = attributes.into_iter().map(|(name, ty)| Attribute { optional: true, ..Attribute::new(name, ty) });
    Schema { version: 0, block: Block { attributes: attributes.collect(), ..Block::default() } }
}

pub fn provider() -> ProviderSchema {
    let names = ["with-dash", "with_dash", "6qi", "a.b", "$ref", "$id", "@class", "two words", "größe"];
    let strings = names.map(|name| (name, Type::String));
    let leaf = Type::object(strings.clone());
    let nested = [("x-rule", Type::list(Type::object([("3d", leaf.clone())]))), ("café", Type::map(leaf.clone()))];
    let schema = component(strings.into_iter().chain(nested));
    let parameter = |name: &str, ty| FunctionParameter {
        name: name.into(),
        ty,
        allow_null: false,
        allow_unknown: false,
        description: Description::default(),
    };
    let function = FunctionSignature {
        parameters: vec![parameter("1st-input", Type::String), parameter("$func", Type::String)],
        variadic: Some(parameter("more...", Type::String)),
        returns: Type::object([("x-result", leaf)]),
        summary: "Parses the input.".to_owned(),
        description: Description::default(),
        deprecation: None,
    };
    let components = || [("odd_thing".into(), schema.clone())].into();
    ProviderSchema {
        provider: schema.clone(),
        resources: components(),
        data_sources: components(),
        ephemeral_resources: components(),
        actions: components(),
        list_resources: components(),
        functions: [("parse_input".into(), function)].into(),
        ..ProviderSchema::default()
    }
}
