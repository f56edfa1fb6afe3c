//! Parses the parameters of `pulumi package add PLUGIN -- …`. The grammar is the Go plugin's, but recognizes more path
//! syntaxes. Script locations are detected here and served by `denobridge-script-package`.

use clap::error::{ContextKind, ErrorKind};
use clap::{ArgAction, CommandFactory as _, FromArgMatches as _, Parser};
use denobridge_core::hinted::Hinted;
use denobridge_core::url::redact_urls;
use denobridge_package_support::git::GitSource;
use denobridge_package_support::lifecycle_flags::{LifecycleFlags, OrderArg, ScriptFlags};
use denobridge_process::shell;
use denobridge_pulumi::PackageError;
use denobridge_registry::{Environment, is_local_path, local_candidates};
use denobridge_script_provider::generic::PROVIDER_NAME;
use denobridge_script_provider::package::location::is_local;
use denobridge_script_provider::package::manifest::check_permission;
use denobridge_script_provider::package::{ScriptsRequest, is_url};
use denobridge_sdk_gen::Repairs;

use super::docs::{DocsRequest, DocsSource};
use super::parameter::parse_repairs;
use super::{PackageRequest, PackageSettings, ProviderSpec};

/// If set to `1` or `true`, the help also lists the options for generating documentation.
const DEV_MODE_ENV: &str = "PULUMI_DEV";

/// The package that the parameters request.
#[derive(Debug, PartialEq, Eq)]
pub enum AddRequest {
    /// A Terraform provider.
    Provider(Box<ProviderRequest>),
    /// A script, or a package of scripts.
    Scripts(ScriptsRequest, ScriptFlags),
}

impl AddRequest {
    pub fn lifecycle(&self) -> LifecycleFlags {
        match self {
            Self::Provider(parsed) => parsed.package.view.lifecycle,
            Self::Scripts(_, flags) => flags.lifecycle,
        }
    }
}

/// A parsed request for a Terraform provider.
#[derive(Debug, PartialEq, Eq)]
pub struct ProviderRequest {
    pub(super) package: PackageRequest,
    /// A warning about options that have no effect.
    pub(super) notice: Option<String>,
    /// The hint to show if no provider is found.
    pub(super) lookup_hint: Option<String>,
    pub(super) docs: Option<DocsRequest>,
}

/// Add a Terraform provider or a package of typed scripts to a Pulumi project.
#[derive(Debug, Parser)]
#[command(no_binary_name = true, disable_version_flag = true)]
struct AddArgs {
    /// A provider address ([HOSTNAME/][NAMESPACE/]TYPE) with an optional version constraint, such as 3.6.3 or '~> 3.6',
    /// or the path to a terraform-provider-* executable. Any other path, URL or Git URL (git::URL//FOLDER?ref=REF) is
    /// treated as a script or a script package.
    #[arg(value_name = "PROVIDER [VERSION] | PATH | URL")]
    provider: Vec<String>,
    /// Include only these resources, data sources and functions (comma-separated Terraform names, in which `*` matches
    /// any text). Defaults to all.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    include: Vec<String>,
    /// Exclude these resources, data sources and functions, even if --include matches them.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    exclude: Vec<String>,
    /// Group the SDK by service, as in aws.s3.Bucket. Large providers then generate and load much faster.
    #[arg(long)]
    modules: bool,
    /// Override the package name. Defaults to the name of the provider or script package.
    #[arg(long, visible_alias = "name", value_name = "NAME")]
    provider_name: Option<String>,
    /// Request a script permission in addition to those in denobridge.json, such as read=/srv. May be repeated.
    // Projects have stored `--allow`, and `pulumi install` passes it again.
    #[arg(long, alias = "allow", value_name = "PERMISSION")]
    request: Vec<String>,
    /// Copy local scripts into the SDK, so that it works in other projects. This is the default outside a Pulumi program.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    embed_scripts: Option<bool>,
    /// The repairs to apply to the generated Pulumi schema: `all`, `none`, or comma-separated names.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', default_value = "all")]
    repairs: Vec<String>,
    #[command(flatten)]
    lifecycle: LifecycleFlags,
    /// Add the provider's Markdown documentation to the SDK. Reads the provider's repository at the matching tag, or
    /// the given folder, archive or Git URL.
    #[arg(long, value_name = "SOURCE", num_args = 0..=1, default_missing_value = "", conflicts_with_all = ["full_docs", "upstream_repo_path"])]
    docs: Option<String>,
    /// Like --docs without a source, but only warns if the documentation is unavailable.
    #[arg(long = "fullDocs", num_args = 0..=1, require_equals = true, default_missing_value = "true", action = ArgAction::Set)]
    full_docs: Option<bool>,
    /// Like --docs FOLDER, but only warns if the documentation is unavailable.
    #[arg(long = "upstreamRepoPath", value_name = "FOLDER")]
    upstream_repo_path: Option<String>,
    /// Ignored; accepted for compatibility. No _index.md is written.
    #[arg(long = "indexDocOutDir", value_name = "FOLDER")]
    index_doc_out_dir: Option<String>,
}

