//! Fields of type `f64` under a host that compares all digits.

use std::sync::Arc;

use denobridge_core::cty::{Number, Type, Value};
use denobridge_core::planning::Action;

use super::expect_success;
use crate::host::{Host, HostOptions};
use crate::prelude::*;

#[derive(Model)]
struct Price {
    #[tf(required)]
    price: f64,
    #[tf(computed)]
    doubled: Tf<f64>,
    rates: Option<Vec<Rate>>,
    #[tf(nested = "set")]
    limits: Option<Vec<Rate>>,
}

#[derive(Model)]
struct Rate {
    #[tf(required)]
    cost: f64,
    #[tf(computed)]
    note: Tf<String>,
}

/// Knows no more of a number than a double holds, as most services with a JSON interface.
struct PriceResource;

fn fill_computed(price: Price) -> Price {
    let noted = |rates: Option<Vec<Rate>>| {
        let one = |rate: Rate| Rate { note: "noted".into(), ..rate };
        rates.map(|rates| rates.into_iter().map(one).collect())
    };
    let doubled = (price.price * 2.0).into();
    Price { price: price.price, doubled, rates: noted(price.rates), limits: noted(price.limits) }
}

#[resource]
impl Resource for PriceResource {
    type Model = Price;
    const VERSION: i64 = 2;

    fn upgrades(&self) -> Upgrades {
        Upgrades::default().step(1, |old: Price| Ok(old))
    }

    async fn modify_plan(&self, _: &Context, plan: &mut ModifyPlanRequest<'_, Price>) -> Result<(), Failure> {
        if let Some(price) = plan.plan()?
            && price.rates.is_some()
        {
            plan.set("rates", fill_computed(price).rates)?;
        }
        Ok(())
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Price> {
        Ok(fill_computed(request.plan))
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Price>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Price> {
        Ok(fill_computed(request.plan))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

struct QuoteResource;

#[ephemeral_resource]
impl EphemeralResource for QuoteResource {
    type Model = Price;

    async fn open(&self, _: &Context, opening: OpenRequest<'_, Self>) -> Result<Price, Failure> {
        Ok(fill_computed(opening.config))
    }
}

async fn start_host() -> Host {
    let provider = ProviderBuilder::new("test").edition(crate::Edition::V3).add_resource("test_price", PriceResource);
    let provider = provider.add_ephemeral_resource("test_quote", QuoteResource).build().unwrap();
    Host::start(Arc::new(provider), HostOptions::default()).await.unwrap()
}

/// Numbers that `f64` changes: `1 - 0.99` (shortened), a third, a number with too many digits, and an exact integer
/// whose double prints differently.
fn lossy_numbers() -> Vec<Value> {
    let third = format!("0.{}", "3".repeat(154));
    let whole = "340282346638528859811704183484516925440";
    let texts = ["0.010000000000000000000000000003", &third, "12345678901234567890.123", whole];
    texts.into_iter().map(|text| Value::number(text.parse::<Number>().unwrap())).collect()
}

fn price_config(number: &Value) -> Value {
    let rate = Value::object([("cost", number.clone()), ("note", Value::null(Type::String))]);
    let rates = Value::list(rate.ty(), [rate.clone()]);
    Value::object([("price", number.clone()), ("rates", rates), ("limits", Value::set(rate.ty(), [rate]))])
}

/// The first of the elements of an attribute.
fn first_cost<'a>(value: &'a Value, attribute: &str) -> &'a Value {
    value.attribute(attribute).unwrap().as_elements().unwrap()[0].attribute("cost").unwrap()
}

#[tokio::test]
async fn f64_preserves_configured_digits() {
    let host = start_host().await;
    let price = host.resource("test_price", "one").unwrap();
    let mut before = None;
    for exact in lossy_numbers() {
        let config = price.config(&price_config(&exact)).unwrap();
        let plan = expect_success(price.plan(&config, before.as_ref()).await).unwrap();
        let created = expect_success(price.apply(&plan, &config).await).unwrap();
        assert_eq!(created.value.attribute("price"), Some(&exact));
        assert_eq!((first_cost(&created.value, "rates"), first_cost(&created.value, "limits")), (&exact, &exact));
        let found = expect_success(price.refresh(&created).await).unwrap();
        assert_eq!(found.value, created.value);
        assert_eq!(expect_success(price.plan(&config, Some(&found)).await).unwrap().action, Action::NoOp, "{exact:?}");
        before = Some(found);
    }
}

#[tokio::test]
async fn upgrade_preserves_unchanged_digits() {
    let host = start_host().await;
    let price = host.resource("test_price", "one").unwrap();
    for exact in lossy_numbers() {
        let config = price.config(&price_config(&exact)).unwrap();
        let plan = expect_success(price.plan(&config, None).await).unwrap();
        let created = expect_success(price.apply(&plan, &config).await).unwrap();
        // By a step between two models, and by the names of attributes.
        for schema_version in [1, 0] {
            let mut stored = price.store(&created).unwrap();
            stored.schema_version = schema_version;
            assert_eq!(expect_success(price.load(&stored).await).unwrap().value, created.value);
        }
    }
}

#[tokio::test]
async fn ephemeral_result_preserves_configured_digits() {
    let host = start_host().await;
    let quote = host.ephemeral_resource("test_quote", "one").unwrap();
    for exact in lossy_numbers() {
        let open = quote.open(&quote.config(&price_config(&exact)).unwrap()).await.expect_some();
        assert_eq!(open.value.attribute("price"), Some(&exact));
    }
}
