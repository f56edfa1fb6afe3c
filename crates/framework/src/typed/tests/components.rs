//! Tests the requests and results of typed components other than resources and functions.

mod lifecycle;
mod schema_check;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::*;

use crate::host::{Host, HostOptions};
use crate::hub::Component;
use crate::prelude::*;

/// What is asked for, and what there is.
#[derive(Model)]
struct User {
    #[tf(required)]
    name: String,
    #[tf(computed)]
    home: Tf<String>,
}

fn named_config(name: &str) -> Value {
    Value::object([("name", Value::string(name))])
}

fn validate_name(name: &str) -> Result<(), Failure> {
    if name == "bad" {
        return Err(Failure::new("No such name", "Choose another.").at(Path::root().attribute("name")));
    }
    Ok(())
}

/// Does what the name says, and warns of nothing when it is "quiet".
fn run_handler(name: &str, warnings: &mut Diagnostics) -> Result<(), Failure> {
    match name {
        "fail" => return Err(std::io::Error::other("the disk is on fire").into()),
        "warn" => warnings.push(Diagnostic::warning("Slow", "It took long.")),
        _ => {}
    }
    Ok(())
}

/// Where the users are, as configuring the provider makes it.
struct ProviderData {
    endpoint: Option<String>,
}

/// A capability with two settings, one of which its components need.
struct RemoteCapability;

#[derive(Model)]
struct RemoteSettings {
    endpoint: Option<String>,
    region: Option<String>,
}

impl Capability for RemoteCapability {
    type Settings = RemoteSettings;

    fn validate(&self, settings: &RemoteSettings) -> Result<(), Failure> {
        match (&settings.endpoint, &settings.region) {
            (Some(endpoint), _) if !endpoint.starts_with("https:") => {
                Err(Failure::new("Not secure", "Use https.").at(Path::root().attribute("endpoint")))
            }
            _ => Ok(()),
        }
    }

    fn needed(&self) -> Vec<&'static str> {
        vec!["endpoint"]
    }
}

#[derive(Model)]
struct ProviderSettings {
    prefix: Option<String>,
}

struct UserDataSource;

impl DataSource for UserDataSource {
    type Model = User;

    fn validate(&self, _: &Context, config: &User) -> Result<(), Failure> {
        validate_name(&config.name)
    }

    async fn defer(&self, _: &Context, config: &User) -> Option<Deferred> {
        (config.name == "later").then_some(Deferred::AbsentPrerequisite)
    }

    async fn read(&self, context: &Context, request: ConfigRequest<'_, User>) -> Result<User, Failure> {
        run_handler(&request.config.name, request.warnings)?;
        let data = context.data::<ProviderData>()?;
        let home = data.endpoint.clone().unwrap_or_default() + "/" + &request.config.name;
        Ok(User { home: home.into(), ..request.config })
    }
}

struct LoginResource;

#[ephemeral_resource]
impl EphemeralResource for LoginResource {
    type Model = User;
    /// How often it was renewed.
    type Private = u32;

    fn validate(&self, _: &Context, config: &User) -> Result<(), Failure> {
        validate_name(&config.name)
    }

    async fn defer(&self, _: &Context, config: &User) -> Option<Deferred> {
        (config.name == "later").then_some(Deferred::ProviderConfigUnknown)
    }

    async fn open(&self, _: &Context, opening: OpenRequest<'_, Self>) -> Result<User, Failure> {
        run_handler(&opening.config.name, opening.warnings)?;
        if opening.config.name != "short" {
            *opening.renew_at = Some(SystemTime::UNIX_EPOCH + Duration::from_secs(60));
        }
        *opening.private = 10;
        Ok(User { home: "/".into(), ..opening.config })
    }

    async fn renew(&self, _: &Context, renewing: RenewRequest<'_, Self>) -> Result<(), Failure> {
        *renewing.private += 1;
        match *renewing.private {
            11 => *renewing.renew_at = Some(SystemTime::UNIX_EPOCH + Duration::from_secs(120)),
            12 => renewing.warnings.push(Diagnostic::warning("Last time", "")),
            _ => return Err(Failure::new("Expired", "Log in again.")),
        }
        Ok(())
    }

    async fn close(&self, _: &Context, closing: CloseRequest<'_, Self>) -> Result<(), Failure> {
        closing.warnings.push(Diagnostic::warning(format!("Renewed {} times", *closing.private - 10), ""));
        Ok(())
    }
}

struct GreetingAction;

#[derive(Model)]
struct GreetingConfig {
    #[tf(required)]
    name: String,
}

impl Action for GreetingAction {
    type Config = GreetingConfig;

    fn validate(&self, _: &Context, config: &GreetingConfig) -> Result<(), Failure> {
        validate_name(&config.name)
    }

    async fn defer(&self, _: &Context, config: &GreetingConfig) -> bool {
        config.name == "later"
    }

