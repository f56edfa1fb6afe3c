//! Refuses a URL in an argument that takes a path.
//!
//! Resolving a URL as a path collapses its `//`, after which errors can no longer recognize and redact its credentials.

use std::path::PathBuf;

use clap::ArgMatches;
use denobridge_core::url::redact_url;

/// Fails if any path argument of the command or its subcommands is a URL.
pub(super) fn ensure_no_urls(matches: &ArgMatches) -> Result<(), String> {
    for id in matches.ids() {
        let Ok(Some(paths)) = matches.try_get_many::<PathBuf>(id.as_str()) else { continue };

        for path in paths {
            parse(&path.to_string_lossy())?;
        }
    }

    match matches.subcommand() {
        Some((_, matches)) => ensure_no_urls(matches),
        None => Ok(()),
    }
}

/// Parses a path argument that is stored as a string.
pub(super) fn parse(text: &str) -> Result<String, String> {
    // A single letter is a Windows drive, not a scheme.
    match text.split_once("://") {
        Some((scheme, _)) if scheme.len() > 1 => {
            let url = redact_url(text.trim_start_matches("git::"));
            Err(format!("expected a local path, but found the URL {url}"))
        }
        _ => Ok(text.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::parse_command_line;

    #[test]
    fn refuses_urls_as_paths() {
        for line in ["dev", "migrate to-pulumi --from", "import aws --tool pulumi --ids", "try a.ts --config-file"] {
            let parse = |value| {
                let words = ["denobridge"].into_iter().chain(line.split(' ')).chain([value]);
                parse_command_line(words.map(Into::into).collect())
            };

            let error = parse("https://host/a").unwrap_err().to_string();

            assert!(error.contains("expected a local path"), "{line}: {error}");
            assert!(parse("C://a").is_ok(), "{line}");
        }
    }
}
