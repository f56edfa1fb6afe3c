//! Notes for a package's author about what the generator omitted or guessed.

/// A remark about one resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Note {
    pub topic: Topic,
    /// The field, header or step that the note is about.
    pub subject: String,
    /// A sentence that follows the resource's name.
    pub text: String,
}

/// The group under which the command's output lists a note.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Topic {
    OmittedField,
    RenamedField,
    UntypedField,
    NoDriftDetection,
    OmittedDefault,
    MistypedDefault,
    OmittedStep,
    OtherOperation,
    MissingHeader,
    IncompleteRequest,
    GuessedSecret,
}

impl Note {
    pub(crate) fn new(topic: Topic, subject: impl Into<String>, text: impl Into<String>) -> Self {
        Self { topic, subject: subject.into(), text: text.into() }
    }
}

impl Topic {
    pub(crate) fn heading(self) -> &'static str {
        match self {
            Self::OmittedField => "Omitted fields",
            Self::RenamedField => "Fields to rename in their scripts, because names lose non-ASCII characters",
            Self::UntypedField => "Fields that the provider does not validate",
            Self::NoDriftDetection => "Fields without drift detection",
            Self::OmittedDefault => "Omitted defaults of fields that only some variants have",
            Self::MistypedDefault => "Omitted defaults that have an invalid type in the document",
            Self::OmittedStep => "Omitted steps",
            Self::OtherOperation => "Steps that could use another operation instead",
            Self::MissingHeader => "Required headers to add to _api.ts",
            Self::IncompleteRequest => "Requests to complete in their scripts",
            Self::GuessedSecret => "Fields to review, which are marked sensitive by a guess",
        }
    }
}

/// Joins the first few names, and counts the others.
pub(crate) fn abbreviate<T: AsRef<str>>(names: &[T]) -> String {
    const MAX_NAMES: usize = 5;

    let shown: Vec<_> = names.iter().take(MAX_NAMES).map(AsRef::as_ref).collect();
    match names.len() - shown.len() {
        0 => shown.join(", "),
        rest => format!("{} and {rest} more", shown.join(", ")),
    }
}
