use std::sync::Arc;

use super::*;
use denobridge_core::cty::Type;
use denobridge_core::schema::{Annotations, Attribute, NestedBlock, Nesting};

fn attribute(name: &str, ty: Type, change: impl FnOnce(&mut Attribute)) -> Attribute {
    let mut attribute = Attribute::new(name, ty);
    change(&mut attribute);
    attribute
}

/// A thing with a name that replaces, a secret, a computed id and serial, and rules that get a computed handle each.
fn block() -> Block {
    let replaces = Arc::new(Annotations { replaces: true, ..Annotations::default() });
    let rule = vec![
        attribute("port", Type::Number, |a| a.required = true),
        attribute("handle", Type::String, |a| a.computed = true),
    ];
    let attributes = vec![
        attribute("name", Type::String, |a| (a.required, a.annotations) = (true, Some(replaces))),
        attribute("size", Type::Number, |a| (a.optional, a.computed) = (true, true)),
        attribute("secret", Type::String, |a| (a.optional, a.write_only) = (true, true)),
        attribute("id", Type::String, |a| a.computed = true),
        attribute("serial", Type::Number, |a| a.computed = true),
        Attribute { optional: true, ..Attribute::nested("rules", Nesting::List, rule) },
    ];
    Block { attributes, ..Block::default() }
}

fn rules() -> PlanRules {
    PlanRules::new(&block(), vec![PlanModifier::KeepState(Path::root().attribute("id"))])
}

fn null_state() -> Value {
    Value::null(block().implied_type())
}

fn rule_value(port: i32, handle: Option<&str>) -> Value {
    let handle = handle.map_or_else(|| Value::null(Type::String), Value::string);
    Value::object([("port", Value::number(port)), ("handle", handle)])
}

fn thing_value(name: &str, size: Option<i32>, computed: bool, rules: Vec<Value>) -> Value {
    let known = |value: Value| if computed { value } else { Value::null(value.ty()) };
    Value::object([
        ("name", Value::string(name)),
        ("size", size.map_or_else(|| Value::null(Type::Number), Value::number)),
        ("secret", Value::null(Type::String)),
        ("id", known(Value::string("id-1"))),
        ("serial", known(Value::number(7))),
        ("rules", Value::list(rule_value(0, Some("")).ty(), rules)),
    ])
}

fn start_plan(config: Value, prior: Value, proposed: Value) -> PlanEdit {
    PlanEdit::start(&rules(), PlanInput { config, prior, proposed, private: PrivateData::default() })
}

fn planned_unknowns(edit: &PlanEdit) -> Vec<String> {
    denobridge_core::planning::unknown_paths(edit.planned()).iter().map(ToString::to_string).collect()
}

fn replace_paths(edit: PlanEdit) -> Vec<String> {
    edit.finish().1.iter().map(ToString::to_string).collect()
}

#[test]
fn create_marks_computed_unknown_and_clears_write_only() {
    let config = thing_value("a", None, false, vec![rule_value(80, None)]).with_attribute("secret", Value::string("s"));
    let edit = start_plan(config.clone(), null_state(), config);
    assert_eq!(edit.kind(), PlanKind::Create);
    assert_eq!(planned_unknowns(&edit), ["id", "rules[0].handle", "serial", "size"]);
    assert!(edit.planned().attribute("secret").is_some_and(Value::is_null));
    assert!(replace_paths(edit).is_empty());
}

#[test]
fn no_op_has_no_unknowns() {
    let prior = thing_value("a", Some(3), true, vec![rule_value(80, Some("h"))]);
    let edit = start_plan(thing_value("a", None, false, vec![rule_value(80, None)]), prior.clone(), prior.clone());
    assert!(!edit.has_changes());
    assert_eq!(edit.planned(), &prior);
}

#[test]
fn update_marks_computed_unknown_unless_preserved() {
    let prior = thing_value("a", Some(3), true, vec![rule_value(80, Some("h"))]);
    let config = thing_value("a", Some(4), false, vec![rule_value(80, None)]);
    let proposed = thing_value("a", Some(4), true, vec![rule_value(80, Some("h"))]);
    let edit = start_plan(config, prior, proposed);
    assert_eq!(edit.kind(), PlanKind::Update);
    assert_eq!(planned_unknowns(&edit), ["rules[0].handle", "serial"]);
    assert_eq!(edit.planned().attribute("id"), Some(&Value::string("id-1")));
    assert!(replace_paths(edit).is_empty());
}