/// Parses the parameters of `plugin`. Script locations are recognized only if `takes_scripts` is set.
///
/// # Errors
/// Fails if the parameters are invalid or request help.
pub(super) fn parse(
    plugin: &str,
    takes_scripts: bool,
    words: &[String],
    environment: &Environment,
) -> Result<AddRequest, PackageError> {
    let mut command = command(plugin, takes_scripts, environment);
    let mut args = command
        .try_get_matches_from_mut(words)
        .and_then(|matches| AddArgs::from_arg_matches(&matches))
        .map_err(|error| PackageError::InvalidParameter(redact_urls(&render_error(error))))?;

    let usage = command.render_usage();
    let usage_error = |problem| PackageError::InvalidParameter(redact_urls(&format!("{problem}\n\n{usage}")));

    if takes_scripts && args.provider.first().is_some_and(|source| is_script_location(source)) {
        let flags = ScriptFlags { lifecycle: args.lifecycle, embed: args.embed_scripts };
        let request = args.into_scripts_request().map_err(usage_error)?;
        return Ok(AddRequest::Scripts(request, flags));
    }

    if plugin == PROVIDER_NAME {
        // Store the default order explicitly, because an SDK without one falls back to Terraform's replacement order.
        args.lifecycle = args.lifecycle.with_default_order(OrderArg::CreateFirst);
    }
    args.validate().map_err(usage_error)?;

    // A bare word is read as a provider address. If it also names a local folder or script, prepare a hint in case the
    // lookup fails.
    let lookup_hint = match args.provider.first() {
        Some(source) if takes_scripts => path_hint(plugin, source, environment),
        _ => None,
    };

    Ok(AddRequest::Provider(Box::new(ProviderRequest {
        notice: args.ignored_options_warning(plugin),
        lookup_hint,
        docs: args.docs_request(),
        package: args.into_package_request().map_err(usage_error)?,
    })))
}

/// Suggests `./word` if an argument that is read as a provider address also names a folder or script.
fn path_hint(plugin: &str, word: &str, environment: &Environment) -> Option<String> {
    if word.is_empty() || is_path(word) {
        return None;
    }
    if !local_candidates(word, environment).iter().any(|path| path.exists()) {
        return None;
    }

    let path = shell::quote(&format!("./{word}"));
    Some(format!("to add the local path instead of a provider, run `pulumi package add {plugin} -- {path}`"))
}

/// Returns the arguments of `pulumi package add`, for parsing and for help.
pub fn command(plugin: &str, takes_scripts: bool, environment: &Environment) -> clap::Command {
    let prefix = format!("pulumi package add {plugin} -- [OPTIONS]");
    let mut usage = format!("{prefix} PROVIDER [VERSION]\n       {prefix} PATH");

    let mut command = AddArgs::command();
    if takes_scripts {
        usage.push_str(&format!("\n       {prefix} URL"));
    } else {
        // This plugin only serves Terraform providers, so remove scripts from its help.
        let provider_help = "A provider address ([HOSTNAME/][NAMESPACE/]TYPE) with an optional version constraint, \
                             such as 3.6.3 or '~> 3.6', or the path to a terraform-provider-* executable";
        command = command
            .about("Add a Terraform provider to a Pulumi project")
            .mut_arg("request", |argument| argument.hide(true))
            .mut_arg("embed_scripts", |argument| argument.hide(true))
            .mut_arg("provider", |argument| argument.value_name("PROVIDER [VERSION] | PATH").help(provider_help));
    }

    // These documentation options are always accepted, but the help only lists them in development mode.
    let is_dev_mode = matches!(environment.variable(DEV_MODE_ENV), Some("1" | "true"));
    for id in ["full_docs", "upstream_repo_path", "index_doc_out_dir"] {
        command = command.mut_arg(id, |argument| argument.hide(!is_dev_mode));
    }

    command.override_usage(usage)
}

