use serde_json::json;

use super::*;
use crate::Flavor;
use crate::terraform::origins::Selector;

const ROOT_MODULE: &str = r#"
    variable name { default = "app" }
    variable flag { default = true }
    variable tags { default = { team = "a" } }
    variable users { default = ["a", "b"] }
    variable db_pass {
      default   = "word"
      sensitive = true
    }
    variable site { default = { zone = "north", api_token = "word" } }
    variable unset {}
    locals { cycle = local.cycle }
    resource t single {}
    resource t counted { count = 2 }
    resource t absent { count = var.flag ? 0 : 1 }
    data t found { key = var.db_pass }
    module m {
      source   = "./child"
      for_each = { x = t.single.id }
      input    = { id = each.value }
    }
"#;

const CHILD_MODULE: &str = r#"
    variable input { type = object({ id = string, port = optional(string, 80) }) }
    output url { value = "${var.input.id}:${var.input.port}" }
    output text { value = file("${path.module}/text") }
"#;

fn evaluate(expression: &str, files: &[(&str, &str)]) -> (Term, Evaluation) {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("child")).unwrap();
    let root = format!("{ROOT_MODULE}resource t subject {{\na = {expression}\n}}");
    for (name, text) in
        [("main.tf", root.as_str()), ("child/main.tf", CHILD_MODULE), ("child/text", "<${id}>"), ("key", "ID")]
            .iter()
            .chain(files)
    {
        std::fs::write(dir.path().join(name), text).unwrap();
    }

    // All objects have the same ID, so that values cannot tell them apart.
    let attributes = json!({"id": "same"});
    let objects = ["t.single", "t.counted[0]", "t.counted[1]", "t.found", "t.subject"].map(|address| StoredObject {
        address: Address::parse(address).unwrap(),
        is_data: address == "t.found",
        provider: None,
        attributes: &attributes,
        sensitive_attributes: &[],
    });

    let configuration = Configuration::read(dir.path(), Flavor::Terraform).unwrap();
    let assignments = read_assignments(dir.path(), &[]).unwrap();
    let evaluation = Evaluation::new(&configuration, dir.path(), Some("prod"), assignments, &objects);
    (evaluation.resources[&objects[4].address].attribute("a"), evaluation)
}

/// The form, followed by its frozen inputs in angle brackets.
fn describe(term: &Term) -> String {
    let children: Vec<_> = term.children().into_iter().map(describe).collect();
    let form = match &term.form {
        Form::Constant(value) => value.to_string().replace('"', "'"),
        Form::Computed(_) => "?".to_owned(),
        Form::Read(read) => describe_read(read),
        Form::File(function, path, _) => format!("{}({})", function.name(), path.display()),
        Form::Template(_) => children.join(" + "),
        _ => format!("[{}]", children.join(", ")),
    };

    let frozen: Vec<_> = term.frozen.names.union(&term.structure.names).cloned().collect();
    if frozen.is_empty() { form } else { format!("{form}<{}>", frozen.join(" ")) }
}

fn describe_read(read: &Read) -> String {
    let source = match &read.source.kind {
        SourceKind::Variable(name) => format!("var.{name}"),
        SourceKind::Resource(address) => address.to_string(),
        SourceKind::Data(address) => format!("data.{address}"),
    };
    read.path.iter().fold(source, |text, selector| match selector {
        Selector::Name(name) => format!("{text}.{name}"),
        other => format!("{text}.{other:?}"),
    })
}