#[test]
fn changed_annotated_attributes_force_replacement() {
    let prior = thing_value("a", Some(3), true, vec![]);
    let edit = start_plan(thing_value("b", None, false, vec![]), prior, thing_value("b", Some(3), true, vec![]));
    assert_eq!(replace_paths(edit), ["name"]);
}

#[test]
fn replace_paths_are_sorted_and_deduplicated() {
    let prior = thing_value("a", Some(3), true, vec![]);
    let mut edit = start_plan(thing_value("b", None, false, vec![]), prior, thing_value("b", Some(3), true, vec![]));
    for name in ["size", "name", "id", "size"] {
        edit.require_replace(Path::root().attribute(name));
    }
    assert_eq!(replace_paths(edit), ["id", "name", "size"]);
}

#[test]
fn resource_can_force_and_suppress_changes() {
    let prior = thing_value("a", Some(3), true, vec![]);
    let mut edit = start_plan(thing_value("a", Some(3), false, vec![]), prior.clone(), prior.clone());
    edit.expect_changes();
    assert_eq!(planned_unknowns(&edit), ["serial"]);
    edit.set("serial", Value::number(8));
    assert_eq!(edit.planned().attribute("serial"), Some(&Value::number(8)));
    assert!(edit.has_changes());
    edit.keep_prior();
    assert!(!edit.has_changes());
}

#[test]
fn delete_plans_null() {
    let mut edit = start_plan(null_state(), thing_value("a", Some(3), true, vec![]), null_state());
    assert_eq!(edit.kind(), PlanKind::Delete);
    edit.expect_changes();
    assert!(edit.finish().0.is_null());
}

#[test]
fn unset_computed_values_in_sets_are_unknown() {
    let parts = vec![
        attribute("port", Type::Number, |a| a.required = true),
        attribute("handle", Type::String, |a| a.computed = true),
    ];
    let rules = Attribute { optional: true, ..Attribute::nested("rules", Nesting::Set, parts) };
    let block = Block { attributes: vec![rules], ..Block::default() };
    let of = |items: Vec<Value>| Value::object([("rules", Value::set(rule_type(), items))]);
    let input = PlanInput {
        config: of(vec![rule_value(80, None), rule_value(81, None)]),
        prior: of(vec![rule_value(80, Some("h"))]),
        proposed: of(vec![rule_value(80, Some("h")), rule_value(81, None)]),
        private: PrivateData::default(),
    };
    let edit = PlanEdit::start(&PlanRules::new(&block, Vec::new()), input);
    let open = |port: Value| Value::object([("port", port), ("handle", Value::unknown(Type::String))]);
    let new = open(Value::number(81));
    assert_eq!(edit.planned(), &of(vec![open(Value::number(80)), new]));
    // Once it is known, the other element may be the one that was there before.
    let unknown = |handle| Value::object([("port", Value::unknown(Type::Number)), ("handle", handle)]);
    let null = || Value::null(Type::String);
    let input = PlanInput {
        config: of(vec![rule_value(80, None), unknown(null())]),
        prior: of(vec![rule_value(80, Some("h"))]),
        proposed: of(vec![rule_value(80, Some("h")), unknown(null())]),
        private: PrivateData::default(),
    };
    let edit = PlanEdit::start(&PlanRules::new(&block, Vec::new()), input);
    assert_eq!(edit.planned(), &of(vec![open(Value::number(80)), open(Value::unknown(Type::Number))]));
    // One that is not known at all is planned with all of its parts.
    let config = of(vec![rule_value(80, None), Value::unknown(rule_type())]);
    let input =
        PlanInput { config: config.clone(), prior: of(vec![]), proposed: config, private: PrivateData::default() };
    let edit = PlanEdit::start(&PlanRules::new(&block, Vec::new()), input);
    assert_eq!(edit.planned(), &of(vec![open(Value::number(80)), open(Value::unknown(Type::Number))]));
}

