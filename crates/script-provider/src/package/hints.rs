//! Hints for errors in a package's scripts. Consumers do not configure script paths or permissions: they grant what the
//! package requests, or contact its author.

use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::schema::Attribute;
use denobridge_core::{Diagnostic, hcl};
use denobridge_deno::{ScriptError, ScriptErrorKind};
use denobridge_process::files::relative;
use denobridge_process::shell;
use reqwest::Url;

use super::manifest::{Manifest, PackageRoot};
use super::permissions::{PermissionGrant, covers_entry, missing_grants};
use super::{ScriptPackage, env_fallback};
use crate::generic::{HintProvider, provider_schema};

#[derive(Clone, Debug)]
pub(super) struct PackageHints {
    package: String,
    /// The provider's name in Terraform.
    provider: String,
    /// The location, file name and requested permissions of each script.
    scripts: Vec<(String, String, Vec<String>)>,
    grant: PermissionGrant,
    deny: Vec<String>,
    /// The permission requests for environment variables that supply settings. Only needed if a setting is omitted.
    optional: Vec<String>,
    /// Whether the hints are for functions, which never have permissions.
    is_function: bool,
}

impl PackageHints {
    pub(super) fn new(package: &ScriptPackage, provider: &str, grant: PermissionGrant) -> Self {
        let scripts = package
            .scripts
            .iter()
            .map(|script| (script.location.clone(), script.file.clone(), script.asks.clone()))
            .collect();

        Self {
            package: package.name.clone(),
            provider: provider.to_owned(),
            scripts,
            grant,
            deny: Vec::new(),
            optional: env_fallback::required_permissions(package.config.as_ref()),
            is_function: false,
        }
    }

    /// Replaces the permissions that each script requests, in the order of the package's scripts.
    pub(super) fn with_requests(mut self, requests: Vec<Vec<String>>) -> Self {
        for ((_, _, current), requested) in self.scripts.iter_mut().zip(requests) {
            *current = requested;
        }
        self
    }

    /// Sets the entries of `permissions.deny` in the provider configuration.
    pub(super) fn with_denials(self, deny: Vec<String>) -> Self {
        Self { deny, ..self }
    }

    /// Switches to the hints for functions.
    pub(super) fn for_functions(self) -> Self {
        Self { is_function: true, ..self }
    }

    /// Warns about requested permissions that are not granted.
    ///
    /// There is no warning for a request that the user denied or granted in a narrower form, since that is deliberate.
    pub(super) fn missing_grants_warning(&self) -> Option<Diagnostic> {
        let ignored = [self.deny.as_slice(), &self.optional].concat();

        let mut lines = Vec::new();
        let mut missing = Vec::new();
        for (_, file, requested) in &self.scripts {
            let flags = missing_grants(requested, &self.grant, &ignored);
            if !flags.is_empty() {
                lines.push(format!("\n  - {file}: {}", flags.join(", ")));
                missing.extend(flags);
            }
        }
        if missing.is_empty() {
            return None;
        }

        let detail = format!(
            "Package {} requests permissions that the provider configuration does not grant:{}\n\n{}",
            self.package,
            lines.concat(),
            self.grant_hint(&missing)
        );
        Some(Diagnostic::warning("Requested permissions not granted", detail))
    }

    /// Returns a hint with the configuration that adds the missing grants.
    fn grant_hint(&self, missing: &[String]) -> String {
        let mut allow = self.grant.allow.clone();
        for flag in missing {
            if !allow.contains(flag) {
                allow.push(flag.clone());
            }
        }

        // The suggested value replaces the whole setting, so it must keep the denials.
        let hcl_list = |entries: &[String]| entries.iter().map(|flag| hcl::quote(flag)).collect::<Vec<_>>().join(", ");
        let mut fields = vec![format!("allow = [{}]", hcl_list(&allow))];
        let mut json = serde_json::json!({ "allow": allow });
        if !self.deny.is_empty() {
            fields.push(format!("deny = [{}]", hcl_list(&self.deny)));
            json["deny"] = self.deny.clone().into();
        }

        let fields = fields.join(", ");
        let json = shell::quote(&json.to_string());
        let provider = &self.provider;
        let package = &self.package;
        HintLine(format_args!(
            "grant the permissions in the provider configuration:\n  \
             Terraform, in provider \"{provider}\": permissions = {{ {fields} }}\n  \
             Pulumi: pulumi config set {package}:permissions {json}"
        ))
        .to_string()
    }

