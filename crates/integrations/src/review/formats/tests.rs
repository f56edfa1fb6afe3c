use serde_json::Value as Json;

use crate::review::sources::Location;
use crate::review::{Finding, Level, Review};

fn review(count: usize) -> Review {
    let finding = Finding {
        integration: Some("tags".into()),
        hook: Some("post-plan"),
        address: Some("box.a[\"x\ny\"]".into()),
        ..Finding::new(
            Level::Denied,
            Some(&"eu #1/plan.json".into()),
            "100% <b>`@all`</b> & [a](b)\n::stop-commands::x",
        )
    };
    Review::new(Vec::new(), vec![finding; count])
}

#[test]
fn text_cannot_issue_workflow_commands() {
    assert!(review(1).to_text().lines().all(|line| !line.trim_start().starts_with("::")));
}

#[test]
fn annotation_is_one_line() {
    let expected = r#"::error title=tags,file=eu #1/plan.json::[tags] eu #1/plan.json: box.a["x\ny"]: 100%25 <b>`@all`</b> & [a](b)%0A\::stop-commands::x"#;
    assert_eq!(review(1).to_github().lines().next(), Some(expected));
}

#[test]
fn markdown_quotes_messages() {
    assert!(review(1).to_markdown().contains("\n  - `` 100% <b>`@all`</b> & [a](b) ``\n"));
}

#[test]
fn markdown_fits_into_comment() {
    let markdown = review(5000).to_markdown();

    assert!(markdown.len() < 65_536);
    assert!(markdown.starts_with("### Denied: 5000 violations"));
    assert!(markdown.contains("more lines do not fit"));
}

#[test]
fn sarif_escapes_paths_and_links() {
    let log: Json = serde_json::from_str(&review(1).to_sarif()).unwrap();
    let result = &log["runs"][0]["results"][0];

    assert_eq!(result["locations"][0]["physicalLocation"]["artifactLocation"]["uri"], "eu%20%231/plan.json");
    assert!(result["message"]["text"].as_str().unwrap().contains(r"[a\](b)"));
}

fn sarif_run(review: &Review) -> Json {
    serde_json::from_str::<Json>(&review.to_sarif()).unwrap()["runs"][0].take()
}

#[test]
fn no_format_contains_live_commands() {
    let text = "##[error]a ##vso[task.complete]b";
    let mut review = review(1);
    review.findings[0].address = Some(text.into());
    review.findings[0].file = Some(text.into());
    review.findings[0].messages = vec![text.to_owned(), "::add-mask::c".to_owned()];

    let annotations = review.to_github().replacen("::error", "", 1);
    let documents = [review.to_json(), review.to_sarif(), review.to_junit(), review.to_markdown()];
    for output in documents.into_iter().chain([review.to_text(), annotations]) {
        assert!(!output.contains("##[") && !output.contains("##vso["), "{output}");
        assert!(output.lines().all(|line| !line.trim_start().starts_with("::")), "{output}");
    }

    assert_eq!(serde_json::from_str::<Json>(&review.to_json()).unwrap(), serde_json::json!(review));
}

#[test]
fn findings_point_to_declaration() {
    let mut review = review(1);
    review.findings[0].declaration = Some(Location { path: "a,b/main.tf".to_owned(), line: 7 });

    let location = &sarif_run(&review)["results"][0]["locations"][0]["physicalLocation"];
    assert_eq!(location["artifactLocation"]["uri"], "a%2Cb/main.tf");
    assert_eq!(location["region"]["startLine"], 7);
    assert!(review.to_github().starts_with("::error title=tags,file=a%2Cb/main.tf,line=7::"));
}

#[test]
fn fingerprint_identifies_root_address_and_rule() {
    let mut review = review(5);
    review.findings[1].messages = vec!["another message".to_owned()];
    review.findings[2].address = Some("box.a[1]".into());
    review.findings[3].integration = Some("costs".into());
    review.findings[4].root_module = Some("prod".into());

    let run = sarif_run(&review);
    assert_eq!(run["results"].as_array().unwrap().len(), 4);
    assert!(run["results"][0]["message"]["text"].as_str().unwrap().ends_with("another message"));

    // Moving the plan file or changing the message keeps the alert.
    review.findings[4].file = Some("moved.json".into());
    review.findings[4].messages.clear();
    assert_eq!(sarif_run(&review)["results"][3]["partialFingerprints"], run["results"][3]["partialFingerprints"]);
}

#[test]
fn rules_have_required_descriptions() {
    let rule = &sarif_run(&review(1))["tool"]["driver"]["rules"][0];

    for field in ["shortDescription", "fullDescription", "help"] {
        assert!(rule[field]["text"].as_str().unwrap().contains("tags"));
    }
}
