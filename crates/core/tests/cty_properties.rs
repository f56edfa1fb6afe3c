#![allow(clippy::unwrap_used, clippy::panic, reason = "a property that cannot be tested must fail")]
//! Property tests for valid values and malformed input.

use denobridge_core::cty::{
    Marks, Number, ObjectType, Refinement, Type, Value, convert, json, msgpack, type_json, unify,
};
use denobridge_core::limits::MAX_DEPTH;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::Index;

/// Where dynamic may occur in a generated type.
#[derive(Clone, Copy, PartialEq)]
enum DynamicPlacement {
    /// Anywhere but inside collections, where decoding settles the element type.
    OutsideCollections,
    Anywhere,
    Nowhere,
}

fn any_type(dynamic: DynamicPlacement, depth: u32) -> BoxedStrategy<Type> {
    let primitive = prop_oneof![Just(Type::String), Just(Type::Number), Just(Type::Bool)];
    if depth == 0 {
        return match dynamic {
            DynamicPlacement::Nowhere => primitive.boxed(),
            _ => prop_oneof![4 => primitive, 1 => Just(Type::Dynamic)].boxed(),
        };
    }
    let part = || any_type(dynamic, depth - 1);
    let inside = if dynamic == DynamicPlacement::OutsideCollections { DynamicPlacement::Nowhere } else { dynamic };
    let element = || any_type(inside, depth - 1);
    prop_oneof![
        2 => any_type(dynamic, 0),
        1 => element().prop_map(Type::list),
        1 => element().prop_map(Type::set),
        1 => element().prop_map(Type::map),
        1 => vec(part(), 0..4).prop_map(Type::tuple),
        2 => btree_map("[a-d]", part(), 0..4).prop_map(Type::object),
    ]
    .boxed()
}

/// As [`any_type`], with optional attributes here and there.
fn any_constraint() -> impl Strategy<Value = Type> {
    fn add_optional_attributes(ty: &Type, choice: u8) -> Type {
        match ty {
            Type::List(element) => Type::list(add_optional_attributes(element, choice)),
            Type::Set(element) => Type::set(add_optional_attributes(element, choice)),
            Type::Map(element) => Type::map(add_optional_attributes(element, choice)),
            Type::Tuple(elements) => {
                Type::tuple(elements.iter().map(|element| add_optional_attributes(element, choice)))
            }
            Type::Object(object) => Type::Object(std::sync::Arc::new(ObjectType {
                attributes: object
                    .attributes
                    .iter()
                    .map(|(name, ty)| (name.clone(), add_optional_attributes(ty, choice)))
                    .collect(),
                optional: object
                    .attributes
                    .keys()
                    .filter(|name| choice & (1 << (name.as_bytes()[0] % 8)) != 0)
                    .cloned()
                    .collect(),
            })),
            primitive => primitive.clone(),
        }
    }
    (any_type(DynamicPlacement::Anywhere, 3), any::<u8>()).prop_map(|(ty, choice)| add_optional_attributes(&ty, choice))
}

fn any_number() -> impl Strategy<Value = Number> {
    prop_oneof![
        any::<i8>().prop_map(|value| Number::from(i64::from(value))),
        any::<i64>().prop_map(Number::from),
        any::<u64>().prop_map(Number::from),
        any::<f64>().prop_filter_map("finite", Number::from_f64),
        "-?[0-9]{1,40}(\\.[0-9]{1,40})?(e-?[0-9]{1,2})?".prop_map(|text| round_trip_number(text.parse().unwrap())),
        // Binary fractions, many of which are exactly a double.
        (any::<i32>(), 0..80i32).prop_map(|(part, places)| {
            round_trip_number(format!("{:.80}", f64::from(part) / 2f64.powi(places)).parse().unwrap())
        }),
    ]
}

/// A number as MessagePack gives it back: what is exactly a double is the double's shortest decimal then.
fn round_trip_number(number: Number) -> Number {
    number.to_wire_f64().and_then(Number::from_f64).unwrap_or(number)
}

fn any_string() -> impl Strategy<Value = String> {
    prop_oneof![any::<String>(), "[ab]{0,2}", "(true|false|1|0|-?[0-9.]{1,4})", "(e\u{301}|ﬁ|\u{1e9b}\u{323}|x){0,40}"]
}