    async fn plan(&self, _: &Context, request: ConfigRequest<'_, GreetingConfig>) -> Result<(), Failure> {
        if request.config.name == "nobody" {
            return Err(Failure::new("Nobody is there", "Invite somebody."));
        }
        request.warnings.push(Diagnostic::warning("Planned", request.config.name));
        Ok(())
    }

    async fn invoke(&self, _: &Context, run: InvokeRequest<'_, GreetingConfig>) -> Result<(), Failure> {
        run.progress.report("hello");
        run.progress.report(run.config.name.clone());
        run_handler(&run.config.name, run.warnings)
    }
}

/// A managed resource with an identity, to be listed.
struct HomeResource;

#[derive(Model)]
struct HomeIdentity {
    #[tf(required)]
    name: Tf<String>,
}

#[resource]
impl Resource for HomeResource {
    type Model = User;
    type Identity = HomeIdentity;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> super::super::Outcome<User> {
        Ok(User { home: "/new".into(), ..request.plan })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<User>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

impl ListResource for HomeResource {
    type Config = GreetingConfig;
    type Resource = HomeResource;

    fn validate(&self, _: &Context, config: &GreetingConfig) -> Result<(), Failure> {
        validate_name(&config.name)
    }

    async fn list(&self, _: &Context, search: ListRequest<'_, GreetingConfig, HomeResource>) -> Result<(), Failure> {
        for number in 0..4 {
            let name = format!("{}{number} of {}", search.config.name, search.limit);
            let result = ListResult::new(HomeIdentity { name: name.clone().into() }, format!("home {number}"));
            let home = User { name, home: "/".into() };
            let result = if search.include_object { result.with_object(home) } else { result };
            if !search.push(result).await {
                return Ok(());
            }
        }
        run_handler(&search.config.name, search.warnings)
    }
}

/// States in memory, once it is configured; locked states are those whose names are in `locks`.
struct MemoryStore {
    states: Mutex<BTreeMap<String, Bytes>>,
    locks: Mutex<BTreeMap<String, String>>,
}

impl StateStore for MemoryStore {
    type Config = GreetingConfig;

    fn validate(_: &Context, config: &GreetingConfig) -> Result<(), Failure> {
        validate_name(&config.name)
    }

    async fn configure(_: &Context, request: ConfigRequest<'_, GreetingConfig>) -> Result<Self, Failure> {
        run_handler(&request.config.name, request.warnings)?;
        Ok(Self { states: Mutex::default(), locks: Mutex::default() })
    }

    async fn read(&self, _: &Context, state_id: &str) -> Result<Option<Bytes>, Failure> {
        Ok(self.states.lock().unwrap().get(state_id).cloned())
    }

    async fn write(&self, _: &Context, state_id: &str, state: Bytes) -> Result<(), Failure> {
        if state_id == "full" {
            return Err(Failure::new("No room", "Empty the drawer."));
        }
        self.states.lock().unwrap().insert(state_id.to_owned(), state);
        Ok(())
    }

    async fn lock(&self, _: &Context, state_id: &str, operation: &str) -> Result<String, Failure> {
        match self.locks.lock().unwrap().insert(state_id.to_owned(), operation.to_owned()) {
            Some(holder) => Err(Failure::new("Locked", format!("By {holder}."))),
            None => Ok(format!("key of {state_id}")),
        }
    }

    async fn unlock(&self, _: &Context, state_id: &str, lock_id: &str) -> Result<(), Failure> {
        if lock_id != format!("key of {state_id}") {
            return Err(Failure::new("Wrong key", ""));
        }
        self.locks.lock().unwrap().remove(state_id);
        Ok(())
    }

    async fn list(&self, _: &Context) -> Result<Vec<String>, Failure> {
        Ok(self.states.lock().unwrap().keys().cloned().collect())
    }

    async fn delete(&self, _: &Context, state_id: &str) -> Result<(), Failure> {
        if state_id == "full" {
            return Err(Failure::new("Stuck", "Pull harder."));
        }
        self.states.lock().unwrap().remove(state_id);
        Ok(())
    }
}

fn provider() -> impl Provider {
    ProviderBuilder::new("test")
        .configured_by(|given: ConfigureRequest<ProviderSettings>| async move {
            let settings = given.settings::<RemoteCapability>()?;
            let endpoint = settings.endpoint.map(|endpoint| endpoint + &given.config.prefix.unwrap_or_default());
            Ok(ProviderData { endpoint })
        })
        .add_capability("remote", RemoteCapability)
        .component_of("remote", "test_user", Component::data_source(UserDataSource))
        .add_ephemeral_resource("test_login", LoginResource)
        .add_action("test_greeting", GreetingAction)
        .add_resource("test_home", HomeResource)
        .add_list_resource("test_home", HomeResource)
        .add_state_store::<MemoryStore>("test_drawer")
        .build()
        .unwrap()
}

async fn start_host() -> Host {
    Host::start(Arc::new(provider()), HostOptions::default()).await.unwrap()
}