    /// Returns a hint that grants `entry` and the script's other missing requests, so that one change is enough.
    fn complete_grant_hint(&self, requested: &[String], entry: &str) -> String {
        let ignored = [self.deny.as_slice(), &self.optional].concat();

        let mut missing = missing_grants(requested, &self.grant, &ignored);
        if !covers_entry(&missing, entry) {
            missing.push(entry.to_owned());
        }
        self.grant_hint(&missing)
    }

    /// Explains how the script `file` comes to request `entry`.
    fn request_hint(&self, root: &PackageRoot, file: &str, entry: &str) -> Hinted {
        let dir = std::env::current_dir().ok().and_then(|dir| relative(root.path(), &dir));
        let path = shell::quote(dir.as_deref().unwrap_or("PATH")).to_string();

        // A Pulumi SDK keeps the requests that the manifest had when the SDK was generated.
        let current = Manifest::of_folder(root.path()).unwrap_or_default().requests(file);
        if covers_entry(&current, &root.portable_entry(entry, &current)) {
            let message = format!("Package {} requests this permission, but its Pulumi SDK is older.", self.package);
            return Hinted::new(message).or_hint(format!("to accept the new request, run `denobridge dev {path}`"));
        }

        let mut proxies = PROXY_ENV_VARS.iter().filter_map(|name| std::env::var(name).ok());
        if proxies.any(|proxy| names_socks_proxy(entry, &proxy)) {
            let message = "Deno needs this permission to connect through your SOCKS proxy.";
            let request = shell::quote(entry);
            return Hinted::new(message)
                .or_hint(format!("run `denobridge dev {path} --request {request}`, or use an HTTP proxy"));
        }

        let message = format!("Package {} does not request this permission, so it cannot be granted.", self.package);
        Hinted::new(message).or_hint(format!(
            "ask the package author to add {entry:?} to the `permissions` of {file} in denobridge.json\n  \
             To find every permission at once: denobridge try PACKAGE/{file} --allow-all --list-permissions --props \
             JSON\n  Pulumi: then run `denobridge dev` or `pulumi package add` again to accept the new request"
        ))
    }

    fn denial_hint(&self, script: &str, entry: &str) -> Option<String> {
        let (_, file, requested) = self.scripts.iter().find(|(location, ..)| location == script)?;
        if self.is_function {
            let message = "Functions run before the provider is configured and have no permissions.";
            return Some(Hinted::new(message).or_hint("use a data source to read external data").spaced().to_string());
        }

        let root = PackageRoot::of_script(script, file);
        let entry = &root.portable_entry(entry, requested);

        let is_granted = self.grant.all || covers_entry(&self.grant.allow, entry);
        if covers_entry(requested, entry) && is_granted {
            return Some(
                HintLine(format_args!(
                    "{entry:?} is granted, but Deno resolved the target to another file or host; correct the \
                     `permissions` of {file} in denobridge.json"
                ))
                .to_string(),
            );
        }
        if covers_entry(requested, entry) {
            let cause = format!("Package {} requests this permission for {file}, but it is not granted.", self.package);
            let hint = self.complete_grant_hint(requested, entry);
            return Some(format!("{cause}\n\n{hint}"));
        }

        let request_hint = self.request_hint(&root, file, entry).spaced();
        if is_granted {
            return Some(request_hint.to_string());
        }
        Some(format!("{request_hint}\n{}", self.complete_grant_hint(requested, entry)))
    }
}

const PROXY_ENV_VARS: [&str; 6] = ["ALL_PROXY", "all_proxy", "HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"];

const DEFAULT_SOCKS_PORT: u16 = 1080;

/// Returns the permission to connect to `proxy`, if that URL has a SOCKS scheme.
fn socks_proxy_permission(proxy: &str) -> Option<String> {
    let url = Url::parse(proxy).ok()?;
    if !url.scheme().starts_with("socks") {
        return None;
    }

    let host = url.host_str()?.to_lowercase();
    let port = url.port().unwrap_or(DEFAULT_SOCKS_PORT);
    Some(format!("net={host}:{port}"))
}

/// Returns `true` if `entry` is the permission to connect to the SOCKS proxy at the URL `proxy`.
fn names_socks_proxy(entry: &str, proxy: &str) -> bool {
    let Some(permission) = socks_proxy_permission(proxy) else { return false };

    let is_without_port = permission == format!("{entry}:{DEFAULT_SOCKS_PORT}");
    is_without_port || covers_entry(&[permission], entry)
}

