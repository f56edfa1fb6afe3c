use denobridge_core::cty::Type;
use denobridge_core::schema::{Attribute, Block, IdentityAttribute};

use super::*;
use crate::translate::tests::{attribute, object_names};

/// Finds the conflict for attributes written as `name=kept`, `name=old>new` or `name:computed`. Every change forces the
/// replacement.
fn find_conflict(id: &str, attributes: &str, identity: &[&str]) -> Option<Conflict> {
    let (mut block, mut old, mut config, mut planned, mut forced) = (Block::default(), vec![], vec![], vec![], vec![]);
    for entry in attributes.split(' ').chain([&*format!("id:{id}")]) {
        let (name, values) = entry.split_once(['=', ':']).unwrap();
        let computed = entry[name.len()..].starts_with(':');
        let (before, after) = values.split_once('>').unwrap_or((values, values));
        let new = if after == "?" { Value::unknown(Type::String) } else { Value::string(after) };
        block.attributes.push(Attribute { computed, ..attribute(name, Type::String) });
        old.push((name.to_owned(), Value::string(before)));
        config.push((name.to_owned(), if computed { Value::null(Type::String) } else { new.clone() }));
        planned.push((name.to_owned(), if computed { Value::string(before) } else { new }));
        forced.extend((before != after).then(|| Path::root().attribute(name)));
    }
    let identity = identity.iter().map(|name| IdentityAttribute {
        name: (*name).into(),
        ty: Type::String,
        required_for_import: true,
        optional_for_import: false,
        description: String::new(),
    });
    let identity = IdentitySchema { version: 0, attributes: identity.collect() };
    let [old, config, planned] = [old, config, planned].map(Value::object);
    ConflictDetector {
        fields: &object_names(block),
        id: Some(id),
        old: &old,
        config: &config,
        planned: &planned,
        forced: &forced,
    }
    .find_conflict(Some(&identity))
}

#[test]
fn unchanged_name_conflicts() {
    for (id, attributes) in [
        ("sg-0a1b2c", "name=db vpc_id=vpc-1 description=a>b"),
        ("app", "name=app path=/>/service/ arn:arn:aws:iam::1:role/app"),
        ("app", "name=app owner=app>other encoding=UTF8>LATIN1"),
        ("nodes", "name=nodes image_id=ami-1>ami-2"),
        ("arn:aws:iam::1:policy/reader", "name=reader path=/ description=>reads"),
    ] {
        assert_eq!(
            find_conflict(id, attributes, &[]),
            Some(Conflict::Name(Path::root().attribute("name"))),
            "{attributes}"
        );
    }
}

#[test]
fn id_from_stable_inputs_conflicts() {
    for (id, attributes) in [
        ("apps", "path=apps local=false>true"),
        ("auth/apps/role/ci", "backend=apps role_name=ci kind=a>b"),
        ("kv-apps", "path=kv-apps type=kv>transit"),
    ] {
        assert_eq!(find_conflict(id, attributes, &[]), Some(Conflict::Id), "{attributes}");
    }
}

#[test]
fn unchanged_identity_conflicts() {
    assert_eq!(find_conflict("k-17", "bucket=logs lock=a>b", &["bucket"]), Some(Conflict::Identity));
}

#[test]
fn distinct_objects_do_not_conflict() {
    for (id, attributes, identity) in [
        ("i-0a1b2c", "ami=a>b", &[][..]),
        ("a", "name=a>b", &[]),
        ("a", "name=a>?", &[]),
        ("app", "role_name=app>api owner=app", &[]),
        ("app-data", "path=app-data>other owner=app", &[]),
        ("app.app", "name=app database=app>other", &[]),
        ("orders", "name=orders region=eu-west-1>eu-west-2", &[]),
        ("orders", "name=orders namespace=>team", &[]),
        ("sg-0a1b2c", "name=db vpc_id=vpc-1>?", &[]),
        ("17", "name=ci repository=one>two url:https://git/one/hooks/17", &[]),
        ("bare-20260101", "name_prefix=bare- name:bare-20260101 description=a>b", &[]),
        ("api/abcdef", "api=api stage_id:abcdef kind=a>b", &[]),
        ("9f86d081", "filename=a.txt content=a>b", &[]),
        ("web", "family=web revision:3 image=a>b", &["family", "revision"]),
        ("k-17", "name=a zone=east>west", &["name", "zone"]),
    ] {
        assert_eq!(find_conflict(id, attributes, identity), None, "{attributes}");
    }
}