/// Renders a clap error without the `error:` prefix, which Pulumi adds.
fn render_error(mut error: clap::Error) -> String {
    // clap suggests escaping an unknown option with `--`, which would not make it a valid path or address.
    error.remove(ContextKind::Suggested);

    let rendered = error.render().to_string();
    match error.kind() {
        ErrorKind::DisplayHelp => format!("no package was added because --help was passed\n\n{}", rendered.trim_end()),
        _ => rendered.strip_prefix("error: ").unwrap_or(&rendered).trim_end().to_owned(),
    }
}

impl AddArgs {
    fn is_local(&self) -> bool {
        self.provider.first().is_some_and(|word| is_path(word))
    }

    /// Builds the request when the first argument is a script location.
    fn into_scripts_request(self) -> Result<ScriptsRequest, String> {
        let [location] = self.provider.as_slice() else {
            return Err(format!("script packages do not accept a version argument, found {:?}", &self.provider[1..]));
        };

        let provider_options = [
            (!self.include.is_empty(), "--include"),
            (!self.exclude.is_empty(), "--exclude"),
            (self.modules, "--modules"),
            (self.repairs != ["all"], "--repairs"),
            (self.docs.is_some(), "--docs"),
            (self.full_docs.is_some(), "--fullDocs"),
            (self.upstream_repo_path.is_some(), "--upstreamRepoPath"),
            (self.index_doc_out_dir.is_some(), "--indexDocOutDir"),
        ];
        if let Some((_, option)) = provider_options.into_iter().find(|(is_set, _)| *is_set) {
            return Err(format!("{option} only applies to Terraform providers, but {location} is a script package"));
        }

        if self.embed_scripts.is_some() && (GitSource::is_git(location) || !is_local(location)) {
            return Err("--embed-scripts only applies to a local path".to_owned());
        }

        for entry in &self.request {
            check_permission(entry).map_err(|problem| format!("--request: {problem}"))?;
        }

        let name = self.provider_name.filter(|name| !name.is_empty());
        Ok(ScriptsRequest { location: location.clone(), name, allow: self.request })
    }

    fn validate(&self) -> Result<(), String> {
        if !self.request.is_empty() {
            return Err("--request only applies to scripts; Terraform providers are not sandboxed".to_owned());
        }
        if self.embed_scripts.is_some() {
            return Err("--embed-scripts only applies to scripts".to_owned());
        }

        let count = self.provider.len();
        // `--docs` takes an optional value, so it consumes a provider that directly follows it.
        if count == 0 && self.docs.is_some() {
            return Err(Hinted::new("no provider was given").or_hint("put --docs after the provider").to_string());
        }
        if !(1..=2).contains(&count) {
            return Err(format!("accepts between 1 and 2 arg(s), received {count}"));
        }

        if self.is_local() {
            if count > 1 {
                return Err(format!("local providers only accept one argument, found {count}"));
            }
            if self.full_docs == Some(true) {
                return Err("fullDocs only applies to remote providers".to_owned());
            }
        } else if self.upstream_repo_path.is_some() {
            return Err("upstreamRepoPath only applies to local providers".to_owned());
        }

        Ok(())
    }

    fn ignored_options_warning(&self, plugin: &str) -> Option<String> {
        if self.index_doc_out_dir.is_some() {
            Some(format!("ignoring --indexDocOutDir: {plugin} writes no index page"))
        } else {
            None
        }
    }

    fn docs_request(&self) -> Option<DocsRequest> {
        let source = match self.docs.as_deref().or(self.upstream_repo_path.as_deref()) {
            // `--docs` without a value is parsed as an empty string.
            Some("") => DocsSource::Repository,
            Some(location) => DocsSource::Location(location.to_owned()),
            None if self.full_docs == Some(true) => DocsSource::Repository,
            None => return None,
        };
        Some(DocsRequest { source, is_required: self.docs.is_some() })
    }

