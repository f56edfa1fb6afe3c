//! The same components marked, registered by hand, and found.

use std::sync::{Arc, Mutex};

use denobridge_core::Call;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::provider::{GetProviderSchemaRequest, GetProviderSchemaResponse, Provider};

use super::Marker;
use crate::hub::{Component, ComponentKind, Hub};
use crate::prelude::*;

/// One component of every kind, marked.
mod all_kinds {
    use bytes::Bytes;

    use crate::prelude::*;

    /// A thing.
    #[derive(Model)]
    pub(super) struct Thing {
        /// Its name.
        #[tf(required)]
        pub name: String,
        #[tf(computed)]
        pub id: Tf<String>,
    }

    #[derive(Model)]
    pub(super) struct ThingIdentity {
        #[tf(required)]
        name: Tf<String>,
    }

    #[derive(Model)]
    pub(super) struct LocationConfig {
        pub place: Option<String>,
    }

    #[derive(Default)]
    pub(super) struct ThingComponent;

    #[resource(name = "all_thing")]
    impl Resource for ThingComponent {
        type Model = Thing;
        type Identity = ThingIdentity;

        async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Thing> {
            Ok(request.plan)
        }

        async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Thing>, Failure> {
            Ok(Some(request.state))
        }

        async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    #[data_source(name = "all_thing")]
    impl DataSource for ThingComponent {
        type Model = Thing;

        async fn read(&self, _: &Context, request: ConfigRequest<'_, Thing>) -> Result<Thing, Failure> {
            Ok(request.config)
        }
    }

    #[ephemeral_resource(name = "all_thing", new = ThingComponent::open())]
    impl EphemeralResource for ThingComponent {
        type Model = Thing;

        async fn open(&self, _: &Context, opening: OpenRequest<'_, Self>) -> Result<Thing, Failure> {
            Ok(opening.config)
        }
    }

    impl ThingComponent {
        fn open() -> std::io::Result<Self> {
            Ok(Self)
        }
    }

    #[action(name = "all_thing", capability = "place", new = ThingComponent)]
    impl Action for ThingComponent {
        type Config = LocationConfig;

        async fn invoke(&self, _: &Context, _: InvokeRequest<'_, LocationConfig>) -> Result<(), Failure> {
            Ok(())
        }
    }

    #[list_resource(name = "all_thing")]
    impl ListResource for ThingComponent {
        type Config = LocationConfig;
        type Resource = Self;

        async fn list(&self, _: &Context, _: ListRequest<'_, LocationConfig, Self>) -> Result<(), Failure> {
            Ok(())
        }
    }

    #[capability(name = "place")]
    impl Capability for ThingComponent {
        type Settings = LocationConfig;
    }

    pub(super) struct StubStateStore;

    #[state_store(name = "all_store")]
    impl StateStore for StubStateStore {
        type Config = LocationConfig;

        async fn configure(_: &Context, _: ConfigRequest<'_, LocationConfig>) -> Result<Self, Failure> {
            Ok(Self)
        }

        async fn read(&self, _: &Context, _: &str) -> Result<Option<Bytes>, Failure> {
            Ok(None)
        }

        async fn write(&self, _: &Context, _: &str, _: Bytes) -> Result<(), Failure> {
            Ok(())
        }

        async fn lock(&self, _: &Context, _: &str, _: &str) -> Result<String, Failure> {
            Ok("lock".to_owned())
        }

        async fn unlock(&self, _: &Context, _: &str, _: &str) -> Result<(), Failure> {
            Ok(())
        }

        async fn list(&self, _: &Context) -> Result<Vec<String>, Failure> {
            Ok(Vec::new())
        }

        async fn delete(&self, _: &Context, _: &str) -> Result<(), Failure> {
            Ok(())
        }
    }

    /// Upper case.
    #[function]
    pub(super) fn upper(text: &str) -> String {
        text.to_uppercase()
    }
}

const ALL_KINDS_MODULE: &str = concat!(module_path!(), "::all_kinds");

#[derive(Default)]
struct LogBuffer(Mutex<Vec<(LogLevel, String)>>);

impl LogSink for LogBuffer {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, level: LogLevel, _: &str, message: &str, fields: &[(&str, &str)]) {
        self.0.lock().unwrap().push((level, format!("{message} {fields:?}")));
    }
}