/// The methods that `pulumi destroy` and `pulumi refresh` call.
const STORED_SETTINGS_METHODS: [&str; 3] = ["delete", "read", "migrateState"];

const STORED_SETTINGS_HINT: &str = "`pulumi destroy` and `pulumi refresh` use the provider settings in the state; \
                                    pass --run-program to use the current ones";

fn with_stored_settings_hint(hint: String, error: &ScriptError) -> String {
    // An error without a method occurred at startup, which every command needs.
    let may_use_stored_settings =
        error.method.as_deref().is_none_or(|method| STORED_SETTINGS_METHODS.contains(&method));
    if may_use_stored_settings { format!("{hint}\n{}", HintLine(STORED_SETTINGS_HINT)) } else { hint }
}

impl HintProvider for PackageHints {
    fn deny_list_hint(&self, error: &ScriptError) -> Option<String> {
        let ScriptErrorKind::PermissionDenied { denied, .. } = &error.kind else { return None };
        let (script, file, requested) = self.scripts.iter().find(|(location, ..)| *location == error.script)?;
        let entry = PackageRoot::of_script(script, file).portable_entry(&denied.allow_entry(), requested);

        let hint = format!(
            "{entry:?} is blocked by `permissions.deny` in the provider configuration; remove the matching entry to \
             allow it"
        );
        Some(with_stored_settings_hint(HintLine(hint).to_string(), error))
    }

    fn hint(&self, error: &ScriptError) -> Option<String> {
        match &error.kind {
            ScriptErrorKind::PermissionDenied { denied, .. } => {
                let hint = self.denial_hint(&error.script, &denied.allow_entry())?;
                Some(if self.is_function { hint } else { with_stored_settings_hint(hint, error) })
            }
            ScriptErrorKind::Missing { .. } => {
                let message = format!("The installation of package {} is incomplete.", self.package);
                let hint = "reinstall the package or restore its directory";
                Some(Hinted::new(message).or_hint(hint).spaced().to_string())
            }
            _ => package_advice(error).map(|hint| HintLine(hint).to_string()),
        }
    }
}

/// Returns the suggested fix for a package, which has neither a free-form `config` nor a `transport` on its resources.
fn package_advice(error: &ScriptError) -> Option<String> {
    match &error.kind {
        ScriptErrorKind::NotConfigured { reason } => {
            let cause = ScriptError { kind: (**reason).clone(), ..error.clone() };
            package_advice(&cause).or_else(|| Some("Check the provider's settings.".to_owned()))
        }
        // Deno suggests `deno serve` when it runs a script that only exports `fetch`.
        ScriptErrorKind::EndedAtStart { exit, output }
            if exit.code == Some(0) && output.stderr.iter().any(|line| line.contains("deno serve")) =>
        {
            let hint = "The script requires `deno serve`. Set `deno.transport` to \"auto\" or \"http\" in the \
                        provider configuration.";
            Some(hint.to_owned())
        }
        _ => error.advice().map(|hint| rewrite_setting_names(&hint)),
    }
}

/// Rewrites the names of the generic provider's settings in a message. A package has them under `deno`.
pub(super) fn rewrite_setting_names(message: &str) -> String {
    let mut message = message.to_owned();
    for Attribute { name, .. } in &provider_schema().block.attributes {
        message = message
            .replace(&format!("`{name}`"), &format!("`deno.{name}`"))
            .replace(&format!("`{name}."), &format!("`deno.{name}."));
    }
    message
}

#[cfg(test)]
mod tests {
    use super::*;

    fn package_hints(allow: &[&str]) -> PackageHints {
        let scripts = vec![
            ("/p/bucket.ts".to_owned(), "bucket.ts".to_owned(), vec!["read=/srv".to_owned(), "write=/srv".to_owned()]),
            ("/p/zone.ts".to_owned(), "zone.ts".to_owned(), vec![]),
        ];
        let allow = allow.iter().map(|flag| (*flag).to_owned()).collect();
        PackageHints {
            package: "my-infra".to_owned(),
            provider: "my_infra".to_owned(),
            scripts,
            grant: PermissionGrant { all: false, allow },
            deny: Vec::new(),
            optional: Vec::new(),
            is_function: false,
        }
    }

    #[test]
    fn never_suggests_an_existing_grant() {
        let hint = package_hints(&["read"]).denial_hint("/p/bucket.ts", "read=/srv/link").unwrap();
        assert!(hint.contains("is granted, but") && !hint.contains("pulumi config set"), "{hint}");
    }