#[test]
fn default_applies_in_a_partly_unknown_set() {
    let parts = vec![
        attribute("port", Type::Number, |a| a.required = true),
        attribute("handle", Type::String, |a| {
            (a.optional, a.computed) = (true, true);
            let annotations = Annotations { default: Some(Value::string("d")), ..Annotations::default() };
            a.annotations = Some(Arc::new(annotations));
        }),
        attribute("id", Type::String, |a| a.computed = true),
    ];
    let rules = Attribute { optional: true, ..Attribute::nested("rules", Nesting::Set, parts) };
    let block = Block { attributes: vec![rules], ..Block::default() };
    let rule = |port: Value, handle: Value, id: Value| Value::object([("port", port), ("handle", handle), ("id", id)]);
    let (null, text) = (|| Value::null(Type::String), Value::string);
    let of =
        |items: Vec<Value>| Value::object([("rules", Value::set(rule(Value::number(0), null(), null()).ty(), items))]);
    let before = rule(Value::number(80), text("before"), text("i"));
    // Core takes the element that was there before for this one, but may take it for the other once that is known.
    let other = rule(Value::unknown(Type::Number), null(), null());
    let input = PlanInput {
        config: of(vec![rule(Value::number(80), null(), null()), other.clone()]),
        prior: of(vec![before.clone()]),
        proposed: of(vec![before, other]),
        private: PrivateData::default(),
    };
    let edit = PlanEdit::start(&PlanRules::new(&block, Vec::new()), input);
    let unknown = || Value::unknown(Type::String);
    let planned = [Value::number(80), Value::unknown(Type::Number)].map(|port| rule(port, text("d"), unknown()));
    assert_eq!(edit.planned(), &of(planned.into()));
}

fn rule_type() -> Type {
    rule_value(0, Some("")).ty()
}

#[test]
fn unknown_parent_forces_replacement() {
    let replaces = Arc::new(Annotations { replaces: true, ..Annotations::default() });
    let size = attribute("size", Type::Number, |a| (a.optional, a.annotations) = (true, Some(replaces)));
    let disk = Attribute { optional: true, ..Attribute::nested("disk", Nesting::Single, vec![size]) };
    let block = Block { attributes: vec![disk], ..Block::default() };
    let disk_type = Type::object([("size", Type::Number)]);
    let with = |disk: Value| Value::object([("disk", disk)]);
    for (disk, expected) in [
        (Value::unknown(disk_type.clone()), vec!["disk"]),
        (Value::object([("size", Value::unknown(Type::Number))]), vec!["disk.size"]),
        (Value::object([("size", Value::number(2))]), vec!["disk.size"]),
        (Value::object([("size", Value::number(1))]), vec![]),
    ] {
        let input = PlanInput {
            config: with(disk.clone()),
            prior: with(Value::object([("size", Value::number(1))])),
            proposed: with(disk.clone()),
            private: PrivateData::default(),
        };
        let edit = PlanEdit::start(&PlanRules::new(&block, Vec::new()), input);
        assert_eq!(replace_paths(edit), expected, "{disk:?}");
    }
    // What is neither there nor was there is no reason to replace: core refuses a path to it.
    // What may come to be there is one.
    let (block, nothing) = (PlanRules::new(&block, Vec::new()), with(Value::null(disk_type.clone())));
    for (now, expected) in [(nothing.clone(), vec![]), (with(Value::unknown(disk_type)), vec!["disk"])] {
        let (config, prior, proposed) = (now.clone(), nothing.clone(), now);
        let mut edit = PlanEdit::start(&block, PlanInput { config, prior, proposed, private: PrivateData::default() });
        edit.expect_changes();
        assert_eq!(replace_paths(edit), expected);
    }
}

