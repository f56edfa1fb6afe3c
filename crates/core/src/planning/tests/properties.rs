//! For any schema, state and configuration, the proposed state is a valid plan and a valid apply result.

use proptest::prelude::*;

use super::*;
use crate::planning::rules::{apply_result, final_plan, object_conforms, plan_result};
use crate::planning::{Action, decide_action, proposed_new_state, write_only_nulled};
use crate::schema::AttributeType;

fn any_flags() -> impl Strategy<Value = &'static str> {
    prop_oneof![Just("o"), Just("r"), Just("oc"), Just("c"), Just("os")]
}

fn any_leaf_type() -> impl Strategy<Value = Type> {
    prop_oneof![
        Just(Type::String),
        Just(Type::Bool),
        Just(Type::list(Type::String)),
        Just(Type::set(Type::Bool)),
        Just(Type::map(Type::String)),
    ]
}

fn any_nesting() -> impl Strategy<Value = Nesting> {
    prop_oneof![Just(Nesting::Single), Just(Nesting::List), Just(Nesting::Set), Just(Nesting::Map)]
}

fn any_attributes(depth: u32) -> BoxedStrategy<Vec<Attribute>> {
    let leaf = (any_leaf_type(), any_flags()).prop_map(|(ty, flags)| attribute("", ty, flags));
    let any = if depth == 0 {
        leaf.boxed()
    } else {
        let inner = (any_nesting(), any_flags(), any_attributes(depth - 1));
        prop_oneof![3 => leaf, 1 => inner.prop_map(|(nesting, flags, inner)| nested_attribute("", nesting, flags, inner))].boxed()
    };
    prop::collection::vec(any, 1..4)
        .prop_map(|mut attributes| {
            for (index, attribute) in attributes.iter_mut().enumerate() {
                attribute.name = format!("a{index}").into();
            }
            attributes
        })
        .boxed()
}

pub(super) fn any_schema(depth: u32) -> BoxedStrategy<Block> {
    let blocks = if depth == 0 {
        Just(Vec::new()).boxed()
    } else {
        prop::collection::vec((prop_oneof![any_nesting(), Just(Nesting::Group)], any_schema(depth - 1)), 0..3)
            .prop_map(|blocks| {
                let named = blocks.into_iter().enumerate().map(|(index, (nesting, block))| NestedBlock {
                    name: format!("b{index}").into(),
                    nesting,
                    block,
                    min_items: 0,
                    max_items: 0,
                });
                named.collect()
            })
            .boxed()
    };
    (any_attributes(1), blocks).prop_map(|(attributes, blocks)| block(attributes, blocks)).boxed()
}

/// Which values may be made: a configuration has nulls for computed-only attributes and may have unknowns, a state has
/// neither.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum ValueSource {
    Config,
    State,
}

fn any_value(ty: &Type) -> BoxedStrategy<Value> {
    match ty {
        Type::Bool => any::<bool>().prop_map(Value::bool).boxed(),
        Type::List(element) | Type::Set(element) => {
            let ty = ty.clone();
            prop::collection::vec(any_value(element), 0..3)
                .prop_map(move |items| match &ty {
                    Type::Set(element) => Value::set((**element).clone(), items),
                    _ => Value::list(ty.element().unwrap().clone(), items),
                })
                .boxed()
        }
        Type::Map(element) => {
            let ty = (**element).clone();
            prop::collection::btree_map("[ab]", any_value(element), 0..3)
                .prop_map(move |entries| Value::map(ty.clone(), entries))
                .boxed()
        }
        _ => "[ab]".prop_map(Value::string).boxed(),
    }
}

fn any_attribute_value(attribute: &Attribute, role: ValueSource) -> BoxedStrategy<Value> {
    let ty = attribute.implied_type();
    let null = Just(Value::null(ty.clone()));
    if role == ValueSource::Config && attribute.computed && !attribute.optional {
        return null.boxed();
    }
    let some = match &attribute.ty {
        AttributeType::Plain(ty) => any_value(ty),
        AttributeType::Nested(nested) => {
            any_nested_value(nested.nesting, nested.object_type(), any_object(&nested.attributes, role))
        }
    };
    let unknown = if role == ValueSource::Config { 1 } else { 0 };
    let nulls = if attribute.required { 0 } else { 1 };
    prop_oneof![4 => some, nulls => null, unknown => Just(Value::unknown(ty))].boxed()
}