fn any_refinement() -> impl Strategy<Value = Refinement> {
    let number = || proptest::option::of((any_number(), any::<bool>()));
    let prefix = proptest::option::of("[a-z-]{0,20}");
    (any::<bool>(), prefix, number(), number(), proptest::option::of(0..5_u64), proptest::option::of(0..5_u64))
        .prop_map(|(not_null, prefix, number_min, number_max, length_min, length_max)| Refinement {
            not_null,
            string_prefix: prefix.map(Into::into),
            number_min,
            number_max,
            length_min,
            length_max,
        })
        .prop_filter("possible", |refinement| !refinement.excludes_all())
}

/// `nested` is the placement of further dynamic types in the concrete type of a dynamic value.
fn any_value(ty: &Type, nested: DynamicPlacement, with_unknowns: bool) -> BoxedStrategy<Value> {
    let known = known_value(ty, nested, with_unknowns);
    let null = Just(Value::null(ty.clone()));
    if !with_unknowns {
        return prop_oneof![8 => known, 1 => null].boxed();
    }
    let unknown = ty.clone();
    let refined = any_refinement().prop_map(move |refinement| Value::unknown_refined(unknown.clone(), refinement));
    prop_oneof![8 => known, 1 => null, 1 => Just(Value::unknown(ty.clone())), 1 => refined].boxed()
}

fn known_value(ty: &Type, nested: DynamicPlacement, with_unknowns: bool) -> BoxedStrategy<Value> {
    let part = |ty: &Type| any_value(ty, nested, with_unknowns);
    match ty.clone() {
        Type::String => any_string().prop_map(Value::string).boxed(),
        Type::Number => any_number().prop_map(Value::number).boxed(),
        Type::Bool => any::<bool>().prop_map(Value::bool).boxed(),
        // Unbounded nesting would overflow the generator's stack.
        Type::Dynamic => any_type(nested, 2)
            .prop_flat_map(move |ty| any_value(&ty, DynamicPlacement::Nowhere, with_unknowns))
            .boxed(),
        Type::List(element) => {
            vec(part(&element), 0..4).prop_map(move |items| Value::list((*element).clone(), items)).boxed()
        }
        Type::Set(element) => {
            vec(part(&element), 0..4).prop_map(move |items| Value::set((*element).clone(), items)).boxed()
        }
        Type::Map(element) => btree_map(any_string(), part(&element), 0..4)
            .prop_map(move |entries| Value::map((*element).clone(), entries))
            .boxed(),
        Type::Tuple(elements) => elements.iter().map(part).collect::<Vec<_>>().prop_map(Value::tuple).boxed(),
        Type::Object(object) => {
            let names: Vec<_> = object.attributes.keys().cloned().collect();
            let values: Vec<_> = object.attributes.values().map(part).collect();
            values.prop_map(move |values| Value::object(names.iter().cloned().zip(values))).boxed()
        }
    }
}

fn any_typed_value(dynamic: DynamicPlacement, with_unknowns: bool) -> impl Strategy<Value = (Type, Value)> {
    any_type(dynamic, 3).prop_flat_map(move |ty| {
        (Just(ty.clone()), any_value(&ty, DynamicPlacement::OutsideCollections, with_unknowns))
    })
}

/// One change to some bytes.
#[derive(Clone, Debug)]
enum Mutation {
    Replace(Index, u8),
    Insert(Index, u8),
    Remove(Index),
    Truncate(Index),
}

fn any_mutations() -> impl Strategy<Value = Vec<Mutation>> {
    let one = prop_oneof![
        4 => (any::<Index>(), any::<u8>()).prop_map(|(at, byte)| Mutation::Replace(at, byte)),
        1 => (any::<Index>(), any::<u8>()).prop_map(|(at, byte)| Mutation::Insert(at, byte)),
        1 => any::<Index>().prop_map(Mutation::Remove),
        1 => any::<Index>().prop_map(Mutation::Truncate),
    ];
    vec(one, 1..4)
}

fn apply_mutations(mut bytes: Vec<u8>, damage: &[Mutation]) -> Vec<u8> {
    for change in damage {
        if bytes.is_empty() {
            break;
        }
        let length = bytes.len();
        match change {
            Mutation::Replace(at, byte) => bytes[at.index(length)] = *byte,
            Mutation::Insert(at, byte) => bytes.insert(at.index(length), *byte),
            Mutation::Remove(at) => drop(bytes.remove(at.index(length))),
            Mutation::Truncate(at) => bytes.truncate(at.index(length)),
        }
    }
    bytes
}

/// Whether a number in it is another one once MessagePack has had it.
fn has_lossy_number(value: &Value) -> bool {
    value.as_number().is_some_and(|number| round_trip_number(number.clone()) != *number)
        || value.children().any(has_lossy_number)
}

