use std::path::Path;

use insta::{assert_debug_snapshot, assert_snapshot};
use proptest::prelude::*;
use serde_json::json;

use super::*;

/// The example of the proposal for Terraform, as it stands there.
const PROPOSAL_EXAMPLE: &str = r#"
terraform {
  integrations {
    integration "cost_estimator" {
      command = ["node", "./bin/cost-estimator.js"]
      hooks   = ["post-plan", "plan-stage-complete"]
      timeout = "2s"
      env     = { NODE_ENV = "production" }
      scope   = {
        providers = ["aws", "google"]   # optional; empty = all providers
      }
    }

    integration "naming_policy" {
      command = ["/usr/local/bin/policyd"]
      hooks   = ["pre-plan", "pre-apply"]
      fail_mode = "hard"                 # hard|soft (soft = warn only)
    }
  }
}
"#;

const FULL_TOML: &str = r#"
report = "reports"

[[integration]]
name = "policy"
script = "policy.ts"
permissions = ["read=rules.json"]
hooks = ["pre-plan", "post_plan_resource"]
timeout = "1m30s"
give_up_after = 5
fail_mode = "hard"
scope.providers = ["random", "hashicorp/time"]
env = { MODE = "ci" }
inherit_env = ["PATH"]
values = "full"
attributes = ["tags", "network.name"]
dynamic = "omit"
replan_events = true

[integration.settings]
rules = "rules.json"
limits = { most = 3, share = 0.5, strict = true, since = 2024-01-02 }

[[integration]]
name = "audit"
command = ["audit", "--file", "audit.jsonl"]
"#;

const FULL_JSON: &str = r#"{
  "report": "reports",
  "integration": [
    {
      "name": "policy",
      "script": "policy.ts",
      "permissions": ["read=rules.json"],
      "hooks": ["pre-plan", "post_plan_resource"],
      "timeout": "1m30s",
      "give_up_after": 5,
      "fail_mode": "hard",
      "scope": { "providers": ["random", "hashicorp/time"] },
      "env": { "MODE": "ci" },
      "inherit_env": ["PATH"],
      "values": "full",
      "attributes": ["tags", "network.name"],
      "dynamic": "omit",
      "replan_events": true,
      "settings": {
        "rules": "rules.json",
        "limits": { "most": 3, "share": 0.5, "strict": true, "since": "2024-01-02" }
      }
    },
    { "name": "audit", "command": ["audit", "--file", "audit.jsonl"], "timeout": null }
  ]
}"#;

const FULL_HCL: &str = r#"
report = "reports"

integration "policy" {
  script        = "policy.ts"
  permissions   = ["read=rules.json"]
  hooks         = ["pre-plan", "post_plan_resource"]
  timeout       = "1m30s"
  give_up_after = 5
  fail_mode     = "hard"
  inherit_env   = ["PATH"]
  values        = "full"
  attributes    = ["tags", "network.name"]
  dynamic       = "omit"
  replan_events = true
  env           = { MODE = "ci" }

  scope {
    providers = ["random", "hashicorp/time"]
  }

  settings {
    rules  = "rules.json"
    limits = { "most" = 3, share : 0.5, strict = true, since = "2024-01-02" }
  }
}

integration "audit" {
  command = ["audit", "--file", "audit.jsonl"]
  timeout = null
}
"#;

fn parse_config(name: &str, text: &str) -> Result<Configuration, ConfigurationErrors> {
    Configuration::parse(Path::new(name), text)
}

/// Everything that is wrong with a text.
fn parse_errors(name: &str, text: &str) -> String {
    parse_config(name, text).unwrap_err().to_string()
}

#[test]
fn parses_proposal_example() {
    let mut configuration = parse_config("/project/integrations.hcl", PROPOSAL_EXAMPLE).unwrap();
    for integration in &mut configuration.integrations {
        // On Windows it has a drive.
        assert!(integration.directory.ends_with("project"));
        Arc::make_mut(integration).directory = "project".into();
    }
    assert_debug_snapshot!(configuration);
    let bare = PROPOSAL_EXAMPLE.trim().trim_start_matches("terraform {").trim_end_matches('}');
    assert_eq!(parse_config("p/a.hcl", bare), parse_config("p/b.hcl", PROPOSAL_EXAMPLE), "without the outer block");
}