/// Attributes and blocks in every nesting, each with a required `port` and a `size` that `change` makes what it is to be.
fn block_with_all_nestings(change: impl Fn(&mut Attribute)) -> Block {
    let parts = || {
        let mut size = attribute("size", Type::Number, |a| (a.optional, a.computed) = (true, true));
        change(&mut size);
        vec![attribute("port", Type::Number, |a| a.required = true), size]
    };
    let nested = |name, nesting| Attribute { optional: true, ..Attribute::nested(name, nesting, parts()) };
    let attributes = vec![
        nested("one", Nesting::Single),
        nested("list", Nesting::List),
        nested("map", Nesting::Map),
        nested("set", Nesting::Set),
    ];
    let inner = Block { attributes: parts(), ..Block::default() };
    let block = |name: &str, nesting| NestedBlock {
        name: name.into(),
        nesting,
        block: inner.clone(),
        min_items: 0,
        max_items: 0,
    };
    let blocks = vec![block("disk", Nesting::List), block("rule", Nesting::Set), block("always", Nesting::Group)];
    Block { attributes: [parts(), attributes].concat(), blocks, ..Block::default() }
}

/// A value of such a block in which every size is that one.
fn value_with_size(size: Option<i32>) -> Value {
    let size = size.map_or_else(|| Value::null(Type::Number), Value::number);
    let parts = || [("port", Value::number(80)), ("size", size.clone())];
    let part = || Value::object(parts());
    let several = || vec![part()];
    Value::object(parts().into_iter().chain([
        ("one", part()),
        ("list", Value::list(part().ty(), several())),
        ("map", Value::map(part().ty(), [("k", part())])),
        ("set", Value::set(part().ty(), several())),
        ("disk", Value::list(part().ty(), several())),
        ("rule", Value::set(part().ty(), several())),
        ("always", part()),
    ]))
}

#[test]
fn defaults_apply_in_every_nesting() {
    let default = |a: &mut Attribute| {
        let annotations = Annotations { default: Some(Value::number(5)), ..Annotations::default() };
        a.annotations = Some(Arc::new(annotations));
    };
    let plan = |config: Value, prior: Value, proposed: Value| {
        let input = PlanInput { config, prior, proposed, private: PrivateData::default() };
        PlanEdit::start(&PlanRules::new(&block_with_all_nestings(default), Vec::new()), input)
    };
    let new = Value::null(value_with_size(None).ty());
    assert_eq!(plan(value_with_size(None), new.clone(), value_with_size(None)).planned(), &value_with_size(Some(5)));
    assert_eq!(plan(value_with_size(Some(7)), new, value_with_size(Some(7))).planned(), &value_with_size(Some(7)));
    // What was there before does not stand in for the configuration: out of it again, the default counts.
    let edit = plan(value_with_size(None), value_with_size(Some(7)), value_with_size(Some(7)));
    assert_eq!(edit.planned(), &value_with_size(Some(5)));
    assert!(edit.has_changes());
    assert!(!plan(value_with_size(None), value_with_size(Some(5)), value_with_size(Some(5))).has_changes());
}

#[test]
fn generated_config_has_only_configurable_attributes() {
    type AttributeMutator = fn(&mut Attribute);
    let flags: [(AttributeMutator, bool); 6] = [
        (|_| {}, true),
        (|a| a.computed = false, true),
        (|a| a.optional = false, false),
        (|a| (a.computed, a.write_only) = (false, true), false),
        (|a| (a.computed, a.deprecation) = (false, Some("old".to_owned())), false),
        (|a| (a.optional, a.computed, a.required, a.deprecation) = (false, false, true, Some("old".to_owned())), true),
    ];
    for (flag, written) in flags {
        let expected = if written { value_with_size(Some(3)) } else { value_with_size(None) };
        assert_eq!(
            config_of(&block_with_all_nestings(flag), &value_with_size(Some(3))),
            expected,
            "written: {written}"
        );
    }
    // What is computed as a whole is left out as a whole, and what is not there stays so.
    let whole = Attribute { computed: true, ..Attribute::nested("whole", Nesting::List, vec![]) };
    let block = Block { attributes: vec![whole], ..Block::default() };
    let list = Value::list(Type::object::<&str>([]), [Value::object::<&str>([])]);
    let null = Value::null(list.ty());
    assert_eq!(config_of(&block, &Value::object([("whole", list)])), Value::object([("whole", null)]));
}