/// Checks that any decoded value round-trips.
fn assert_round_trip(bytes: &[u8], ty: &Type) {
    if let Ok(value) = msgpack::decode(bytes, ty) {
        let again = msgpack::encode(&value, ty).unwrap();
        let read = msgpack::decode(&again, ty).unwrap();
        assert!(read == value || has_lossy_number(&value), "{value:?} became {read:?}");
        assert_eq!(msgpack::decode(&msgpack::encode(&read, ty).unwrap(), ty).unwrap(), read);
        assert_eq!(msgpack::encode(&value, ty).unwrap(), again);
    }
    if let Ok(value) = json::decode(bytes, ty) {
        let again = json::to_json(&value, ty).unwrap();
        assert_eq!(json::from_json(&again, ty).unwrap(), value);
    }
}

proptest! {
    // More cases for a long run: PROPTEST_CASES=50000.
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn msgpack_round_trips((ty, value) in any_typed_value(DynamicPlacement::OutsideCollections, true)) {
        let bytes = msgpack::encode(&value, &ty).unwrap();
        let back = msgpack::decode(&bytes, &ty).unwrap();
        prop_assert_eq!(back.ty(), value.ty());
        prop_assert_eq!(back, value);
    }

    #[test]
    fn json_round_trips((ty, value) in any_typed_value(DynamicPlacement::OutsideCollections, false)) {
        let json = json::to_json(&value, &ty).unwrap();
        prop_assert_eq!(&json::from_json(&json, &ty).unwrap(), &value);
        prop_assert_eq!(&json::decode(json.to_string().as_bytes(), &ty).unwrap(), &value);
    }

    #[test]
    fn dynamic_types_decode_to_canonical_values((ty, value) in any_typed_value(DynamicPlacement::Anywhere, true)) {
        let canonical = msgpack::decode(&msgpack::encode(&value, &ty).unwrap(), &ty).unwrap();
        assert_round_trip(&msgpack::encode(&canonical, &ty).unwrap(), &ty);
        prop_assert!(canonical.ty().conforms_to(&ty));
    }

    #[test]
    fn type_json_round_trips(ty in any_constraint()) {
        prop_assert_eq!(type_json::decode(&type_json::encode(&ty)).unwrap(), ty);
    }

    #[test]
    fn encoders_ignore_marks((ty, value) in any_typed_value(DynamicPlacement::OutsideCollections, false)) {
        let marked = value.clone().with_marks(Marks::SENSITIVE);
        prop_assert_eq!(msgpack::encode(&marked, &ty).unwrap(), msgpack::encode(&value, &ty).unwrap());
        prop_assert_eq!(json::to_json(&marked, &ty).unwrap(), json::to_json(&value, &ty).unwrap());
    }

    #[test]
    fn identity_conversion_is_noop((_, value) in any_typed_value(DynamicPlacement::OutsideCollections, true)) {
        prop_assert_eq!(convert::convert(&value, &value.ty()).unwrap(), value.clone());
        prop_assert_eq!(convert::convert(&value, &Type::Dynamic).unwrap(), value);
    }

    #[test]
    fn conversion_is_idempotent((_, value) in any_typed_value(DynamicPlacement::Anywhere, true), target in any_constraint()) {
        let marked = value.clone().with_marks(Marks::SECRET);
        let Ok(converted) = convert::convert(&value, &target) else {
            prop_assert!(convert::convert(&marked, &target).is_err());
            return Ok(());
        };
        prop_assert_eq!(convert::convert(&marked, &target).unwrap(), converted.clone().with_marks(Marks::SECRET));
        // go-cty's one slip, kept: a set of which the size is not known becomes an unknown list of the type it had.
        if converted.ty().conforms_to(&target.without_optional()) {
            prop_assert_eq!(convert::convert(&converted, &target).unwrap(), converted);
        }
    }

    #[test]
    fn inputs_convert_to_safely_unified_type(types in vec(any_type(DynamicPlacement::Nowhere, 2), 1..4)) {
        if let Some(unified) = unify::unify(&types, false) {
            for ty in &types {
                prop_assert!(convert::convert(&Value::null(ty.clone()), &unified).is_ok());
            }
        }
    }

    #[test]
    fn sets_ignore_insertion_order(
        (element, items) in any_type(DynamicPlacement::Nowhere, 2)
            .prop_flat_map(|ty| (Just(ty.clone()), vec(any_value(&ty, DynamicPlacement::Nowhere, true), 0..6)))
    ) {
        let set = Value::set(element.clone(), items.clone());
        prop_assert_eq!(&Value::set(element.clone(), items.into_iter().rev()), &set);
        prop_assert_eq!(&Value::set(element, set.as_elements().unwrap().to_vec()), &set);
    }

    #[test]
    fn numbers_round_trip(number in any_number()) {
        prop_assert_eq!(&number.to_string().parse::<Number>().unwrap(), &number);
        prop_assert!(!number.to_string().contains(['e', 'E']));
        if let Some(double) = number.to_f64_exact() {
            prop_assert_eq!(&format!("{double:.1100}").parse::<Number>().unwrap(), &number);
        }
    }

    #[test]
    fn doubles_round_trip(double: f64) {
        match Number::from_f64(double) {
            Some(number) => prop_assert_eq!(number.to_f64(), double),
            None => prop_assert!(!double.is_finite()),
        }
    }

    #[test]
    fn number_parser_never_panics(text in prop_oneof![any::<String>(), "[-+0-9.eE_ xInf]{0,12}"]) {
        if let Ok(number) = text.parse::<Number>() {
            prop_assert_eq!(number.to_string().parse::<Number>().unwrap(), number);
        }
    }

    #[test]
    fn decoders_handle_arbitrary_bytes(bytes in vec(any::<u8>(), 0..60), ty in any_constraint()) {
        assert_round_trip(&bytes, &ty);
        let _ = type_json::decode(&bytes);
    }

    #[test]
    fn mutated_msgpack_never_panics((ty, value) in any_typed_value(DynamicPlacement::Anywhere, true), damage in any_mutations()) {
        let bytes = msgpack::encode(&value, &ty).unwrap();
        assert_round_trip(&apply_mutations(bytes.to_vec(), &damage), &ty);
    }

    #[test]
    fn mutated_json_never_panics((ty, value) in any_typed_value(DynamicPlacement::Anywhere, false), damage in any_mutations()) {
        let text = json::to_json(&value, &ty).unwrap().to_string();
        assert_round_trip(&apply_mutations(text.into_bytes(), &damage), &ty);
    }

    #[test]
    fn mutated_type_json_never_panics(ty in any_constraint(), damage in any_mutations()) {
        let _ = type_json::decode(&apply_mutations(type_json::encode(&ty), &damage));
    }
}

