use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::cty::{Number, Refinement, Type, Value};
use proptest::prelude::*;

use super::*;

#[derive(Clone, Debug, Model, PartialEq)]
struct AllTypes {
    text: Tf<String>,
    #[tf(required)]
    flag: bool,
    #[tf(required)]
    exact: Number,
    #[tf(required)]
    whole: i64,
    #[tf(required)]
    large: u64,
    double: Option<f64>,
    list: Tf<Vec<Tf<i64>>>,
    set: Option<BTreeSet<String>>,
    map: Option<BTreeMap<String, Vec<bool>>>,
    #[tf(required)]
    pair: (String, i32),
    secret: Option<Secret<String>>,
    #[tf(required)]
    any: Value,
    #[tf(required)]
    inner: BTreeMap<String, Inner>,
    #[tf(blocks = "set")]
    block: Vec<Inner>,
}

#[derive(Clone, Debug, Model, PartialEq)]
struct Inner {
    #[tf(required, check = "validate_low_port")]
    port: Tf<u16>,
}

fn validate_low_port(port: &u16) -> Result<(), String> {
    if *port < 1024 { Ok(()) } else { Err("must be below 1024".to_owned()) }
}

fn any_tf<T: std::fmt::Debug + Clone>(known: impl Strategy<Value = T>) -> impl Strategy<Value = Tf<T>> {
    prop_oneof![
        Just(Tf::Null),
        Just(Tf::unknown()),
        Just(Tf::Unknown(Refinement::not_null())),
        known.prop_map(Tf::Known),
    ]
}

fn any_model() -> impl Strategy<Value = AllTypes> {
    let text = "[a-z0-9 ]{0,8}";
    let inner = any_tf(any::<u16>()).prop_map(|port| Inner { port });
    let first = (
        any_tf(text),
        any::<bool>(),
        "-?[0-9]{1,40}\\.[0-9]{1,40}",
        any::<i64>(),
        any::<u64>(),
        prop::option::of(-1e300..1e300f64),
        any_tf(prop::collection::vec(any_tf(any::<i64>()), 0..4)),
    );
    let second = (
        prop::option::of(prop::collection::btree_set(text, 0..4)),
        prop::option::of(prop::collection::btree_map(text, prop::collection::vec(any::<bool>(), 0..3), 0..3)),
        (text, any::<i32>()),
        prop::option::of(text),
        prop_oneof![Just(Value::bool(true)), Just(Value::null(Type::Dynamic)), Just(Value::string("x"))],
        prop::collection::btree_map(text, inner, 0..3),
        prop::option::of(0..1024u16),
    );
    (first, second).prop_map(|(first, second)| {
        let (text, flag, exact, whole, large, double, list) = first;
        let (set, map, pair, secret, any, inner, block) = second;
        let block = block.into_iter().map(|port| Inner { port: port.into() }).collect();
        let (exact, secret) = (normalize_number(exact.parse().unwrap()), secret.map(Secret::new));
        AllTypes { text, flag, exact, whole, large, double, list, set, map, pair, secret, any, inner, block }
    })
}

/// A number as the wire gives it back: what is exactly a double is the double's shortest decimal then.
fn normalize_number(number: Number) -> Number {
    number.to_wire_f64().and_then(Number::from_f64).unwrap_or(number)
}

proptest! {
    #[test]
    fn round_trips_through_values(model in any_model()) {
        let value = model.to_value();
        prop_assert!(value.ty().conforms_to(&AllTypes::ty()), "{:?}", value.ty());
        prop_assert_eq!(AllTypes::from_value(&value), Ok(model));
    }

    #[test]
    fn round_trips_through_wire_format(model in any_model()) {
        let ty = AllTypes::ty();
        let bytes = denobridge_core::cty::msgpack::encode(&model.to_value(), &ty).unwrap();
        let value = denobridge_core::cty::msgpack::decode(&bytes, &ty).unwrap();
        prop_assert_eq!(AllTypes::from_value(&value), Ok(model));
    }
}

fn inner_value(port: Value) -> Value {
    Value::object([("port", port)])
}

#[test]
fn conversion_errors_include_attribute_path() {
    #[derive(Debug, Model)]
    #[allow(dead_code)]
    struct Outer {
        #[tf(required)]
        rules: Vec<Strict>,
    }
    #[derive(Debug, Model)]
    #[allow(dead_code)]
    struct Strict {
        #[tf(required)]
        port: u16,
    }
    let read = |port: Value| {
        let rule = inner_value(port);
        let outer = Value::object([("rules", Value::list(rule.ty(), [rule]))]);
        Outer::from_value(&outer).unwrap_err().to_string()
    };
    assert_eq!(read(Value::null(Type::Number)), "\"rules[0].port\": the value is null");
    assert_eq!(read(Value::unknown(Type::Number)), "\"rules[0].port\": the value is unknown");
    assert_eq!(read(Value::string("x")), "\"rules[0].port\": expected number, found string");
    assert_eq!(read(Value::number(70_000)), "\"rules[0].port\": the number must be between 0 and 65535");
    assert_eq!(read(Value::number("1.5".parse::<Number>().unwrap())), "\"rules[0].port\": an integer is required");
    assert_eq!(
        Outer::from_value(&Value::object::<&str>([])).unwrap_err().to_string(),
        "\"rules\": the attribute is missing"
    );
}

#[test]
fn checks_collection_elements_and_skips_unknowns() {
    #[derive(Model)]
    #[allow(dead_code)]
    struct Outer {
        #[tf(required)]
        rules: Tf<BTreeMap<String, Inner>>,
        #[tf(required)]
        name: String,
    }
    let rules = [("a", 80), ("b", 8080)].map(|(key, port)| (key, inner_value(Value::number(port))));
    let rules = Value::map(Inner::ty(), rules.into_iter().chain([("c", inner_value(Value::unknown(Type::Number)))]));
    // The model cannot represent the unknown name, but the rules are still validated.
    let found = Outer::check_all(&Value::object([("rules", rules), ("name", Value::unknown(Type::String))]));
    let reported: Vec<_> = found.iter().map(|found| (found.attribute.to_string(), found.detail.as_str())).collect();
    assert_eq!(reported, [("rules[\"b\"].port".to_owned(), "\"rules[\"b\"].port\" must be below 1024.")]);
}

#[test]
fn secrets_are_sensitive_and_nan_is_unknown() {
    assert_eq!(format!("{:?}", Secret::new("hunter2".to_owned()).to_value()), "(sensitive)");
    assert!(!f64::NAN.to_value().is_known());
}