    fn into_package_request(self) -> Result<PackageRequest, String> {
        let repairs = match self.repairs.as_slice() {
            [name] if name == "all" => Repairs::all().with_identifiers(true),
            [name] if name == "none" => Repairs::none(),
            names => parse_repairs(names)?,
        };

        let is_local = self.is_local();
        let mut positionals = self.provider.into_iter();
        let source = positionals.next().unwrap_or_default();
        let provider = if is_local {
            ProviderSpec::Local { path: source }
        } else {
            // A new package has no recorded checksums yet. Resolving the provider supplies them.
            let versions = positionals.next().unwrap_or_default();
            ProviderSpec::Remote { address: source, versions, hashes: Vec::new(), platforms: Vec::new() }
        };

        let trim_names = |names: Vec<String>| {
            names.into_iter().map(|name| name.trim().to_owned()).filter(|name| !name.is_empty()).collect()
        };
        let view = PackageSettings {
            includes: trim_names(self.include),
            excludes: trim_names(self.exclude),
            package: self.provider_name.filter(|name| !name.is_empty()),
            modules: self.modules,
            repairs,
            language: None,
            lifecycle: self.lifecycle,
        };

        Ok(PackageRequest { provider, view })
    }
}

/// Returns `true` if an argument is a script location: a URL, or a path other than `terraform-provider-*`.
fn is_script_location(word: &str) -> bool {
    is_url(word) || GitSource::is_git(word) || (is_path(word) && !is_local_path(word))
}

