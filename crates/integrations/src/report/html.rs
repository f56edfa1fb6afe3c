//! Renders a report as a self-contained HTML page that needs no JavaScript.

use std::fmt::Write as _;
use std::io::{self, BufRead};
use std::time::{Duration, UNIX_EPOCH};

use super::history::{ResponseEntry, RunHistory};
use super::request::{RequestEntry, RequestKind, RequestStatus};
use super::rows::{self, Row};

const STYLE: &str = include_str!("page.css");

const PAGE_END: &str = "</body>\n</html>\n";

const INITIAL_PAGE_CAPACITY: usize = 64 << 10;

/// The last second of the year 9999, after which humantime cannot format dates.
const MAX_TIMESTAMP: f64 = 253_402_300_799.0;

/// Renders the page from JSONL input.
///
/// # Errors
/// Returns an error if reading the input failed.
pub(super) fn render(lines: impl BufRead) -> io::Result<String> {
    let history = RunHistory::read(lines)?;
    let title = history.properties.iter().find(|(name, _)| *name == "id").map_or("", |(_, id)| id);

    let mut page = start_page(title);
    let rows = rows::group_requests(&history.requests);
    write_header(&mut page, &history, &rows);
    write_stages(&mut page, &history);
    write_resources(&mut page, &rows);
    write_integrations(&mut page, &history);

    page.push_str(PAGE_END);
    Ok(page)
}

/// Renders the page of a report that is not finished. `reason` is a sentence.
pub(super) fn render_incomplete(run_id: &str, reason: &str) -> String {
    let mut page = start_page(run_id);
    let _ = write!(
        page,
        "<h1>Run report</h1>\n<p class=\"verdict\"><span class=\"warned\">incomplete</span></p>\n<p>{}</p>\n\
         <p>The recorded events are in <code>{}.jsonl</code>.</p>\n{PAGE_END}",
        escape_html(reason),
        escape_html(run_id)
    );
    page
}

fn start_page(title: &str) -> String {
    // Writing to a `String` cannot fail.
    let mut page = String::with_capacity(INITIAL_PAGE_CAPACITY);
    let _ = write!(
        page,
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" \
         content=\"width=device-width\">\n<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src \
         'unsafe-inline'\">\n<title>Run {}</title>\n<style>\n{STYLE}</style>\n</head>\n<body>\n",
        escape_html(title)
    );
    page
}