async fn fetch_schema(builder: ProviderBuilder, lines: &Arc<LogBuffer>) -> GetProviderSchemaResponse {
    let call = Call::new().with_log(Arc::clone(lines) as Arc<dyn LogSink>);
    builder.build().unwrap().get_provider_schema(&call, GetProviderSchemaRequest::default()).await.unwrap()
}

#[tokio::test]
async fn matches_manual_registration() {
    use all_kinds::{StubStateStore, ThingComponent, upper};
    let lines = Arc::new(LogBuffer::default());
    let found = fetch_schema(ProviderBuilder::new("all").discover_in(ALL_KINDS_MODULE), &lines).await;
    let by_hand = ProviderBuilder::new("all")
        .add_resource("all_thing", ThingComponent)
        .add_data_source("all_thing", ThingComponent)
        .add_ephemeral_resource("all_thing", ThingComponent)
        .component_of("place", "all_thing", Component::action(ThingComponent))
        .add_list_resource("all_thing", ThingComponent)
        .add_state_store::<StubStateStore>("all_store")
        .add_capability("place", ThingComponent)
        .add_function::<upper>();
    let by_hand = fetch_schema(by_hand, &Arc::default()).await;
    assert_eq!(found.diagnostics, by_hand.diagnostics);
    assert_eq!(found.schema, by_hand.schema);
    let schema = &found.schema;
    let counts = [
        schema.resources.len(),
        schema.data_sources.len(),
        schema.ephemeral_resources.len(),
        schema.actions.len(),
        schema.list_resources.len(),
        schema.state_stores.len(),
        schema.functions.len(),
        schema.provider.block.attributes.len(),
    ];
    assert_eq!(counts, [1; 8]);

    let lines = lines.0.lock().unwrap();
    let at = |level: LogLevel| lines.iter().filter(move |(of, _)| *of == level).map(|(_, line)| line.clone());
    assert_eq!(at(LogLevel::Debug).count(), 9, "{lines:?}");
    let total = r#"discovered components [("added", "8"), ("known", "0"), ("left_out", "0")]"#;
    assert_eq!(at(LogLevel::Debug).next_back().unwrap(), total);
}

#[test]
fn is_idempotent_and_scoped_to_module() {
    let hub = Hub::new();
    assert_eq!(hub.discover(ALL_KINDS_MODULE).added.len(), 8);
    let again = hub.discover(ALL_KINDS_MODULE);
    assert_eq!((again.added.len(), again.known), (0, 8));
    assert_eq!(hub.list(None).len(), 8);
    assert_eq!(Hub::new().discover("denobridge_framework::discovery::tests::all").added.len(), 0);
}

#[tokio::test]
async fn skips_failed_constructors_with_warning() {
    let make: fn() -> Result<Component, String> = || Ok(Component::data_source(all_kinds::ThingComponent));
    let marked = |name: &'static str, make| Marker::new(ComponentKind::DataSource, name, "here", make);
    let markers = [
        marked("all_broken", || Err("the file is not there".to_owned())),
        marked("all_panics", || panic!("deliberate")),
        marked("", make),
        marked("all_whole", make),
    ];
    let hub = Arc::new(Hub::new());
    let found = hub.discover_markers(&markers, "");
    assert_eq!(found.added, ["data source all_whole"]);
    assert_eq!(found.left_out.len(), 3);
    hub.discover_markers(&markers, "");
    let served = fetch_schema(ProviderBuilder::new("all").hub(hub), &Arc::default()).await;
    assert_eq!(served.schema.data_sources.keys().map(|name| &**name).collect::<Vec<_>>(), ["all_whole"]);
    let messages: Vec<String> = served.diagnostics.into_iter().map(|warning| warning.detail).collect();
    assert_eq!(messages.len(), 3, "{messages:?}");
    assert!(
        messages
            .iter()
            .any(|detail| detail
                .starts_with("Failed to register the component declared in here: the file is not there."))
    );
    assert!(messages.iter().any(|detail| detail.contains("the constructor panicked: deliberate")));
    assert!(messages.iter().any(|detail| detail.contains("the component name is empty")));
}