#[test]
fn toml_json_and_hcl_are_equivalent() {
    let configuration = parse_config("p/i.toml", FULL_TOML).unwrap();
    assert_eq!(parse_config("p/i.json", FULL_JSON).unwrap(), configuration);
    assert_eq!(parse_config("p/i.hcl", FULL_HCL).unwrap(), configuration);

    assert!(configuration.report.as_deref().unwrap().ends_with("p/reports"), "from the file's folder");
    let [policy, audit] = configuration.integrations.as_slice() else { panic!("{configuration:?}") };
    let permissions = json!(["read=rules.json"]);
    assert_eq!(policy.program, Program::Script { script: "policy.ts".into(), permissions });
    assert_eq!(policy.hooks, Some([Hook::PrePlan, Hook::PostPlan].into()));
    assert_eq!((policy.timeout, policy.give_up_after), (Duration::from_secs(90), 5));
    assert_eq!((policy.fail_mode, policy.values, policy.dynamic), (FailMode::Hard, ValueMode::Full, DynamicMode::Omit));
    assert_eq!(policy.providers, ["random", "time"]);
    assert_eq!(policy.environment.set, [("MODE".to_owned(), "ci".to_owned())].into());
    assert_eq!(policy.environment.only, Some(vec!["PATH".to_owned()]));
    assert_eq!(policy.attributes, Some(vec!["tags".to_owned(), "network.name".to_owned()]));
    assert!(policy.replan_events);
    let limits = json!({ "most": 3, "share": 0.5, "strict": true, "since": "2024-01-02" });
    assert_eq!(json!(policy.settings), json!({ "rules": "rules.json", "limits": limits }));

    assert_eq!(&*audit.name, "audit");
    assert_eq!((audit.timeout.as_secs(), audit.fail_mode, audit.values), (10, FailMode::Hard, ValueMode::Redacted));
    assert_eq!(audit.give_up_after, DEFAULT_GIVE_UP_AFTER);
    assert_eq!((&audit.hooks, &audit.attributes, audit.replan_events), (&None, &None, true));
    assert_eq!(audit.blind_spots, BlindSpotMode::UndecidedUnlessUnset);
}

#[test]
fn soft_integrations_have_their_own_defaults() {
    let text = "[[integration]]\nname = 'a'\nscript = 'a.ts'\nfail_mode = 'soft'";
    let integration = &parse_config("i.toml", text).unwrap().integrations[0];
    assert_eq!((integration.timeout.as_secs(), integration.replan_events), (2, false));
}

#[test]
fn redacted_plan_needs_variables() {
    let parse = |extra| {
        parse_config("i.toml", &format!("[[integration]]\nname = 'a'\nscript = 'a.ts'\ninclude = ['plan']\n{extra}"))
    };

    assert!(parse("").unwrap_err().to_string().contains("must set `variables`"));
    for extra in ["variables = []", "values = 'full'", "fail_mode = 'soft'"] {
        assert!(parse(extra).is_ok(), "{extra}");
    }
}

#[test]
fn scripts_default_to_no_permissions() {
    let configuration = parse_config("i.toml", "[[integration]]\nname = \"a\"\nscript = \"a.ts\"\n").unwrap();
    let permissions = json!("none");
    assert_eq!(configuration.integrations[0].program, Program::Script { script: "a.ts".into(), permissions });
}

#[test]
fn reports_all_toml_errors_with_lines() {
    let text = r#"
reports = "r"

[[integration]]
name = "a b"
command = []
hooks = ["pre-plan", "pre-destroy"]
timeout = "soon"
fail_mode = "firm"

[[integration]]
name = "twice"
command = ["x"]
script = "x.ts"
timout = "2s"

[[integration]]
name = "twice"
command = ["x"]
permissions = "all"
scope = { providers = ["a b"], types = [] }
env = { A = 1, "B=" = "b" }
hooks = []

[[integration]]
command = "x"
values = "some"
dynamic = 3
replan_events = "yes"
timeout = "2h"
settings = 5

[[integration]]
name = "neither"
give_up_after = "3"

[[integration]]
name = "twice"
command = [""]

[[integration]]
name = "script"
script = "x.ts"
permissions = { allow = "net" }
timeout = "10"
give_up_after = 1.5
attributes = ["a", 1]
"#;
    assert_snapshot!(parse_errors("integrations.toml", text));
}

