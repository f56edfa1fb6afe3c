//! Uploads the wheels with uv, which uses trusted publishing in GitHub Actions.

use std::process::Command;

use anyhow::{Context, Result, bail};

use super::uploads::{self, Published};
use super::{artifacts, workflow_variable};
use crate::dist::{self, VERSION};
use crate::process;

const CONFLICT_HINT: &str = "PyPI never replaces a file, so release a new version";

/// Uploads the wheels that the index lacks. uv reads the same two variables.
pub(super) fn publish() -> Result<()> {
    let upload_url = workflow_variable("UV_PUBLISH_URL")?;
    let index_url = workflow_variable("UV_PUBLISH_CHECK_URL")?;

    // uv compares each wheel only when it reaches that wheel, which could mix two builds in one version.
    let wheels = uploads::by_file_name(artifacts::list("pypi", ".whl")?)?;
    let version = dist::wheel::python_version(VERSION)?;
    let published = files_of_version(&project_page(&index_url)?, &version);

    for wheel in uploads::remaining(wheels, &published, CONFLICT_HINT)? {
        process::run(Command::new("uv").arg("publish").arg(&wheel.file))
            .with_context(|| format!("failed to upload {} to {upload_url}", wheel.name))?;
    }

    Ok(())
}

/// Returns the project's HTML page in the simple repository API, which is empty before the first release.
fn project_page(index_url: &str) -> Result<String> {
    let url = format!("{}/denobridge/", index_url.trim_end_matches('/'));

    let mut curl = Command::new("curl");
    curl.args(["--silent", "--show-error", "--location", "--retry", "3", "--max-time", "60"]);
    curl.args(["--header", "Accept: text/html", "--write-out", "\n%{http_code}", &url]);

    let output = process::capture(&mut curl)?.into_stdout()?;
    let (page, status) = output.rsplit_once('\n').context("curl printed no status")?;

    match status {
        "200" => Ok(page.to_owned()),
        "404" => Ok(String::new()),
        _ => bail!("{url} returned HTTP status {status}"),
    }
}

/// Reads the links to one version's files. A link without a SHA-256 checksum matches no local file.
fn files_of_version(page: &str, version: &str) -> Published {
    let wheel_prefix = format!("denobridge-{version}-");
    let source_archive = format!("denobridge-{version}.tar.gz");

    let mut published = Published::new();
    for link in page.split("href=\"").skip(1).filter_map(|rest| rest.split('"').next()) {
        let (path, fragment) = link.split_once('#').unwrap_or((link, ""));
        let name = path.rsplit('/').next().unwrap_or_default();

        if name.starts_with(&wheel_prefix) || name == source_archive {
            let digest = fragment.strip_prefix("sha256=").unwrap_or_default();
            published.insert(name.to_owned(), digest.to_owned());
        }
    }

    published
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_checksums_of_one_version() {
        let page = r#"
            <a href="/files/denobridge-1.0.0-py3-none-any.whl#sha256=12" data-requires-python="&gt;=3.10">wheel</a>
            <a href="/files/denobridge-1.0.0rc1-py3-none-any.whl#sha256=34">prerelease</a>
            <a href="denobridge-1.0.0.tar.gz#md5=56">source</a>
        "#;

        let expected = [("denobridge-1.0.0-py3-none-any.whl", "12"), ("denobridge-1.0.0.tar.gz", "")];
        let expected = expected.map(|(name, digest)| (name.to_owned(), digest.to_owned()));

        assert_eq!(files_of_version(page, "1.0.0"), expected.into());
    }
}
