//! A minimal provider for Terraform and Pulumi. It manages notes, which it stores as files in a directory.
use denobridge_framework::prelude::*;
use denobridge_plugin::{Plugin, serve};
use std::{fs, io, io::Write, path::PathBuf, process::ExitCode};

/// A note stored as a file.
#[derive(Model)]
struct Note {
    #[tf(computed, use_state_for_unknown)]
    id: Tf<String>,
    #[tf(required, requires_replace, validate = plain)]
    title: Tf<String>,
    #[tf(default = "")]
    text: String,
}

fn plain(title: &str) -> Result<(), &'static str> {
    if title.chars().all(char::is_alphanumeric) { Ok(()) } else { Err("must contain only letters and digits") }
}

struct Notes(PathBuf);

#[resource]
impl Resource for Notes {
    type Model = Note;

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Note> {
        let title = request.plan.title.require()?.clone();
        fs::create_dir_all(&self.0)?;
        let mut file = fs::File::create(self.0.join(&title))?;

        let note = Note { id: title.into(), ..request.plan };
        context.record_created(&note);

        file.write_all(note.text.as_bytes())?;
        Ok(note)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Note>, Failure> {
        let id = request.state.id;
        match fs::read_to_string(self.0.join(id.require()?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            text => Ok(Some(Note { title: id.clone(), id, text: text? })),
        }
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Note> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, request: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        match fs::remove_file(self.0.join(request.prior.id.require()?)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    }
}

pub(crate) fn provider(dir: PathBuf) -> ProviderBuilder {
    ProviderBuilder::new("minimal").add_resource("minimal_note", Notes(dir))
}

fn main() -> ExitCode {
    serve(Plugin::new("example.com/demo/minimal", "1.0.0"), || provider("notes".into()))
}
