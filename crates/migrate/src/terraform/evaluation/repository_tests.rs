use std::fs;
use std::process::Command;

use serde_json::json;
use tempfile::TempDir;

use super::*;
use crate::Flavor;

struct Checkout(TempDir);

impl Checkout {
    fn new(files: &[(&str, &str)]) -> Self {
        let checkout = Self(tempfile::tempdir().unwrap());
        checkout.write(files).commit(".");
        checkout
    }

    fn write(&self, files: &[(&str, &str)]) -> &Self {
        for (name, text) in files {
            let file = self.0.path().join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        self
    }

    fn commit(&self, folder: &str) -> &Self {
        for arguments in ["init", "add .", "-c user.name=test -c user.email=test@example.invalid commit -m test"] {
            let mut git = Command::new("git");
            git.args(arguments.split(' ')).current_dir(self.0.path().join(folder));

            let output = git.env("GIT_CONFIG_GLOBAL", "/dev/null").output().unwrap();
            assert!(output.status.success(), "{output:?}");
        }
        self
    }

    /// Evaluates the root module in `folder`, with `expression` as the argument `a` of its only resource.
    fn evaluate(&self, folder: &str, expression: &str, readable: &[&str]) -> (Term, Evaluation) {
        self.write(&[(&format!("{folder}/main.tf"), &format!("resource t subject {{\na = {expression}\n}}"))]);

        let root = self.0.path().join(folder);
        let readable: Vec<_> = readable.iter().map(|name| root.join(name)).collect();
        let repository = Repository::new(self.0.path(), &root, &readable).unwrap();
        let configuration = Configuration::read(&root, Flavor::Terraform).unwrap();
        let assignments = read_assignments(&root, &[]).unwrap();

        let address = Address::parse("t.subject").unwrap();
        let objects = [StoredObject {
            address: address.clone(),
            is_data: false,
            provider: None,
            attributes: &json!({}),
            sensitive_attributes: &[],
        }];

        let evaluation = Evaluation::for_repository(repository, &configuration, &root, None, assignments, &objects);
        (evaluation.resources[&address].attribute("a"), evaluation)
    }

    fn exposure(&self, expression: &str) -> Exposure {
        self.evaluate(".", expression, &[]).0.inputs().exposure
    }
}

const SETTINGS: &str = r#"
    variable zone {
      default     = "north"
      description = "canary"
    }
    variable site {
      type = object({ port = optional(number, 80) })
    }
    variable api_token { default = "canary" }
    locals {
      host        = "db"
      db_password = "canary"
      url         = "postgres://app:canary@${local.host}/app"
      upper       = upper(format("%s-canary", local.public))
      passed      = local.public
      merged      = merge(transpose({}), { password = "canary" })
    }
"#;

fn settings_checkout(rules: (&str, &str)) -> Checkout {
    let public = ("public.tf", "locals { public = \"text\" }");
    Checkout::new(&[rules, public, ("settings.tf", SETTINGS), ("terraform.tfvars", "site = {}")])
}

#[test]
fn ignored_and_filtered_code_is_private() {
    for rules in [(".gitignore", "settings.tf"), (".gitattributes", "settings.tf filter=crypt")] {
        let checkout = settings_checkout(rules);

        for expression in ["var.zone", "var.site.port", "local.host", "local.url", "local.upper", "\"a${local.host}\""]
        {
            assert_eq!(checkout.exposure(expression), Exposure::Private, "{expression}");
        }
        assert_eq!(checkout.exposure("local.passed"), Exposure::Code);

        let (term, evaluation) = checkout.evaluate(".", "local.upper", &[]);
        let zone = &evaluation.variables["zone"];
        assert_eq!((&zone.default, &zone.description), (&None, &None));
        assert_eq!(term.origin.unwrap().excerpt().code, Some("local.upper"));
        assert_eq!(&*evaluation.private_files["var.zone"], "settings.tf");
    }
}

#[test]
fn other_code_stays_readable() {
    let checkout = Checkout::new(&[(".gitignore", "cache\n.terraform"), ("edited.tf", "")]);
    let local = |name| format!("locals {{ {name} = \"text\" }}");
    let manifest = r#"{"Modules": [{"Key": "m", "Dir": ".terraform/modules/m"}]}"#;

    checkout.write(&[
        ("edited.tf", &local("edited")),
        ("new.tf", &local("new")),
        ("cache/copy/locals.tf", &local("copied")),
        ("call.tf", "module m { source = \"a/b/c\" }"),
        (".terraform/modules/modules.json", manifest),
        (".terraform/modules/m/main.tf", "output text { value = \"text\" }"),
    ]);

    assert_eq!(checkout.exposure("[local.edited, local.new, module.m.text]"), Exposure::Code);
    assert_eq!(checkout.evaluate("cache/copy", "local.copied", &[]).0.inputs().exposure, Exposure::Code);
}

#[test]
fn readable_file_keeps_its_credentials_private() {
    let checkout = settings_checkout((".gitignore", "settings.tf"));

    for (expression, expected) in [
        ("var.zone", Exposure::Committed),
        ("local.host", Exposure::Committed),
        ("var.api_token", Exposure::Private),
        ("local.db_password", Exposure::Private),
        ("local.url", Exposure::Private),
        ("local.merged", Exposure::Private),
    ] {
        let (term, evaluation) = checkout.evaluate(".", expression, &["settings.tf"]);

        assert_eq!(term.inputs().exposure, expected, "{expression}");
        assert!(evaluation.private_files.is_empty());
    }
}

#[test]
fn unreadable_repository_needs_a_declaration() {
    let checkout = Checkout::new(&[("main.tf", "")]);
    let root = checkout.0.path();
    fs::write(root.join(".git/config"), "[invalid").unwrap();

    assert!(Repository::new(root, root, &[]).is_err());
    assert!(Repository::new(root, root, &[root.to_owned()]).is_ok());
}

#[test]
fn only_line_endings_may_differ_from_the_commit() {
    let checkout = Checkout::new(&[("a", "1\n2\n"), ("b", "1\n"), ("c", "1\n"), (".gitattributes", "c filter=crypt")]);
    checkout.write(&[("a", "1\r\n2\r\n"), ("b", "2\n")]);

    let exposures = ["a", "b", "c"].map(|name| checkout.exposure(&format!("file({name:?})")));
    assert_eq!(exposures, [Exposure::Committed, Exposure::Private, Exposure::Private]);
}

#[test]
fn module_publishes_only_to_its_own_code() {
    let code = "output text { value = file(\"${path.module}/text\") }\n\
        output new { value = file(\"${path.module}/new\") }";
    let manifest = r#"{"Modules": [{"Key": "m", "Dir": ".terraform/modules/m"}]}"#;

    for (source, folder, is_repository) in
        [("./sub", "sub", true), ("a/b/c", ".terraform/modules/m", true), ("a/b/c", ".terraform/modules/m", false)]
    {
        let checkout = Checkout::new(&[(".gitignore", ".terraform")]);
        checkout.write(&[(&format!("{folder}/main.tf"), code), (&format!("{folder}/text"), "text")]);
        if is_repository {
            checkout.commit(folder);
        }

        let call = format!("module m {{ source = {source:?} }}");
        checkout.write(&[("call.tf", &call), (".terraform/modules/modules.json", manifest)]).commit(".");
        checkout.write(&[(&format!("{folder}/new"), "text")]);

        let own = if is_repository { Exposure::Committed } else { Exposure::Private };
        assert_eq!(checkout.exposure("module.m.text"), own, "{folder}");
        assert_eq!(checkout.exposure("module.m.new"), Exposure::Private, "{folder}");
        assert_eq!(checkout.exposure(&format!("file(\"{folder}/text\")")), Exposure::Private, "{folder}");
    }
}

#[test]
fn source_path_spells_no_private_key() {
    let checkout = Checkout::new(&[(".gitignore", "*.tfvars"), ("variables.tf", "variable site {}")]);
    let site = r#"site = { users = { canary = { size = 1 } }, roles = [{ name = "read", size = 2 }, { size = 3 }] }"#;
    checkout.write(&[("terraform.tfvars", site)]);

    let expression = "concat([for user in var.site.users : user.size], [for role in var.site.roles : role.size])";
    let (term, evaluation) = checkout.evaluate(".", expression, &[]);

    let describe = |item: Term| {
        let path = item.source_path().unwrap();
        path.describe(evaluation.root_value(&path), &["read".to_owned()].into())
    };
    let names: Vec<_> = term.items().unwrap().into_iter().map(describe).collect();
    assert_eq!(names, ["var.site.users.0.size", "var.site.roles.read.size", "var.site.roles.1.size"]);
}