    #[test]
    fn uses_package_setting_names() {
        let kind = ScriptErrorKind::Cancelled { grace: std::time::Duration::from_secs(1) };
        let hint = package_hints(&[]).hint(&ScriptError { script: String::new(), method: None, kind }).unwrap();
        assert_eq!(
            hint,
            "hint: If the script needs more time to stop, increase `stop_timeout` in the provider's `deno.limits`."
        );
        assert_eq!(
            rewrite_setting_names("`remote.url`, `deno_version`, `deno serve`"),
            "`deno.remote.url`, `deno.deno_version`, `deno serve`"
        );
    }

    #[test]
    fn missing_grant_warning_includes_fix() {
        let warning = package_hints(&["read"]).missing_grants_warning().unwrap();
        insta::assert_snapshot!(warning.detail, @r#"
        Package my-infra requests permissions that the provider configuration does not grant:
          - bucket.ts: write=/srv

        hint: grant the permissions in the provider configuration:
          Terraform, in provider "my_infra": permissions = { allow = ["read", "write=/srv"] }
          Pulumi: pulumi config set my-infra:permissions '{"allow":["read","write=/srv"]}'
        "#);
        assert_eq!(package_hints(&["read", "write"]).missing_grants_warning(), None);
    }

    #[test]
    fn narrow_grants_and_denials_cause_no_warning() {
        assert_eq!(package_hints(&["read=/srv/a", "write=/srv/a,/srv/b"]).missing_grants_warning(), None);
        let read_only = package_hints(&["read"]).with_denials(vec!["write".to_owned()]);
        assert_eq!(read_only.missing_grants_warning(), None);
    }

    #[test]
    fn suggested_grant_keeps_denials() {
        let hints = package_hints(&[]).with_denials(vec!["write".to_owned()]);
        let hint = hints.denial_hint("/p/bucket.ts", "read=/srv/a").unwrap();
        assert!(hint.contains(r#"{ allow = ["read=/srv"], deny = ["write"] }"#), "{hint}");
        assert!(hint.contains(r#"{"allow":["read=/srv"],"deny":["write"]}"#), "{hint}");
    }

    #[test]
    fn new_request_names_the_command_that_accepts_it() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("denobridge.json"), r#"{ "permissions": { "*": ["env=HOME"] } }"#).unwrap();
        let root = PackageRoot::of_script(dir.path().join("zone.ts").to_str().unwrap(), "zone.ts");
        let hint = |entry| package_hints(&[]).request_hint(&root, "zone.ts", entry).to_string();

        assert!(hint("env=HOME").contains("to accept the new request, run `denobridge dev "), "{}", hint("env=HOME"));
        assert!(!hint("env=HOME").contains("author"));
        assert!(hint("env=USER").contains("ask the package author"));
    }

    #[test]
    fn denial_hint_depends_on_request() {
        let hint = package_hints(&[]).denial_hint("/p/bucket.ts", "write=/srv/a").unwrap();
        assert!(
            hint.starts_with(
                "Package my-infra requests this permission for bucket.ts, but it is not granted.\n\nhint: grant"
            ),
            "{hint}"
        );
        assert!(hint.contains(r#"{ allow = ["read=/srv", "write=/srv"] }"#), "{hint}");
        let not_requested = package_hints(&[]).denial_hint("/p/zone.ts", "env=HOME").unwrap();
        assert!(not_requested.contains(r#"to add "env=HOME" to the `permissions` of zone.ts"#), "{not_requested}");
        let function = package_hints(&[]).for_functions().denial_hint("/p/zone.ts", "env=HOME").unwrap();
        assert!(function.contains("have no permissions"), "{function}");
    }

    #[test]
    fn recognizes_a_socks_proxy() {
        for (proxy, is_named) in [
            ("socks5://proxy:1080", true),
            ("SOCKS5H://user:pass@Proxy/", true),
            ("socks5://proxy/?timeout=5", true),
            ("socks5://proxy:9050", false),
            ("http://proxy:1080", false),
            ("proxy:1080", false),
        ] {
            assert_eq!(names_socks_proxy("net=proxy:1080", proxy), is_named, "{proxy}");
        }

        assert!(names_socks_proxy("net=proxy", "socks5://proxy"));
        assert!(!names_socks_proxy("net=proxy", "socks5://proxy:9050"));
    }
}
