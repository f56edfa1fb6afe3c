use serde_json::json;

use super::*;

const ROOT: &str = r#"
module "app" {
  passed = var.nothing
  fixed  = var.text
  late   = box.other.id
  arn    = module.app[0].arn
  known  = module.app[0].known
  mixed  = { key = box.other.id, size = 1 }
  typed  = { key = box.other.id }
  picked = lookup({ key = box.other.id }, "zone", null)
}
"#;

const DECLARATIONS: &str = r#"
variable "omitted" { default = null }
variable "empty" { default = [] }
variable "mixed" {}
variable "picked" {}
variable "typed" { type = object({ key = string, zone = optional(string), size = optional(number, 1) }) }
output "arn" { value = box.a.arn }
output "known" { value = box.a.known }
locals {
  early = { for key, item in var.empty : key => item }
  late  = "a${var.late}"
  cycle = local.cycle
}
"#;

fn document() -> Json {
    let unknown = json!({
        "id": true, "arn": true, "zone": true, "tags_all": true, "disk": true, "rules": true,
        "boot": [{"size": true, "serial": true}],
    });
    let change = |address, mode| {
        json!({
            "address": address, "mode": mode, "type": "box", "name": "a", "provider_name": "acme",
            "change": {"actions": ["create"], "after": {"boot": [{}]}, "after_unknown": unknown},
        })
    };

    json!({
        "format_version": "1.2",
        "planned_values": {},
        "variables": {"nothing": {"value": null}, "text": {"value": "a"}},
        "resource_changes": [change("module.app[0].box.a", "managed"), change("module.app[0].data.box.late", "data")],
        "configuration": {"root_module": {"module_calls": {"app": {"module": {"resources": [{"address": "box.a"}]}}}}},
    })
}

fn sources(body: &str) -> Sources {
    let mut sources = Sources::default();
    sources.add("", "main.tf", || Some(ROOT.to_owned()));
    sources.add("app", "main.tf", || Some(format!("{DECLARATIONS}resource \"box\" \"a\" {{\n{body}\n}}")));
    sources
}

fn is_unset(document: Json, sources: &Sources, path: &str) -> bool {
    arguments(document, sources).get(path).is_some()
}

fn arguments(document: Json, sources: &Sources) -> UnsetArguments {
    let argument = json!({"type": "string", "optional": true, "computed": true});
    let result = json!({"type": "string", "computed": true});
    let rules = json!({"type": ["set", ["object", {}]], "optional": true, "computed": true});
    let nested = json!({"nesting_mode": "list", "block": {"attributes": {"size": argument, "serial": result}}});
    let block = json!({
        "attributes": {"id": argument, "arn": result, "zone": argument, "tags_all": argument, "rules": rules},
        "block_types": {"disk": nested, "boot": nested},
    });
    let schemas = json!({"provider_schemas": {"acme": {"resource_schemas": {"box": {"block": block}}}}});

    let document = serde_json::from_value(document).unwrap();
    let mut plan = SavedPlan::decode_without_schemas(&document).unwrap();
    plan.find_unset_arguments(&document, &serde_json::from_value(schemas).unwrap(), sources);
    plan.changes[0].unset.clone().unwrap_or_default()
}

#[test]
fn excludes_results() {
    for path in ["zone", "disk", "rules", "tags_all", "boot[0].size"] {
        assert!(is_unset(document(), &sources("boot {}"), path), "{path}");
    }
    for path in ["id", "arn", "boot[0].serial"] {
        assert!(!is_unset(document(), &sources("boot {}"), path), "{path}");
    }
}

#[test]
fn follows_variables_and_locals() {
    let check = |expression| is_unset(document(), &sources(&format!("zone = {expression}")), "zone");

    for known in ["null", "var.omitted", "var.passed", "try(local.early.a, null)", "data.box.early.zone"] {
        assert!(check(known), "{known}");
    }
    for set in ["1", "var.fixed"] {
        assert!(!check(set), "{set}");
    }
    for unknown in [
        "var.late",
        "local.late",
        "local.cycle",
        "local.early[var.late]",
        "coalesce(var.omitted, uuid())",
        "one(keys({ (var.late) = 1 }))",
        "one([for box in box.other : box.id])",
        "data.box.late.zone",
        "module.other.zone",
        "each.value\nfor_each = { a = var.late }",
    ] {
        assert!(!check(unknown), "{unknown}");
    }
}

