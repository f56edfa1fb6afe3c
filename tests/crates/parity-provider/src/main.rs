//! The provider that `tests/real/framework` runs. The resources in `nestings` have equivalents in
//! `tests/tools/parity-provider`.

mod account;
mod nested;

use std::marker::PhantomData;
use std::process::ExitCode;

use denobridge_core::cty::Type;
use denobridge_core::planning::with_elements;
use denobridge_framework::model::{JsonString, Timeouts};
use denobridge_framework::prelude::*;
use denobridge_plugin::{Edition, Plugin, serve};

/// A resource without a server. It sets each unknown value to a constant.
struct Echo<M>(PhantomData<fn() -> M>);

fn fill_unknowns(value: &Value) -> Value {
    match value.ty() {
        _ if value.is_known() => with_elements(value, value.children().map(fill_unknowns).collect()),
        Type::Object(object) => {
            Value::object(object.attributes.keys().map(|name| (name.clone(), Value::string("set"))))
        }
        _ => Value::string("set"),
    }
}

#[resource]
impl<M: Model> Resource for Echo<M> {
    type Model = M;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<M> {
        Ok(M::from_value(&fill_unknowns(&request.plan.to_value()))?)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<M>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<M> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Values that `serde_json` would round.
#[derive(Model)]
struct ExactNumbersModel {
    #[tf(default = ["123456789012345678901234567890", "0.1000000000000000000000000000001"])]
    numbers: Vec<Number>,
    anything: Value,
    document: Option<JsonString>,
    #[tf(nested = "set")]
    entries: Option<Vec<Entry>>,
    #[tf(validate = panic_if_requested)]
    mode: Option<String>,
}

#[derive(Model)]
struct Entry {
    name: Option<String>,
    document: Option<JsonString>,
}

fn panic_if_requested(mode: &str) -> Result<(), String> {
    assert_ne!(mode, "panic");
    Ok(())
}

/// A resource without an update. Its creation fails partway while the file exists.
struct ImmutableResource;

#[derive(Model)]
struct ImmutableModel {
    #[tf(required)]
    file: String,
}

#[resource]
impl Resource for ImmutableResource {
    type Model = ImmutableModel;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<ImmutableModel> {
        if std::fs::exists(&request.plan.file)? {
            return Err(Failure::new("Blocked", "The file exists.").with_partial_state(request.plan));
        }
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<ImmutableModel>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// A resource whose creation always stops partway. An update finishes it and writes the file.
struct PartialCreateResource;

#[derive(Model)]
struct PartialCreateModel {
    #[tf(required)]
    file: String,
    #[tf(computed, use_state_for_unknown)]
    status: Tf<String>,
    #[tf(blocks = "single")]
    timeouts: Option<Timeouts>,
}

#[resource]
impl Resource for PartialCreateResource {
    type Model = PartialCreateModel;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<PartialCreateModel> {
        Err(Failure::new("Not ready", "The object is still starting.").with_partial_state(request.plan))
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<PartialCreateModel>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<PartialCreateModel> {
        std::fs::write(&request.plan.file, "")?;
        Ok(PartialCreateModel { status: "ready".into(), ..request.plan })
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// A file. An update to the text `fail` reports an error after it has written that text.
struct FileResource;

#[derive(Model)]
struct FileModel {
    #[tf(required)]
    path: String,
    #[tf(required)]
    text: String,
}

#[resource]
impl Resource for FileResource {
    type Model = FileModel;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<FileModel> {
        std::fs::write(&request.plan.path, &request.plan.text)?;
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<FileModel>, Failure> {
        Ok(Some(FileModel { text: std::fs::read_to_string(&request.state.path)?, ..request.state }))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<FileModel> {
        std::fs::write(&request.plan.path, &request.plan.text)?;
        if request.plan.text == "fail" {
            return Err(Failure::new("Rejected", "The text is invalid.").into());
        }
        Ok(request.plan)
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Parses and prints JSON in the ways that `arbitrary_precision` and `preserve_order` break.
#[function]
fn reprint(text: &str) -> Result<String, FunctionFailure> {
    #[derive(serde::Deserialize)]
    #[serde(tag = "kind")]
    enum Entry {
        Split { weight: f64 },
    }
    let Entry::Split { weight } = serde_json::from_str(text)?;
    Ok(format!("{weight} {}", serde_json::from_str::<serde_json::Value>(text)?))
}

fn main() -> ExitCode {
    serve(Plugin::new("example.com/test/parity", "1.0.0").edition(Edition::V3), || {
        let provider =
            ProviderBuilder::new("parity").add_resource("parity_exact", Echo::<ExactNumbersModel>(PhantomData));
        nested::add(provider)
            .add_resource("parity_account", account::AccountResource)
            .add_resource("parity_fixed", ImmutableResource)
            .add_resource("parity_slow", PartialCreateResource)
            .add_resource("parity_file", FileResource)
            .add_function::<reprint>()
    })
}
