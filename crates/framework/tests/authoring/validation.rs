use std::collections::HashMap;

use denobridge_framework::model::{DurationString, JsonString};
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{EchoResource, config, provider, start_host};

#[derive(Model, Debug, PartialEq)]
enum Access {
    ReadOnly,
    #[tf(name = "rw")]
    ReadWrite,
}

#[derive(Model)]
struct Part {
    #[tf(one_of = ["a"])]
    kind: Option<String>,
    #[tf(conflicts_with = ["kind"])]
    other: Option<String>,
}

#[derive(Model)]
struct Thing {
    #[tf(validate = validators::length(2..=3), validate = validators::regex("^[a-zé]*$"))]
    name: Option<String>,
    #[tf(validate = validators::none_of(["root"]))]
    user: Option<Secret<String>>,
    #[tf(validate = validators::one_of_ignoring_case(["get"]))]
    method: Option<String>,
    #[tf(validate = validators::unique, validate_each = validators::range(1..1024))]
    ports: Tf<Vec<u16>>,
    #[tf(validate_keys = validators::length(..=1), validate_each = validators::length(1..))]
    tags: Option<HashMap<String, String>>,
    #[tf(one_of = ["r", "w"])]
    roles: Option<Vec<String>>,
    access: Option<Vec<Access>>,
    documents: Option<(JsonString, DurationString)>,
    #[tf(nested = "object")]
    object: Option<Part>,
    #[tf(also_requires = ["name", "user"])]
    password: Option<String>,
    #[tf(blocks = "list", conflicts_with = ["roles"])]
    part: Vec<Part>,
    #[tf(deprecated = "Use `name`.")]
    title: Option<String>,
}

async fn validation_messages<M: Model>(written: &serde_json::Value) -> String {
    let host = start_host(provider(EchoResource::<M>(|model| model))).await;
    let resource = host.resource("test_thing", "one").unwrap();
    let report = resource.validate(&resource.config(&config(written)).unwrap()).await.report;
    report.diagnostics.iter().map(|diagnostic| diagnostic.detail.as_str()).collect()
}

#[tokio::test]
async fn validators_report_invalid_value() {
    for (written, expected) in [
        (
            json!({"name": "ééé", "method": "GET", "ports": [1, "?"], "roles": ["r", "?"], "access": ["rw", "read_only"]}),
            "",
        ),
        (json!({"name": "abcd"}), r#""name" must have at least 2 and at most 3 characters."#),
        (json!({"name": "AB"}), r#""name" must match the pattern `^[a-zé]*$`."#),
        (json!({"user": "root"}), r#""user" must not be any of "(sensitive)"."#),
        (json!({"method": "put"}), r#""method" must be one of ["get"], in any letter case."#),
        (json!({"ports": [1, 1]}), r#""ports" must not repeat an element."#),
        (json!({"ports": ["?", 1024]}), r#""ports[1]" must be at least 1 and less than 1024."#),
        (json!({"tags": {"ab": "c"}}), r#""tags" has the invalid key "ab": it must have at most 1 character."#),
        (json!({"tags": {"a": ""}}), r#""tags["a"]" must have at least 1 character."#),
        (json!({"roles": ["r", "x"]}), r#""roles" must contain only "r", "w"."#),
        (json!({"access": ["ReadOnly"]}), r#""access" must contain only "read_only", "rw"."#),
        (json!({"documents": ["{", "1s"]}), r#""documents[0]" must be valid JSON (error at line 1, column 1)."#),
        (json!({"documents": ["{}", "1"]}), r#""documents[1]" must be a duration such as 30s or 2h45m."#),
        (json!({"object": {"kind": "b", "other": null}}), r#""object.kind" must be one of "a"."#),
        (json!({"password": "p", "name": "?"}), r#""password" also requires "user"."#),
        (json!({"part": [{}], "roles": []}), r#""part" cannot be set together with "roles"."#),
        (json!({"part": [{"kind": "a", "other": ""}]}), r#""part[0].other" cannot be set together with "kind"."#),
        (json!({"title": "a"}), r#""title" is deprecated. Use `name`."#),
    ] {
        assert_eq!(validation_messages::<Thing>(&written).await, expected, "{written}");
    }
}

#[tokio::test]
async fn unknown_values_defer_cross_field_checks() {
    #[derive(Model)]
    struct Source {
        #[tf(exactly_one_of = ["file", "url"])]
        text: Option<String>,
        #[tf(at_least_one_of = ["text", "url"])]
        file: Option<String>,
        url: Option<String>,
    }
    for (written, expected) in [
        (json!({"url": "a"}), ""),
        (json!({"url": "?"}), ""),
        (json!({"text": "a", "url": "?"}), ""),
        (json!({"text": "a", "url": "b"}), r#""text" cannot be set together with "url"."#),
        (json!({"file": "a", "url": "b"}), r#""text" allows only one of "file" and "url"."#),
        (json!({}), r#""text" or "file" or "url" must be set."file" or "text" or "url" must be set."#),
    ] {
        assert_eq!(validation_messages::<Source>(&written).await, expected, "{written}");
    }
}

#[test]
fn enums_convert_to_and_from_strings() {
    assert_eq!((Access::ReadOnly.as_str(), Access::parse("rw")), ("read_only", Ok(Access::ReadWrite)));
    assert_eq!(Access::parse("x").unwrap_err().to_string(), r#"the value must be one of "read_only", "rw""#);
}