#[test]
fn checks_dynamic_blocks() {
    let table = [
        ("disk", "var.empty", "size = disk.value", "disk", true),
        ("disk", "var.late", "", "disk", false),
        ("disk", "local.early", "size = var.late", "disk", false),
        ("disk", "try(var.mixed.disks, [])", "", "disk", true),
        ("disk", "try(var.mixed.disks, [null])", "", "disk", false),
        ("rules", "var.late", "", "rules", false),
        ("boot", "[{}]", "size = try(boot.value.size, null)", "boot[0].size", true),
        ("boot", "[var.late]", "size = boot.value", "boot[0].size", false),
    ];

    for (name, for_each, content, path, expected) in table {
        let body = format!("dynamic \"{name}\" {{\nfor_each = {for_each}\ncontent {{\n{content}\n}}\n}}");
        assert_eq!(is_unset(document(), &sources(&body), path), expected, "{body}");
    }
}

#[test]
fn any_tags_set_tags_all() {
    let mut tagged = document();
    tagged["resource_changes"][0]["change"]["after_unknown"]["tags"] = true.into();
    assert!(!is_unset(tagged, &sources(""), "tags_all"));

    let mut sources = sources("");
    sources.add("", "providers.tf", || Some("provider \"acme\" {\ndynamic \"default_tags\" {}\n}".to_owned()));
    assert!(!is_unset(document(), &sources, "tags_all"));
}

#[test]
fn blocks_need_an_unambiguous_source() {
    for (name, text) in [("override.tf", "resource \"box\" \"a\" {}"), ("override.tf.json", "{}"), ("a.tf", "{")] {
        let mut sources = sources("");
        sources.add("app", name, || Some(text.to_owned()));

        let found = ["zone", "disk", "rules", "boot[0].size"].map(|path| is_unset(document(), &sources, path));
        assert_eq!(found, [true, false, false, false], "{name}");
    }
}

#[test]
fn needs_the_configuration() {
    let mut trimmed = document();
    trimmed["configuration"].take();
    assert!(!is_unset(trimmed, &sources(""), "zone"));
}

#[test]
fn follows_fields_beside_an_unknown_one() {
    let table = [
        ("try(var.mixed.zone, null)", true),
        (r#"lookup(var.mixed, "zone", null)"#, true),
        ("var.typed.zone", true),
        ("var.picked", true),
        ("each.value.zone\nfor_each = { a = { zone = null, key = var.late } }", true),
        ("each.value.zone\nfor_each = { a = { zone = null }, b = { zone = var.late } }", false),
        ("try(var.mixed.key.zone, null)", false),
        ("try(var.mixed.size, null)", false),
        (r#"lookup(var.mixed, "zone", 1)"#, false),
        (r#"lookup(var.typed, "size", null)"#, false),
        (r#"lookup({ (var.late) = 1 }, "zone", null)"#, false),
        ("coalesce(var.picked, 1)", false),
    ];

    for (expression, expected) in table {
        assert_eq!(is_unset(document(), &sources(&format!("zone = {expression}")), "zone"), expected, "{expression}");
    }
}

#[test]
fn ignores_default_tags_of_other_aliases() {
    let mut sources = sources("");
    sources.add("", "providers.tf", || Some("provider \"acme\" {\nalias = \"a\"\ndefault_tags {}\n}".to_owned()));

    for (key, expected) in [("acme", false), ("acme.b", false), ("acme.a", true), ("app:acme", true)] {
        assert_eq!(sources.may_have_provider_block(&["app"], Some(key), DEFAULT_TAGS), expected, "{key}");
    }
}

#[test]
fn proves_configured_arguments() {
    let table = [
        ("zone = box.a.arn", "zone", true),
        ("rules = [box.a[0].id]", "rules", true),
        ("boot { size = box.a.id }", "boot[0].size", true),
        ("boot { size = box.a.id }\nboot {}", "boot[0].size", false),
        ("zone = var.arn", "zone", true),
        ("zone = var.known", "zone", false),
        ("boot = [{ size = box.a.id }]", "boot[0].size", true),
        ("boot = [{ size = box.a.id }, { size = null }]", "boot[0].size", false),
        ("zone = box.a.known", "zone", false),
        ("zone = var.fixed ? box.a.arn : null", "zone", false),
        ("zone = local.cycle", "zone", false),
        ("", "zone", false),
    ];

    for (body, path, expected) in table {
        assert_eq!(arguments(document(), &sources(body)).is_configured(path), expected, "{body}");
    }
}

#[test]
fn reads_multiline_for_expression() {
    let unusual = "rules = {\n  for key, item in var.empty : key =>\n  key == 1\n  ? 2\n  : 3\n}";

    assert!(is_unset(document(), &sources(&format!("zone = var.omitted\n{unusual}")), "zone"));
    assert!(!is_unset(document(), &sources("zone = var.omitted ?? var.empty"), "zone"));
}
