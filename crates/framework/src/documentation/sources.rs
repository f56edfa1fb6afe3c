//! Documentation sources: examples and custom pages.

use std::collections::BTreeMap;
use std::path::Path;

use super::error::{Error, Problem};
use super::{PageKind, PageSubject};

/// Documentation source files, keyed by slash-separated path relative to the provider's root.
///
/// | Path | Content |
/// |---|---|
/// | `examples/provider/provider*.tf` | Provider examples |
/// | `examples/resources/NAME/resource*.tf` | Resource examples. NAME includes the provider prefix. |
/// | `examples/resources/NAME/import.sh` | A `terraform import` command |
/// | `examples/resources/NAME/import-by-string-id.tf` | An `import` block with an ID |
/// | `examples/resources/NAME/import-by-identity.tf` | An `import` block with an identity |
/// | `examples/data-sources/NAME/data-source*.tf` | Data source examples. `ephemeral-resources`, `actions`, `state-stores` and `functions` follow the same pattern. |
/// | `examples/list-resources/NAME/list-resource*.tfquery.hcl` | List resource examples |
/// | `templates/**/*.md` | Custom pages, which override generated pages with the same path |
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sources(BTreeMap<String, String>);

/// An example file and its content.
pub(super) struct Example<'s> {
    pub(super) path: &'s str,
    pub(super) text: &'s str,
}

impl Sources {
    /// Reads `examples/` and `templates/` under `root`. Both are optional.
    ///
    /// # Errors
    /// Fails if a directory or file cannot be read.
    pub fn read(root: &Path) -> Result<Self, Error> {
        let mut sources = Self::default();
        for dir in ["examples", "templates"] {
            sources.read_dir(&root.join(dir), dir)?;
        }
        Ok(sources)
    }

    /// Adds a file.
    pub fn add(&mut self, path: impl Into<String>, text: impl Into<String>) {
        self.0.insert(path.into(), text.into());
    }

    fn read_dir(&mut self, dir: &Path, name: &str) -> Result<(), Error> {
        let entries = match std::fs::read_dir(dir) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
            Err(error) => return Err(Error::from_io(dir, &error)),
        };

        for entry in entries {
            let path = entry.map_err(|error| Error::from_io(dir, &error))?.path();
            // A non-Unicode name cannot match any source.
            let Some(file_name) = path.file_name().and_then(|name| name.to_str()) else { continue };
            let name = format!("{name}/{file_name}");

            if path.is_dir() {
                self.read_dir(&path, &name)?;
            } else if has_source_extension(file_name) {
                let text = std::fs::read_to_string(&path).map_err(|error| Error::from_io(&path, &error))?;
                // Normalize line endings, so that a checkout on Windows generates the same pages.
                self.add(name, text.replace("\r\n", "\n"));
            }
        }

        Ok(())
    }

    /// Returns the file at `path`.
    pub(super) fn get(&self, path: &str) -> Option<Example<'_>> {
        self.0.get_key_value(path).map(|(path, text)| Example { path, text })
    }

    /// Returns the examples of a component, sorted by file name.
    pub(super) fn examples(&self, kind: PageKind, name: &str) -> Vec<Example<'_>> {
        let dir = kind.example_dir(name);

        let mut examples = Vec::new();
        for (path, text) in &self.0 {
            if let Some(file_name) = path.strip_prefix(&dir)
                && !file_name.contains('/')
                && file_name.starts_with(kind.example_prefix())
                && file_name.ends_with(kind.example_suffix())
            {
                examples.push(Example { path, text });
            }
        }
        examples
    }

    /// Returns the output path and content of each custom page.
    pub(super) fn custom_pages(&self) -> impl Iterator<Item = (String, &str)> {
        self.0.iter().filter_map(|(path, text)| {
            let page = path.strip_prefix("templates/").filter(|page| page.ends_with(".md"))?;
            Some((format!("docs/{page}"), text.as_str()))
        })
    }

    /// Finds examples that match no component.
    pub(super) fn orphaned_examples(&self, subjects: &[PageSubject<'_>]) -> Vec<Problem> {
        let dirs: Vec<String> = subjects.iter().map(|subject| subject.kind.example_dir(subject.name)).collect();

        let mut problems = Vec::new();
        for path in self.0.keys() {
            let Some(relative) = path.strip_prefix("examples/") else { continue };
            let Some((kind_dir, _)) = relative.split_once('/') else { continue };

            let is_known_kind = PageKind::ALL.iter().any(|kind| kind.dir_name() == kind_dir);
            if is_known_kind && !dirs.iter().any(|dir| path.starts_with(dir.as_str())) {
                problems.push(Problem::ExampleOfNothing { path: path.clone() });
            }
        }
        problems
    }
}

/// Returns `true` if the extension is that of an example or page. Other files are skipped, since they may be binary.
fn has_source_extension(file_name: &str) -> bool {
    [".tf", ".hcl", ".sh", ".md"].iter().any(|suffix| file_name.ends_with(suffix))
}