#[test]
fn reports_all_json_errors_with_lines() {
    let text = r#"{
  "integration": [
    {
      "name": "a",
      "command": ["x"],
      "timeout": "2s",
      "timeout": "3s",
      "hook": ["pre-plan"]
    },
    "b",
    { "name": "a",
      "command": [
        "x",
        7
      ]
    }
  ],
  "integrations": []
}"#;
    assert_snapshot!(parse_errors("integrations.json", text));
}

#[test]
fn reports_all_hcl_errors_with_lines() {
    let text = r#"
terraform {
  required_version = ">= 1.0"
  integrations "x" {}
  integrations {
    integration {}
    integration "a" {
      command = [var.program, "${1}"]
      timeout = 1 + 1
      env = { (name) = "x", PATH = pathexpand("~") }
      env "b" {}
    }
    integration "a" {
      command = ["x"]
      hooks   = ["post-plan", "plan-complete"]
    }
  }
}
provider "aws" {}
"#;
    assert_snapshot!(parse_errors("integrations.hcl", text));
}

#[test]
fn reports_syntax_errors() {
    let texts = [
        ("a.toml", "[[integration]]\nname = \n"),
        ("a.json", "{\n  \"integration\": [,]\n}"),
        ("a.json", "[]"),
        ("a.json", ""),
        ("a.hcl", "integration \"a\" {\n  command = [\n"),
        ("a.yaml", "integration: []"),
    ];
    assert_snapshot!(texts.map(|(name, text)| parse_errors(name, text)).join("\n"));
    assert!(
        Configuration::read(Path::new("/nowhere/integrations.toml"))
            .unwrap_err()
            .to_string()
            .contains("failed to read")
    );
}

#[test]
fn syntax_error_names_no_break_space() {
    for (name, line) in [
        ("a.toml", "report\u{a0}= 'a'"),
        ("a.toml", "report =\u{a0}'a'"),
        ("a.toml", "\u{a0}report = 'a'"),
        ("a.toml", "report = 'a'\u{a0}"),
        ("a.hcl", "report =\u{a0}\"a\""),
    ] {
        let error = parse_errors(name, &format!("\n{line}\n"));
        assert!(error.contains("line 2 has a no-break space"), "{error}");
    }

    assert!(parse_config("a.toml", "report = 'a\u{a0}b'").is_ok());
    assert!(!parse_errors("a.toml", "report = 'a\u{a0}b'\nb =").contains("no-break"));
}

#[test]
fn syntax_error_names_fence_and_line_ends() {
    for (name, text, cause) in [
        ("a.toml", "```toml\nreport = 'a'\n```\n", "Markdown fence"),
        ("a.json", "```json\n{}\n```\n", "Markdown fence"),
        ("a.hcl", "```hcl\nreport = \"a\"\n```\n", "Markdown fence"),
        ("a.hcl", "integration \"a\" {\r  script = \"a.ts\"\r}\r", "CR alone"),
    ] {
        let error = parse_errors(name, text);
        assert!(error.contains(cause), "{error}");
    }
}

/// A scan of the text or the table for each key would take more than 10^10 steps.
#[test]
fn locates_keys_in_large_table() {
    let keys: String = (0..50_000).map(|index| format!("key{index} = 1\n")).collect();
    let text = format!("[[integration]]\nname = 'a'\ncommand = ['a']\n[integration.settings]\n{keys}[extra]");

    let error = parse_errors("a.toml", &text);
    assert!(error.starts_with("a.toml:50005: unknown key \"extra\""), "{error}");
}