fn write_header(page: &mut String, history: &RunHistory, rows: &[Row<'_>]) {
    let statuses = [
        (RequestStatus::Denied, "denied"),
        (RequestStatus::Failed, "failed"),
        (RequestStatus::Incomplete, "not completed"),
    ];

    let mut problems = Vec::new();
    for (status, label) in statuses {
        let count = rows.iter().filter(|row| row.status() == status).count();
        if count > 0 {
            problems.push(format!("{count} {label}"));
        }
    }

    let verdict = if problems.is_empty() {
        "<span class=\"good\">no denials</span>".to_owned()
    } else {
        format!("<span class=\"bad\">{}</span>", problems.join(", "))
    };
    let _ = write!(page, "<h1>Run report</h1>\n<p class=\"verdict\">{verdict}</p>\n<dl>\n");

    for (name, value) in &history.properties {
        let _ = writeln!(page, "<dt>{name}</dt><dd>{}</dd>", escape_html(value));
    }
    if let Some((first, last)) = history.times {
        let _ = writeln!(page, "<dt>started</dt><dd>{}</dd>", format_timestamp(first));
        let _ = writeln!(page, "<dt>duration</dt><dd>{}</dd>", format_duration((last - first) * 1e3));
    }
    page.push_str("</dl>\n");
}

fn write_stages(page: &mut String, history: &RunHistory) {
    if history.stages.is_empty() {
        return;
    }

    page.push_str("<h2>Stages</h2>\n<table id=\"stages\">\n<tr><th>stage</th><th>provider</th><th>summary</th><th>duration</th></tr>\n");
    for stage in &history.stages {
        let _ = writeln!(
            page,
            "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>",
            escape_html(&stage.stage),
            escape_html(&stage.provider),
            escape_html(&stage.summary),
            format_duration(stage.milliseconds)
        );
    }
    page.push_str("</table>\n");
}

fn write_resources(page: &mut String, rows: &[Row<'_>]) {
    page.push_str(
        "<h2>Resources and stages</h2>\n<table id=\"resources\">\n<tr><th>resource</th><th>planned</th><th>result</th><th>provider time</th>\
         <th>integration results</th></tr>\n",
    );
    for row in rows {
        write_row(page, row);
    }
    page.push_str("</table>\n");
}

/// Renders a request's entry in the "result" column. Returns `None` for successful plans and reads.
fn result_cell(request: &RequestEntry) -> Option<String> {
    let (class, suffix) = match request.status() {
        _ if request.failed => ("bad", " failed"),
        // A completed change counts as successful even if an integration rejected it afterwards.
        _ if request.completed && matches!(request.step, RequestKind::Apply | RequestKind::Invoke) => ("good", ""),
        RequestStatus::Denied => ("bad", " denied"),
        RequestStatus::Incomplete => ("warned", " not completed"),
        _ => return None,
    };

    Some(format!("<span class=\"{class}\">{}{suffix}</span>", escape_html(request.operation())))
}

fn write_row(page: &mut String, row: &Row<'_>) {
    let requests = || row.requests.iter().copied();
    let results: Vec<_> = requests().filter_map(result_cell).collect();
    let milliseconds = requests().filter_map(|request| request.milliseconds).reduce(|sum, next| sum + next);

    let _ = write!(
        page,
        "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>",
        escape_html(row.name),
        escape_html(row.planned_action().unwrap_or_default()),
        results.join(", "),
        milliseconds.map(format_duration).unwrap_or_default()
    );

    // A resource can be refreshed several times, so show only the latest drift.
    if let Some(refresh) = requests().rfind(|request| !request.drift.is_empty()) {
        let _ = write!(page, "<p>drifted: {}</p>", escape_html(&refresh.drift.join(", ")));
    }
    for diagnostic in requests().flat_map(|request| &request.diagnostics) {
        let _ = write!(page, "<p>provider diagnostic: {}</p>", escape_html(diagnostic));
    }

    // Show the responses that had an effect or carry metadata, and collapse the others.
    let responses = requests().flat_map(|request| &request.responses);
    let (notable, informational): (Vec<_>, Vec<_>) = responses.partition(|response| is_notable(response));
    for response in notable {
        write_response(page, response);
    }

    if !informational.is_empty() {
        let _ = write!(page, "<details><summary>{} informational</summary>", informational.len());
        for response in informational {
            write_response(page, response);
        }
        page.push_str("</details>");
    }

    page.push_str("</td></tr>\n");
}

fn write_response(page: &mut String, response: &ResponseEntry) {
    let class = match response.effect.as_str() {
        "noted" => "quiet",
        _ if response.is_denial() => "bad",
        _ => "warned",
    };

    let _ = write!(
        page,
        "<p class=\"{class}\"><b>{}</b> {} at {} ({})",
        escape_html(&response.integration),
        escape_html(&response.effect),
        escape_html(&response.hook.replace('_', " ")),
        format_duration(response.milliseconds)
    );

    for message in &response.messages {
        let _ = write!(page, "<br>{}", escape_html(message));
    }
    if let Some(metadata) = &response.metadata {
        let _ = write!(page, "<br><code>{}</code>", escape_html(metadata));
    }
    page.push_str("</p>");
}

fn write_integrations(page: &mut String, history: &RunHistory) {
    if history.integrations.is_empty() {
        return;
    }

    page.push_str(
        "<h2>Integrations</h2>\n<table id=\"integrations\">\n<tr><th>integration</th><th>calls</th><th>findings</th>\
         <th>failed calls</th><th>median time</th><th>max time</th></tr>\n",
    );

    for (name, stats) in &history.integrations {
        let (median, longest) = stats.median_and_max();
        let _ = writeln!(
            page,
            "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>",
            escape_html(name),
            stats.calls,
            stats.messages,
            stats.failures,
            format_duration(median),
            format_duration(longest)
        );
    }
    page.push_str("</table>\n");
}

/// Returns `true` if a response is expanded by default, because it had an effect or has metadata.
fn is_notable(response: &ResponseEntry) -> bool {
    response.effect != "noted" || response.metadata.is_some()
}

fn format_duration(milliseconds: f64) -> String {
    if milliseconds >= 1000.0 { format!("{:.1} s", milliseconds / 1e3) } else { format!("{milliseconds:.1} ms") }
}

/// Formats a Unix timestamp in UTC.
fn format_timestamp(seconds: f64) -> String {
    let since_epoch = Duration::try_from_secs_f64(seconds.clamp(0.0, MAX_TIMESTAMP)).unwrap_or_default();
    let rfc3339 = humantime::format_rfc3339_seconds(UNIX_EPOCH + since_epoch).to_string();

    rfc3339.replace('T', " ").replace('Z', " UTC")
}

/// Escapes text for HTML content and attributes.
pub(crate) fn escape_html(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            _ => escaped.push(character),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_timestamps_in_utc() {
        assert_eq!(format_timestamp(0.0), "1970-01-01 00:00:00 UTC");
        assert_eq!(format_timestamp(951_782_399.0), "2000-02-28 23:59:59 UTC");
        assert_eq!(format_timestamp(951_782_400.0), "2000-02-29 00:00:00 UTC");
        assert_eq!(format_timestamp(1_795_907_212.87), "2026-11-28 23:06:52 UTC");
    }

    #[test]
    fn shows_plans_and_denying_integration() {
        let run = r#"{"id":"1-2","host":"terraform","operation":"apply","provider":{"address":"acme/store"}}"#;
        let lines = [
            format!(r#"{{"kind":"event","time":100.0,"hook":"post_plan_resource","subject":"thing <a>","params":{{"run":{run},"resource":{{}},"action":"create","duration_ms":12}}}}"#),
            r#"{"kind":"answer","time":100.5,"hook":"post_plan_resource","subject":"thing <a>","integration":"policy","status":"fail","effect":"denied","messages":["no & never"],"duration_ms":0.5}"#.to_owned(),
            format!(r#"{{"kind":"event","time":101.0,"hook":"plan_stage_complete","subject":"plan-stage-complete","params":{{"run":{run},"summary":"1 to create","duration_ms":1500}}}}"#),
            r#"{"kind":"answer","time":102,"hook":"post"#.to_owned(),
        ];
        insta::assert_snapshot!(render(lines.join("\n").as_bytes()).unwrap().split_once("<body>").unwrap().1);
    }
}
