//! JUnit XML, with a test case for each finding and for each plan that passed.

use crate::ci_commands;
use crate::report::escape_html as escape;
use crate::review::{Finding, Level, Review, ReviewedPlan};

impl Review {
    /// Formats the review as JUnit XML.
    #[must_use]
    pub fn to_junit(&self) -> String {
        let mut cases: Vec<String> = self.findings.iter().map(test_case).collect();

        // Add a passing test case for each plan that has no error or denial.
        let failures: Vec<_> = self.findings.iter().filter(|finding| finding.level >= Level::Error).collect();
        for plan in &self.plans {
            if !failures.iter().any(|finding| applies_to(finding, plan)) {
                let name = plan.file.as_deref().or(plan.root_module.as_deref()).unwrap_or_default();
                let name = escape(&super::printable(name));
                cases.push(format!(r#"    <testcase classname="denobridge" name="{name}"/>"#));
            }
        }

        let totals = format!(
            r#"tests="{}" failures="{}" errors="{}""#,
            cases.len(),
            self.count(Level::Denied),
            self.count(Level::Error)
        );
        let xml = format!(
            r#"<?xml version="1.0" encoding="UTF-8"?>
<testsuites {totals}>
  <testsuite name="denobridge" {totals}>
{}
  </testsuite>
</testsuites>
"#,
            cases.join("\n")
        );
        ci_commands::escape_xml(&xml)
    }
}

/// A finding that names no file or root module applies to all plans.
fn applies_to(finding: &Finding, plan: &ReviewedPlan) -> bool {
    if finding.file.is_some() {
        return finding.file == plan.file;
    }
    finding.root_module.is_none() || finding.root_module == plan.root_module
}

fn test_case(finding: &Finding) -> String {
    let message = escape(&finding.message());
    let summary = message.lines().next().unwrap_or_default();
    let result = match finding.level {
        Level::Denied => format!(r#"<failure message="{summary}">{message}</failure>"#),
        Level::Error => format!(r#"<error message="{summary}">{message}</error>"#),
        level => format!("<system-out>{}: {message}</system-out>", level.name()),
    };

    // Use the full description as the name, because some CI systems hide test cases with duplicate names.
    let description = escape(&finding.describe());
    let name = description.lines().next().unwrap_or_default();
    format!(r#"    <testcase classname="{}" name="{name}">{result}</testcase>"#, finding.source())
}
