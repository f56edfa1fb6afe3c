//! Checks the tables of the limits page against the constants. Most constants are private, so this reads their source.

use std::fs;
use std::path::Path;

use regex::Regex;

const PAGE: &str = "docs/operations/limits.md";

/// The start of a row, the files that define its limits, and its numbers in order. A row can have several entries.
const ROWS: &[(&str, &str, &str)] = &[
    ("`start_timeout`", "crates/deno/src/limits.rs", "start"),
    ("`call_timeout`", "crates/deno/src/limits.rs", "call"),
    ("`stop_timeout`", "crates/deno/src/limits.rs", "stop"),
    ("`idle_timeout`", "crates/deno/src/limits.rs", "idle"),
    ("`download_timeout`", "crates/deno/src/limits.rs", "download"),
    ("`max_message_bytes`", "crates/deno/src/limits.rs", "message_bytes, message_bytes"),
    ("`max_processes_per_script`", "crates/deno/src/limits.rs", "processes"),
    ("Nesting of script", "crates/script-provider/src/client/values.rs crates/core/src/limits.rs", "MAX_VALUE_DEPTH"),
    ("Nesting of a Pulumi", "crates/pulumi/src/property_value/wire.rs", "MAX_NESTING"),
    ("Nesting of Pulumi", "crates/pulumi/src/property_value/wire.rs", "MAX_RECORD_NESTING"),
    ("Nesting of Terraform", "crates/hosts/src/terraform_syntax.rs", "MAX_DEPTH"),
    ("Decimal places", "crates/core/src/limits.rs", "MAX_NUMBER_DIGITS"),
    // `Number` allows six bits for each digit of the constant, which is about 1.8 decimal digits.
    ("Significant digits", "crates/core/src/limits.rs", "MAX_NUMBER_DIGITS * 7400 / 4096"),
    ("Terraform message", "crates/core/src/limits.rs", "MAX_MESSAGE_BYTES"),
    ("Pulumi message", "crates/pulumi/src/server.rs", "MAX_MESSAGE_BYTES"),
    ("Script schema", "crates/script-package/src/collect/process.rs", "MAX_SCHEMA_BYTES"),
    ("Subschemas", "crates/script-provider/src/package/schema/flatten.rs", "MAX_MERGES"),
    ("Empty or repeated", "libraries/typescript/src/rest/client/paging.ts", "MAX_STALE_PAGES"),
    ("Registry version", "crates/registry/src/limits.rs", "MAX_DOCUMENT_BYTES"),
    ("Remote package", "crates/script-package/src/remote.rs", "max_bytes"),
    ("Source files", "crates/script-package/src/folder/discovery.rs", "MAX_FILES"),
    ("[Embedded scripts]", "crates/script-package/src/embedded.rs", "MAX_UNPACKED_BYTES, ENTRY_OVERHEAD_BYTES"),
    ("Deno archive", "crates/deno/src/install/client.rs", "MAX_ARCHIVE_BYTES"),
    ("Files in a provider", "crates/registry/src/limits.rs", "MAX_PACKAGE_FILES"),
    ("Redirects", "crates/http/src/downloader.rs", "MAX_REDIRECTS"),
    ("`Retry-After`", "crates/http/src/downloader.rs", "MAX_REQUESTED_DELAY"),
    ("Startup", "crates/integrations/src/process/limits.rs", "start, script_start"),
    ("Concurrent calls", "crates/integrations/src/process/limits.rs", "in_flight"),
    ("Restarts", "crates/integrations/src/process/limits.rs", "restarts, backoff"),
    ("Message size", "crates/integrations/src/protocol/mod.rs", "MAXIMUM_LINE"),
    ("Invalid messages", "crates/integrations/src/process/limits.rs", "faults"),
    ("Log output", "crates/integrations/src/process/limits.rs", "log_burst, log_rate"),
    ("Messages per result", "crates/integrations/src/process/sanitize.rs", "MAX_LINES, MAX_LINE_CHARS"),
    ("Metadata", "crates/integrations/src/engine/metadata.rs", "MAX_DEPTH, MAX_RESULT_BYTES, MAX_TOTAL_BYTES"),
    (
        "Tracked secrets",
        "crates/integrations/src/redaction/store.rs",
        "MAXIMUM_SECRETS, MAXIMUM_BYTES / ENCODING_FACTOR, MAXIMUM_BYTES",
    ),
    ("Event sent", "crates/integrations/src/supervisor/wire.rs", "MAX_LINE_BYTES"),
    ("Line of Terraform", "crates/integrations/src/enforcement/pipe.rs", "MAX_LINE_BYTES"),
    ("An integration to respond", "crates/integrations/src/process/limits.rs", "grace"),
    ("An integration to exit", "crates/integrations/src/process/limits.rs", "grace, termination"),
];