fn any_object(attributes: &[Attribute], role: ValueSource) -> BoxedStrategy<Value> {
    let names: Vec<_> = attributes.iter().map(|attribute| attribute.name.clone()).collect();
    let values: Vec<_> = attributes.iter().map(|attribute| any_attribute_value(attribute, role)).collect();
    values.prop_map(move |values| Value::object(names.iter().cloned().zip(values))).boxed()
}

fn any_nested_value(nesting: Nesting, ty: Type, object: BoxedStrategy<Value>) -> BoxedStrategy<Value> {
    match nesting {
        Nesting::Single | Nesting::Group => object,
        Nesting::Map => prop::collection::btree_map("[ab]", object, 0..3)
            .prop_map(move |entries| Value::map(ty.clone(), entries))
            .boxed(),
        Nesting::List | Nesting::Set => prop::collection::vec(object, 0..3)
            .prop_map(move |items| match nesting {
                Nesting::Set => Value::set(ty.clone(), items),
                _ => Value::list(ty.clone(), items),
            })
            .boxed(),
    }
}

pub(super) fn any_block_value(schema: &Block, role: ValueSource) -> BoxedStrategy<Value> {
    let names: Vec<_> = schema.blocks.iter().map(|nested| nested.name.clone()).collect();
    let blocks: Vec<_> = schema
        .blocks
        .iter()
        .map(|nested| {
            let ty = nested.block.implied_type();
            let some = any_nested_value(nested.nesting, ty.clone(), any_block_value(&nested.block, role));
            if nested.nesting == Nesting::Single {
                prop_oneof![2 => some, 1 => Just(Value::null(ty))].boxed()
            } else {
                some
            }
        })
        .collect();
    (any_object(&schema.attributes, role), blocks)
        .prop_map(move |(object, blocks)| {
            names.iter().cloned().zip(blocks).fold(object, |object, (name, value)| object.with_attribute(name, value))
        })
        .boxed()
}

fn any_change() -> impl Strategy<Value = (Block, Value, Value)> {
    any_schema(2).prop_flat_map(|mut schema| {
        // At the root only: write-only attributes are not allowed in sets, whose elements would fall together without.
        schema.attributes.push(attribute("secret", Type::String, "ow"));
        let null = Value::null(schema.implied_type());
        let prior = prop_oneof![3 => any_block_value(&schema, ValueSource::State), 1 => Just(null)];
        let config = any_block_value(&schema, ValueSource::Config);
        (Just(schema), prior, config)
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(256))]

    #[test]
    fn proposed_state_is_valid_plan((schema, prior, config) in any_change()) {
        let proposed = proposed_new_state(&schema, &prior, &config);
        prop_assert_eq!(object_conforms(&schema, &proposed), vec![]);
        let planned = write_only_nulled(&schema, &proposed);
        prop_assert_eq!(plan_result(&schema, &prior, &config, &planned), vec![]);
        prop_assert_eq!(decide_action(&schema, &prior, &planned, &[]).violations, vec![]);
    }

    #[test]
    fn plan_is_consistent_with_itself((schema, prior, config) in any_change()) {
        let planned = proposed_new_state(&schema, &prior, &config);
        prop_assert_eq!(final_plan(&schema, (Action::Update, &planned), (Action::Update, &planned)), vec![]);
        let applied = crate::planning::unknowns_as_null(&planned);
        prop_assert_eq!(apply_result(&schema, &planned, &applied), vec![]);
    }

    #[test]
    fn proposed_state_is_idempotent((schema, prior, config) in any_change()) {
        let once = proposed_new_state(&schema, &prior, &config);
        // An element of a set may find another prior element once the first round has filled in computed parts, so
        // only schemas without sets of objects settle at once.
        prop_assume!(!has_object_sets(&schema));
        let twice = proposed_new_state(&schema, &once, &config);
        prop_assert_eq!(once, twice);
    }
}

fn has_object_sets(schema: &Block) -> bool {
    fn has_set_attribute(attributes: &[Attribute]) -> bool {
        attributes.iter().any(|attribute| match &attribute.ty {
            AttributeType::Plain(_) => false,
            AttributeType::Nested(nested) => nested.nesting == Nesting::Set || has_set_attribute(&nested.attributes),
        })
    }
    has_set_attribute(&schema.attributes)
        || schema.blocks.iter().any(|nested| nested.nesting == Nesting::Set || has_object_sets(&nested.block))
}
