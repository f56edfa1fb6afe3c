//! Finds the language of the SDK that the engine generates or runs. The provider protocol does not carry it.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use denobridge_hosts::pulumi_command::CommandLine;
use denobridge_hosts::pulumi_project::ProjectFile;
use denobridge_process::inspect;
use denobridge_sdk_gen::SdkLanguage;

/// The commands that generate an SDK or a program.
const GENERATING_COMMANDS: [&str; 4] = ["package", "install", "convert", "new"];

/// The `pulumi` command that started the plugin, and its project. The default value has neither.
#[derive(Clone, Debug, Default)]
pub struct SdkContext {
    /// The command's own arguments, without those for the plugin.
    arguments: Vec<String>,
    working_dir: Option<PathBuf>,
    project_language: Arc<OnceLock<Option<SdkLanguage>>>,
}

impl SdkContext {
    /// Reads the arguments of the parent process.
    #[must_use]
    pub fn from_process() -> Self {
        let arguments = inspect::parent_id().map(inspect::arguments).unwrap_or_default();
        Self::new(arguments.into_iter().skip(1), std::env::current_dir().ok())
    }

    fn new(arguments: impl Iterator<Item = String>, working_dir: Option<PathBuf>) -> Self {
        let arguments = arguments.take_while(|argument| argument != "--").collect();
        Self { arguments, working_dir, project_language: Arc::default() }
    }

    /// Returns `true` if the command generates an SDK.
    #[must_use]
    pub fn generates_sdk(&self) -> bool {
        self.command_line().subcommand_candidates().any(|command| GENERATING_COMMANDS.contains(&command))
    }

    /// Returns `true` if the command is `pulumi package add`.
    #[must_use]
    pub fn adds_package(&self) -> bool {
        self.command_line().operands.windows(2).any(|words| words == ["package", "add"])
    }

    /// Returns the language for which the command needs the schema, if it is known.
    pub(crate) fn schema_language(&self) -> Option<SdkLanguage> {
        let line = self.command_line();

        // Pulumi caches the schema of a deploying command for all languages, so it must not be adapted to one.
        let is_deploying = line.subcommand().is_some() || line.subcommand_candidates().any(|name| name == "import");
        if is_deploying && !self.generates_sdk() {
            return None;
        }

        let is_gen_sdk = line.operands.iter().any(|operand| operand == "gen-sdk");
        match line.value("language") {
            Some(name) => SdkLanguage::from_name(name),
            None if is_gen_sdk => Some(SdkLanguage::All),
            None => self.project_language(),
        }
    }

    /// Returns the language of a new SDK, if it restricts the names of properties.
    #[must_use]
    pub fn naming_language(&self) -> Option<SdkLanguage> {
        self.schema_language().filter(|language| language.restricts_property_names())
    }

    /// Returns the language of the project in the working directory.
    pub(crate) fn project_language(&self) -> Option<SdkLanguage> {
        *self.project_language.get_or_init(|| {
            let project = ProjectFile::find(self.working_dir.as_ref()?)?;
            SdkLanguage::from_name(project.runtime()?)
        })
    }

    fn command_line(&self) -> CommandLine {
        CommandLine::parse(&self.arguments, |_| None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefers_language_flag_to_project() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("Pulumi.yaml"), "runtime: java").unwrap();

        for (command, expected) in [
            ("package add denobridge -- --language go", Some(SdkLanguage::Java)),
            ("install", Some(SdkLanguage::Java)),
            ("package gen-sdk plugin --language go", Some(SdkLanguage::Go)),
            ("package gen-sdk plugin --language=typescript -- up", Some(SdkLanguage::Nodejs)),
            ("package gen-sdk plugin", Some(SdkLanguage::All)),
            ("convert --language other", None),
            ("up --stack package", None),
            ("--cwd package up", None),
            ("-C up install", Some(SdkLanguage::Java)),
            ("dn", None),
            ("import a:b:Box new id", None),
        ] {
            let context = SdkContext::new(command.split(' ').map(str::to_owned), Some(dir.path().to_owned()));
            assert_eq!(context.schema_language(), expected, "{command}");
        }
    }
}
