//! A custom schema must match the model for every component kind.

use denobridge_core::schema::Schema;

use super::*;
use crate::schema::{SchemaProblemKind, number, resource as any_schema};
use crate::typed::tests::Thing;

/// A component of every kind that has a schema, whose schema its model knows nothing of.
struct MismatchedComponent;

fn mismatched_schema() -> Schema {
    any_schema([number("size")]).build()
}

impl DataSource for MismatchedComponent {
    type Model = User;

    fn schema(&self) -> Schema {
        mismatched_schema()
    }

    async fn read(&self, _: &Context, request: ConfigRequest<'_, User>) -> Result<User, Failure> {
        Ok(request.config)
    }
}

#[ephemeral_resource]
impl EphemeralResource for MismatchedComponent {
    type Model = User;

    fn schema(&self) -> Schema {
        mismatched_schema()
    }

    async fn open(&self, _: &Context, opening: OpenRequest<'_, Self>) -> Result<User, Failure> {
        Ok(opening.config)
    }
}

impl Action for MismatchedComponent {
    type Config = User;

    fn schema(&self) -> Schema {
        mismatched_schema()
    }

    async fn invoke(&self, _: &Context, _: InvokeRequest<'_, User>) -> Result<(), Failure> {
        Ok(())
    }
}

impl ListResource for MismatchedComponent {
    type Config = User;
    type Resource = HomeResource;

    fn schema(&self) -> Schema {
        mismatched_schema()
    }

    async fn list(&self, _: &Context, _: ListRequest<'_, User, HomeResource>) -> Result<(), Failure> {
        Ok(())
    }
}

impl StateStore for MismatchedComponent {
    type Config = Thing;

    fn schema() -> Schema {
        mismatched_schema()
    }

    async fn configure(_: &Context, _: ConfigRequest<'_, Thing>) -> Result<Self, Failure> {
        Ok(Self)
    }

    async fn read(&self, _: &Context, _: &str) -> Result<Option<Bytes>, Failure> {
        Ok(None)
    }

    async fn write(&self, _: &Context, _: &str, _: Bytes) -> Result<(), Failure> {
        Ok(())
    }

    async fn lock(&self, _: &Context, _: &str, _: &str) -> Result<String, Failure> {
        Ok(String::new())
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

#[test]
fn rejects_schema_model_mismatches() {
    for (component, model, fields) in [
        (Component::data_source(MismatchedComponent), "User", ["name", "home"]),
        (Component::ephemeral_resource(MismatchedComponent), "User", ["name", "home"]),
        (Component::action(MismatchedComponent), "User", ["name", "home"]),
        (Component::list_resource(MismatchedComponent), "User", ["name", "home"]),
        (Component::state_store::<MismatchedComponent>(), "Thing", ["id", "name"]),
    ] {
        let kind = component.kind().name();
        let error = ProviderBuilder::new("test").component("test_other", component).build().err().unwrap();
        let BuildError::Schema { problems, .. } = &error else { panic!("{kind}: {error}") };
        let errors: Vec<_> = problems.iter().map(|problem| (problem.path.to_string(), problem.fault.clone())).collect();
        let missing = fields.map(|field| (field.to_owned(), SchemaProblemKind::NotInSchema { model }));
        let expected = [vec![("size".to_owned(), SchemaProblemKind::NotInModel { model })], missing.to_vec()].concat();
        assert_eq!(errors, expected, "{kind}");
        assert_eq!(problems[0].component, format!("{kind} test_other"));
    }
}