#[test]
fn follows_references() {
    for (expression, expected) in [
        (r#""same""#, "'same'"),
        ("t.counted.*.id[1]", "t.counted[1].id"),
        (r#"element(concat(t.counted[*].id, [""]), 4)"#, "t.counted[1].id"),
        (r#"module.m["x"].url"#, "t.single.id + ':80'"),
        ("[for each in module.m : each.text]", "[file(child/text)]"),
        (r#"coalesce(null, "", data.t.found.id)"#, "data.t.found.id<data.t.found var.db_pass>"),
        (r#"lookup(var.tags, "team", null)"#, "var.tags.team"),
        ("merge({}, var.tags, null)", "var.tags"),
        (r#"var.name != null ? var.name : "other""#, "var.name"),
        (r#"join("-", compact([t.single.id, "", 1]))"#, "t.single.id + '-1'"),
        (r#"format("${var.name}/%s", t.single.id)"#, "var.name + '/' + t.single.id + ''"),
        ("false && var.flag || 1 + 2 * 3 == 7 ? 1 : 2", "1"),
        ("!false && false ? 1 : 2", "2"),
    ] {
        assert_eq!(describe(&evaluate(expression, &[]).0), expected, "{expression}");
    }
}

#[test]
fn records_every_frozen_input() {
    for (expression, expected) in [
        ("var.flag ? t.single.id : null", "t.single.id<var.flag>"),
        ("try(t.absent[0].id, null)", "null<var.flag>"),
        (r#"lookup(var.tags, "other", 1)"#, "1<var.tags>"),
        (r#"merge({ a = 1 }, var.tags)["a"]"#, "1<var.tags>"),
        ("{ app = 1 }[var.name]", "1<var.name>"),
        ("[for user in var.users : user][0]", "?<var.users>"),
        (r#"[for part in regexall("-", var.name) : t.single.id]"#, "?<t.single var.name>"),
        ("sha1(data.t.found.id)", "?<data.t.found var.db_pass>"),
        (r#"title(file("child/text"))"#, "?<child/text>"),
        (r#"trimspace(file("child/text"))"#, "trimspace(child/text)"),
        (r#"chomp(file("child/text"))"#, "chomp(child/text)"),
        (r#"chomp("${var.name} a\r\n\n")"#, "var.name + ' a'"),
        (r#"chomp("${var.name}\n")"#, "?<var.name>"),
        (r#"templatefile("child/text", { id = var.name })"#, "'<' + var.name + '>'<child/text>"),
        (r#""%{ if var.flag }${var.name}%{ endif }""#, "?<var.flag var.name>"),
        (r#"distinct([var.name, "b"])"#, "[var.name, 'b']<var.name>"),
        (r#"tolist(toset([var.name, "b"]))[0]"#, "var.name<var.name>"),
        (r#"t.single[lower(file("key"))]"#, "?<key t.single>"),
        ("terraform.workspace", "?<terraform.workspace>"),
        (r#"pathexpand("~/.ssh")"#, "?<the home folder>"),
        (r#"pathexpand("/etc")"#, "?"),
        (r#"abspath("child")"#, "?<path.cwd>"),
        ("local.cycle", "?"),
    ] {
        assert_eq!(describe(&evaluate(expression, &[]).0), expected, "{expression}");
    }

    let (_, evaluation) = evaluate("1", &[]);
    assert!(evaluation.repetitions["t.absent.count"].inputs.names.contains("var.flag"));
}

#[test]
fn values_inherit_secrecy() {
    for (expression, is_secret) in [
        ("nonsensitive(md5(var.db_pass))", true),
        ("data.t.found.id", true),
        ("var.site.api_token", false),
        (r#"sensitive("a")"#, true),
        (r#"var.db_pass == "" ? "a" : "b""#, false),
        (r#""word""#, false),
    ] {
        assert_eq!(evaluate(expression, &[]).0.inputs().is_secret, is_secret, "{expression}");
    }
}

#[test]
fn values_keep_their_exposure() {
    let variables = r#"
        name  = "set"
        flag  = true
        tags  = { team = "b" }
        users = [{ name = "a", password = "b", api_keys = { ci = "c" } }]
    "#;
    let files = [("terraform.tfvars", variables)];

    for (expression, exposure) in [
        ("sha1(var.name)", Exposure::Private),
        ("[for key, value in var.tags : sha1(value)]", Exposure::Private),
        ("{ (var.name) = 1 }", Exposure::Private),
        ("[for user in var.users : sha1(user.name)]", Exposure::Private),
        ("[for user in var.users : sha1(user.password)]", Exposure::Private),
        ("[for user in var.users : sha1(user.api_keys.ci)]", Exposure::Private),
        ("yamlencode(var.users)", Exposure::Private),
        ("sha1(var.unset)", Exposure::Private),
        (r#"chomp(file("child/text"))"#, Exposure::Private),
        (r#"chomp(file(trimspace("child/text")))"#, Exposure::Private),
        (r#"templatefile("missing", {})"#, Exposure::Private),
        ("sha1(data.t.found.id)", Exposure::Private),
        ("sha1(t.single.id)", Exposure::Private),
        ("x ?? y", Exposure::Private),
        ("sha1(var.site.zone)", Exposure::Code),
        (r#"var.flag ? sha1("a") : "b""#, Exposure::Code),
        (r#"{ set = "a" }[var.name]"#, Exposure::Code),
        ("keys(var.tags)", Exposure::Private),
        (r#"fileexists("child/text") ? "a" : "b""#, Exposure::Code),
    ] {
        assert_eq!(evaluate(expression, &files).0.inputs().exposure, exposure, "{expression}");
    }
}

#[test]
fn fileset_follows_its_pattern() {
    for (expression, expected) in [
        (r#"fileset(".", "*.tf")"#, json!(["main.tf"])),
        (r#"fileset(".", "**/*.tf")"#, json!(["child/main.tf", "main.tf"])),
        (r#"fileset(".", "child/{text,other}")"#, json!(["child/text"])),
        (r#"fileset("missing", "*")"#, json!([])),
    ] {
        assert_eq!(evaluate(expression, &[]).0.value(), Some(expected), "{expression}");
    }
}

#[test]
fn guess_applies_to_one_assigned_field() {
    let files = [("terraform.tfvars", r#"site = { zone = "same", api_token = "same" }"#)];
    let credentials = |files| evaluate("1", files).1.variables.remove("site").unwrap().credentials;

    assert_eq!(credentials(&files), [[Selector::Name("api_token".into())]]);
    assert!(credentials(&[]).is_empty());
}

#[test]
fn origins_quote_the_author() {
    let locals =
        "locals {\n  hashes = {\n    long  = sha1(var.names)\n    short = sha1(\n      var.name\n    )\n  }\n}";
    let json = "{\"locals\": {\n\"other\": \"hash\",\n\"hash\": \"${md5(var.name)}\"}}";
    let files = [("locals.tf", locals), ("more.tf.json", json)];
    let line = ROOT_MODULE.lines().count() + 1;

    let generator = "1\n}\nresource t counted {\n dynamic b {\n for_each = var.users\n content {}\n}";
    let (_, evaluation) = evaluate(generator, &files);
    let blocks = evaluation.resources[&Address::parse("t.counted[0]").unwrap()].attribute("b");

    for (term, code, location) in [
        (evaluate("local.hashes.short", &files).0, "sha1(var.name )", "locals.tf:4".to_owned()),
        (evaluate("local.hash", &files).0, "md5(var.name)", "more.tf.json:3".to_owned()),
        (evaluate("md5(var.name).a", &files).0, "md5(var.name)", format!("main.tf:{}", line + 1)),
        (blocks, "var.users", format!("main.tf:{}", line + 5)),
    ] {
        let origin = term.origin.unwrap();
        let excerpt = origin.excerpt();
        let words: Vec<_> = excerpt.code.unwrap().split_whitespace().collect();

        assert_eq!((words.join(" "), excerpt.location), (code.to_owned(), location));
    }
}

#[test]
fn root_output_follows_whole_modules() {
    let (_, evaluation) = evaluate("1", &[("outputs.tf", "output all { value = module.m }")]);

    assert_eq!(describe(&evaluation.outputs["all"]), "[[file(child/text), t.single.id + ':80']]");
}

#[test]
fn only_assigned_variables_are_certain() {
    let files = [("terraform.tfvars", r#"name = "first""#), ("a.auto.tfvars.json", r#"{"name": "${last}"}"#)];

    for (count, value, is_uncertain) in [(0, "app", true), (1, "first", false), (2, "${last}", false)] {
        let (term, _) = evaluate("var.name", &files[..count]);
        assert_eq!((term.value(), term.inputs().is_uncertain), (Some(json!(value)), is_uncertain));
    }
}

#[test]
fn decodes_csv() {
    for (text, expected) in [
        ("name,id\r\na,007\r\n\r\nb,\r\n", Some(json!([{"name": "a", "id": "007"}, {"name": "b", "id": ""}]))),
        ("name,id\n", Some(json!([]))),
        ("name\n\"a,b\"\n", None),
    ] {
        let (term, _) = evaluate(r#"csvdecode(file("table"))"#, &[("table", text)]);
        assert_eq!(term.value(), expected, "{text}");
    }
}