/// Returns `true` if an argument is a path. The Go plugin checks only the first character, but an address also cannot
/// contain a backslash, start with a drive letter, tilde or dot, or end in a provider's file name.
fn is_path(word: &str) -> bool {
    let starts_with_letter = word.as_bytes().first().is_some_and(u8::is_ascii_alphabetic);
    // A Windows drive prefix, such as `C:\` or `C:/`.
    let has_drive = (starts_with_letter && word[1..].starts_with(":\\")) || word.get(1..3) == Some(":/");

    word.starts_with(['.', '/', '~']) || word.contains('\\') || has_drive || is_local_path(word)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_request(plugin: &str, words: &[&str]) -> Result<AddRequest, String> {
        let words: Vec<String> = words.iter().map(|word| (*word).to_owned()).collect();
        let environment = Environment::new([], "/srv/project");
        super::parse(plugin, plugin == "denobridge", &words, &environment).map_err(|error| error.to_string())
    }

    fn parse(words: &[&str]) -> Result<ProviderRequest, String> {
        match parse_request("terraform-provider", words)? {
            AddRequest::Provider(parsed) => Ok(*parsed),
            AddRequest::Scripts(request, _) => Err(format!("scripts: {request:?}")),
        }
    }

    fn package_request(words: &[&str]) -> PackageRequest {
        parse(words).unwrap().package
    }

    #[test]
    fn distinguishes_scripts_from_providers() {
        for location in [
            "./infra",
            "../infra/bucket.ts",
            "/srv/infra",
            "~/infra",
            r".\infra",
            r"C:\infra",
            "https://example.org/infra/denobridge.json",
            "file:///srv/infra",
            "jsr:@acme/infra",
            "npm:@acme/infra",
        ] {
            let scripts = ScriptsRequest { location: location.to_owned(), ..ScriptsRequest::default() };
            assert_eq!(
                parse_request("denobridge", &[location]),
                Ok(AddRequest::Scripts(scripts, ScriptFlags::default())),
                "{location}"
            );
            assert!(
                matches!(parse_request("terraform-provider", &[location]), Ok(AddRequest::Provider(_))),
                "{location}"
            );
        }
        for provider in ["random", "hashicorp/random", "./terraform-provider-x", "bin/terraform-provider-x"] {
            assert!(matches!(parse_request("denobridge", &[provider]), Ok(AddRequest::Provider(_))), "{provider}");
        }
        let all =
            parse_request("denobridge", &["--name", "mine", "./infra", "--request", "read=/srv", "--request=env"]);
        let allow = vec!["read=/srv".to_owned(), "env".to_owned()];
        let (location, name) = ("./infra".to_owned(), Some("mine".to_owned()));
        assert_eq!(all, Ok(AddRequest::Scripts(ScriptsRequest { location, name, allow }, ScriptFlags::default())));
    }

    #[test]
    fn accepts_released_spelling_of_request() {
        let parse = |flag| parse_request("denobridge", &["./infra", flag, "env"]).unwrap();
        assert_eq!(parse("--allow"), parse("--request"));
    }

    #[test]
    fn rejects_invalid_script_arguments() {
        let wrong = [
            parse_request("denobridge", &["./infra", "1.0.0"]),
            parse_request("denobridge", &["./infra", "--include", "a"]),
            parse_request("denobridge", &["./infra", "--request", "--request-read"]),
            parse_request("denobridge", &["random", "--request", "read"]),
        ];
        insta::assert_snapshot!(wrong.map(Result::unwrap_err).join("\n--\n"));
    }

    fn remote_spec(address: &str, versions: &str) -> ProviderSpec {
        ProviderSpec::Remote {
            address: address.to_owned(),
            versions: versions.to_owned(),
            hashes: Vec::new(),
            platforms: Vec::new(),
        }
    }

    #[test]
    fn distinguishes_paths_from_addresses() {
        for path in [
            "./terraform-provider-x",
            "../x",
            "/opt/x",
            "~/x",
            "terraform-provider-x",
            "dir/terraform-provider-x",
            r"C:\providers\x.exe",
            "C:/providers/x.exe",
            r"\\server\share\x",
            r"bin\x",
        ] {
            assert_eq!(package_request(&[path]).provider, ProviderSpec::Local { path: path.to_owned() }, "{path}");
        }
        for address in ["random", "hashicorp/random", "localhost:8080/acme/x", "é/x"] {
            assert_eq!(package_request(&[address]).provider, remote_spec(address, ""), "{address}");
        }
    }

    #[test]
    fn options_accumulate_in_any_position() {
        let request = package_request(&[
            "--include",
            "a_b,a_c",
            "acme/a",
            "--exclude=a_d",
            "~> 1.2",
            "--include=a_e",
            "--provider-name",
            "mine",
            "--repairs=tuples",
        ]);
        assert_eq!(request.provider, remote_spec("acme/a", "~> 1.2"));
        assert_eq!(request.view.includes, ["a_b", "a_c", "a_e"]);
        assert_eq!((request.view.excludes, request.view.package), (vec!["a_d".to_owned()], Some("mine".to_owned())));
        assert_eq!(request.view.repairs, Repairs::from_iter([denobridge_sdk_gen::Repair::Tuples]));
        let all = PackageSettings { repairs: Repairs::all().with_identifiers(true), ..PackageSettings::default() };
        assert_eq!(super::tests::package_request(&["a/b", "--include="]).view, all);
        assert_eq!(super::tests::package_request(&["a/b", "--repairs", "none"]).view.repairs, Repairs::none());
    }

    #[test]
    fn accepts_go_documentation_options() {
        let folder = || DocsSource::Location("y".to_owned());

        for (words, expected) in [
            (&["a/b", "--fullDocs=false"][..], None),
            (&["a/b", "--fullDocs"], Some((DocsSource::Repository, false))),
            (&["./x", "--upstreamRepoPath=y"], Some((folder(), false))),
            (&["a/b", "1.0.0", "--docs"], Some((DocsSource::Repository, true))),
            (&["a/b", "--docs", "y"], Some((folder(), true))),
        ] {
            let expected = expected.map(|(source, is_required)| DocsRequest { source, is_required });
            assert_eq!(parse(words).unwrap().docs, expected, "{words:?}");
        }
        assert!(parse(&["a/b", "--indexDocOutDir", "x"]).unwrap().notice.is_some());
    }

    #[test]
    fn rejects_invalid_arguments() {
        let messages = [
            &[][..],
            &["a/b", "1", "2"],
            &["./x", "1"],
            &["./x", "--fullDocs"],
            &["a/b", "--upstreamRepoPath", "x"],
            &["a/b", "--unknown"],
            &["a/b", "--repairs", "some"],
        ]
        .map(|words| parse(words).unwrap_err());
        insta::assert_snapshot!(messages.join("\n---\n"));
    }

    #[test]
    fn prints_help() {
        let help = |plugin| parse_request(plugin, &["--help"]).unwrap_err();
        insta::assert_snapshot!([help("denobridge"), help("terraform-provider")].join("\n---\n"));
        let environment = Environment::new([(DEV_MODE_ENV.to_owned(), "true".to_owned())], "/work");
        let all = super::parse("denobridge", true, &["-h".to_owned()], &environment).unwrap_err().to_string();
        assert!(all.contains("--upstreamRepoPath <FOLDER>"), "{all}");
    }
}
