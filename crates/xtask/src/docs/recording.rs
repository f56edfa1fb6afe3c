//! Records the picture on the manual's start page from a real run.

use std::process::Command;

use anyhow::Result;

use crate::process;
use crate::project::{Profile, Project};
use crate::tools::{self, Tool};

const CHECK: &str = "check demo --probe --allow-requested --yes";
/// How many lines from the end of the output are shown.
const SHOWN_LINES: usize = 11;
const LINE_HEIGHT: usize = 19;
/// The advance of a 14-pixel monospace font, rounded up.
const CHARACTER_WIDTH: usize = 9;

pub(super) fn record(project: &Project) -> Result<()> {
    let binary = project.build_binary(Profile::Dev)?;
    let tools = tools::install(project, &[Tool::Deno])?;
    let dir = tempfile::tempdir()?;

    let run = |arguments: &str| {
        let mut command = Command::new(&binary);
        command.args(arguments.split(' ')).current_dir(&dir).env("PATH", tools.path_env(&[])?);
        process::capture(&mut command)?.into_stdout()
    };
    run("new package demo")?;
    let output = run(CHECK)?;

    let prompt = format!("$ denobridge {CHECK}");
    let mut lines: Vec<_> = output.lines().collect();
    lines.splice(..lines.len().saturating_sub(SHOWN_LINES), [prompt.as_str(), "…"]);

    Ok(std::fs::write(project.path("docs/check.svg"), render(&lines))?)
}

fn render(lines: &[&str]) -> String {
    let columns = lines.iter().map(|line| line.chars().count()).max().unwrap_or(0);
    let width = columns * CHARACTER_WIDTH + 16;
    let height = (lines.len() + 1) * LINE_HEIGHT + 8;
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" viewBox=\"0 0 {width} {height}\" \
         font-family=\"monospace\" font-size=\"14\">\n\
         <rect width=\"100%\" height=\"100%\" rx=\"8\" fill=\"#161b22\"/>\n"
    );

    for (number, line) in (1..).zip(lines) {
        let color = if line.starts_with('✓') { "#7ee787" } else { "#e6edf3" };
        let text = line.replace('&', "&amp;").replace('<', "&lt;");
        let baseline = number * LINE_HEIGHT + 8;
        svg += &format!("<text x=\"16\" y=\"{baseline}\" fill=\"{color}\" xml:space=\"preserve\">{text}</text>\n");
    }
    svg + "</svg>\n"
}