/// As in go-cty, the object reaches the result through a map of string sets, but has no direct conversion to it.
#[test]
fn unsafe_unification_chains_conversions() {
    let object = Type::object([("a", Type::set(Type::Number)), ("b", Type::set(Type::String))]);
    let map = Type::map(Type::list(Type::Bool));
    assert_eq!(unify::unify(&[object.clone(), map.clone()], true), Some(map.clone()));
    assert!(convert::convert(&Value::null(object), &map).is_err());
}

/// The deepest values that can enter are handled on a small stack: nothing that walks them needs more.
#[test]
fn max_depth_values_fit_small_stack() {
    const STACK_BYTES: usize = 1 << 20;
    let walk = || {
        let nest = |wrap: fn(Value) -> Value| (1..MAX_DEPTH).fold(Value::string("x"), |value, _| wrap(value));
        for wrap in [
            (|value| Value::tuple([value])) as fn(Value) -> Value,
            |value| Value::object([("a", value)]),
            |value| Value::list(value.ty(), [value]),
            |value| Value::set(value.ty(), [value]),
            |value| Value::map(value.ty(), [("k", value)]),
        ] {
            let value = nest(wrap);
            let ty = value.ty();
            let bytes = msgpack::encode(&value, &Type::Dynamic).unwrap();
            let back = msgpack::decode(&bytes, &Type::Dynamic).unwrap();
            assert_eq!(back, value);
            assert_eq!(type_json::decode(&type_json::encode(&ty)).unwrap(), ty);
            let _ = convert::convert(&value, &Type::list(Type::Dynamic));
            let _ = convert::convert(&value, &Type::map(Type::Dynamic));
            let _ = unify::unify(&[ty.clone(), Type::tuple([ty.clone(), Type::Bool])], true);
            assert_eq!(json::from_json(&json::to_json(&value, &ty).unwrap(), &ty).unwrap(), value);
            assert!(!format!("{value:?}{ty}").is_empty());
        }
    };
    std::thread::Builder::new().stack_size(STACK_BYTES).spawn(walk).unwrap().join().unwrap();
}