#[test]
fn rejects_deeply_nested_values() {
    let deep = |depth: usize| ("[".repeat(depth), "]".repeat(depth));
    for (name, before, after) in
        [("a.toml", "settings = ", ""), ("a.json", "{\"settings\":", "}"), ("a.hcl", "settings = ", "\n")]
    {
        for depth in [70, 20_000] {
            let (open, close) = deep(depth);
            let message = parse_errors(name, &format!("{before}{open}{close}{after}"));
            assert!(
                message.contains("deep") || message.contains("depth") || message.contains("nest"),
                "{name}: {message}"
            );
        }
    }
}

#[test]
fn preserves_declaration_order() {
    let toml: String =
        ["c", "a", "b"].map(|name| format!("[[integration]]\nname = \"{name}\"\ncommand = [\"x\"]\n")).concat();
    let hcl: String =
        ["c", "a", "b"].map(|name| format!("integration \"{name}\" {{\n  command = [\"x\"]\n}}\n")).concat();
    for configuration in [parse_config("i.toml", &toml), parse_config("i.hcl", &hcl)] {
        let names: Vec<_> =
            configuration.unwrap().integrations.iter().map(|integration| integration.name.to_string()).collect();
        assert_eq!(names, ["c", "a", "b"]);
    }
}

#[test]
fn accepts_file_without_integrations() {
    for (name, text) in
        [("i.toml", ""), ("i.json", "{}"), ("i.hcl", ""), ("i.json", "// A comment.\n{\"integration\": [],}")]
    {
        let empty_warning = Some(format!("{name} declares no integrations, so no policy is enforced"));
        assert_eq!(parse_config(name, text), Ok(Configuration { empty_warning, ..Configuration::default() }), "{name}");
    }
}

proptest! {
    /// Of whatever is in a file, in any syntax, the outcome is a configuration or a list of faults.
    #[test]
    fn arbitrary_input_never_panics(
        text in r#"([a-z"{}\[\]=,<\-\\#/*\n .0-9u$:é]|integration|name|command|timeout|env|scope|<<E\n|\$\{|"x"|\[\[)*"#,
        name in "a\\.(toml|json|hcl)",
    ) {
        if let Err(errors) = parse_config(&name, &text) {
            prop_assert!(!errors.errors.is_empty());
        }
    }
}

#[test]
fn parses_report_table_in_every_syntax() {
    for (path, text) in [
        ("/p/i.toml", "[report]\ndirectory = 'out'\nvalues = 'none'"),
        ("/p/i.json", r#"{"report": {"directory": "out", "values": "none"}}"#),
        ("/p/i.hcl", "report {\n directory = \"out\"\n values = \"none\"\n}"),
        ("/p/i.hcl", r#"report = { directory = "out", values = "none" }"#),
    ] {
        let file = Configuration::parse(Path::new(path), text).unwrap();
        assert!(file.report.unwrap().ends_with("p/out"), "{text}");
        assert_eq!(file.report_values, Some(ValueMode::None), "{text}");
    }
}

#[test]
fn invalid_report_settings_are_rejected() {
    for (text, expected) in [
        ("report = true", "report must be a directory or a table"),
        ("report.values = 'none'", "report must be a table with the key `directory`"),
        ("report = { directory = 'out', values = 'full' }", "report.values"),
        ("report = { directory = 'out', value = 'none' }", "unknown key \"value\" in report"),
    ] {
        let error = Configuration::parse(Path::new("i.toml"), text).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn undecided_blind_spots_enable_replan_events() {
    let replans = |settings: &str| {
        let text = format!("[[integration]]\nname = 'a'\ncommand = ['a']\nfail_mode = 'hard'\n{settings}");
        let file = super::Configuration::parse(Path::new("integrations.toml"), &text).unwrap();
        let is_strict = file.integrations[0].blind_spots != super::BlindSpotMode::Warn;
        (is_strict, file.integrations[0].replan_events)
    };

    assert_eq!(replans("blind_spots = 'warn'"), (false, false));
    assert_eq!(replans("blind_spots = 'undecided'"), (true, true));
    assert_eq!(replans("blind_spots = 'undecided-unless-unset'"), (true, true));
    assert_eq!(replans("blind_spots = 'undecided'\nreplan_events = false"), (true, false));
}
