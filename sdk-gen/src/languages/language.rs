//! The languages for which Pulumi generates SDKs.

use serde::{Deserialize, Serialize};

/// The language of an SDK.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum SdkLanguage {
    /// C# and the other .NET languages.
    Dotnet,
    /// Go.
    Go,
    /// Java and the other JVM languages.
    Java,
    /// TypeScript and JavaScript.
    Nodejs,
    /// Python.
    Python,
    /// Pulumi YAML.
    Yaml,
    /// Every language from one schema, as with `pulumi package gen-sdk --language all`.
    All,
}

impl SdkLanguage {
    /// Parses the name of a runtime, or a value of Pulumi's `--language` flag.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Some(match name.to_ascii_lowercase().as_str() {
            "dotnet" | "csharp" | "c#" => Self::Dotnet,
            "go" => Self::Go,
            "java" => Self::Java,
            "nodejs" | "bun" | "typescript" | "javascript" => Self::Nodejs,
            "python" => Self::Python,
            "yaml" => Self::Yaml,
            "all" => Self::All,
            _ => return None,
        })
    }

    /// The name that Pulumi's `--language` flag accepts.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Dotnet => "dotnet",
            Self::Go => "go",
            Self::Java => "java",
            Self::Nodejs => "nodejs",
            Self::Python => "python",
            Self::Yaml => "yaml",
            Self::All => "all",
        }
    }

    /// Whether Pulumi's `integer` has only 32 bits.
    #[must_use]
    pub fn has_32_bit_integers(self) -> bool {
        matches!(self, Self::Java | Self::Dotnet | Self::All)
    }

    /// Whether some property names must change for this language.
    #[must_use]
    pub fn restricts_property_names(self) -> bool {
        !matches!(self, Self::Yaml | Self::All)
    }
}