#[test]
fn limits_page_matches_constants() {
    let page = read(PAGE);
    let rows: Vec<_> = page.lines().filter_map(|line| line.strip_prefix("| ")).collect();
    let quantity = Regex::new(r"[ (]([0-9][0-9,.]*)(?: (KiB|MiB|GiB|minutes))?").unwrap();

    for (start, ..) in ROWS {
        assert!(rows.iter().any(|row| row.starts_with(start)), "{PAGE} has no row for {start}");
    }

    for row in rows {
        let mut defined = Vec::new();
        for (_, files, expressions) in ROWS.iter().filter(|(start, ..)| row.starts_with(start)) {
            let source: String = files.split(' ').map(read).collect();
            defined.extend(evaluate_list(expressions, &source));
        }

        let documented: Vec<_> = quantity
            .captures_iter(row)
            .map(|found| to_base_unit(&found[1], found.get(2).map(|unit| unit.as_str())))
            .collect();
        assert_eq!(documented, defined, "update {PAGE} or `ROWS` for: {row}");
    }
}

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join(path)).unwrap()
}

/// Converts a documented quantity to bytes, seconds or a count.
fn to_base_unit(digits: &str, unit: Option<&str>) -> f64 {
    let number: f64 = digits.replace(',', "").parse().unwrap();
    let factor = match unit {
        Some("KiB") => 1 << 10,
        Some("MiB") => 1 << 20,
        Some("GiB") => 1 << 30,
        Some("minutes") => 60,
        _ => 1,
    };

    number * f64::from(factor)
}

/// Evaluates comma-separated expressions. The name of an array stands for its elements.
fn evaluate_list(expressions: &str, source: &str) -> Vec<f64> {
    expressions
        .split(", ")
        .map(|expression| find_definition(expression, source).unwrap_or(expression))
        .flat_map(|value| value.trim_matches(['[', ']']).split(", "))
        .map(|element| evaluate(element, source))
        .collect()
}

/// Evaluates the subset of Rust that the limits use. Durations are in seconds.
fn evaluate(expression: &str, source: &str) -> f64 {
    let value = |part: &str| evaluate(part, source);

    if let Some((function, argument)) = expression.trim_end_matches(')').split_once('(') {
        return match function {
            "Some" | "Duration::from_secs" => value(argument),
            "Duration::from_millis" => value(argument) / 1000.0,
            _ => panic!("unsupported function in {expression}"),
        };
    }

    match expression.splitn(3, ' ').collect::<Vec<_>>()[..] {
        [left, "<<", right] => value(left) * value(right).exp2(),
        [left, "*", right] => value(left) * value(right),
        [left, "/", right] => value(left) / value(right),
        [left, "-", right] => value(left) - value(right),
        _ => match find_definition(expression, source) {
            Some(definition) => value(definition),
            None => expression.replace('_', "").parse().unwrap_or_else(|_| panic!("{expression} is not defined")),
        },
    }
}

/// Returns the value of a constant, or the first numeric initializer of a field.
fn find_definition<'a>(name: &str, source: &'a str) -> Option<&'a str> {
    // A TypeScript constant has no type.
    let start = source.find(&format!("const {name}: ")).or_else(|| source.find(&format!("const {name} = ")));
    if let Some(start) = start {
        let (_, value) = source[start..].split_once(" = ")?;
        return value.split(';').next();
    }

    source
        .lines()
        .filter_map(|line| line.trim().strip_prefix(name)?.strip_prefix(": ")?.strip_suffix(','))
        .find(|value| value.contains('(') || value.starts_with(char::is_numeric))
}
