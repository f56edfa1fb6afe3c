//! The languages for which Pulumi generates SDKs.

/// The language of an SDK.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

    /// Whether Pulumi's `integer` has only 32 bits.
    #[must_use]
    pub fn has_32_bit_integers(self) -> bool {
        self.includes(Self::Java) || self.includes(Self::Dotnet)
    }

    /// Whether the schema must work for `language`.
    pub(crate) fn includes(self, language: Self) -> bool {
        self == language || self == Self::All
    }
}
