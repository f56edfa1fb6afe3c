//! The framework's plans and results satisfy Terraform's rules for any schema and configuration.
//!
//! A seed generates schemas with every nesting mode, and configurations whose unknown values resolve before apply. The
//! in-process host runs the lifecycle of a resource that only fills in unknown values.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::cty::ValueKind;
use denobridge_core::planning::{Action, conform_config};
use denobridge_core::schema::{Annotations, AttributeType, NestedBlock, NestedObject, Nesting};
use proptest::prelude::*;

use super::*;
use crate::host::{Host, HostOptions};

/// A source of choices: the same number makes the same choices.
#[derive(Clone)]
struct Generator {
    state: u64,
    /// Whether configurations show what is behind their unknown parts.
    reveals: bool,
}

/// Where an attribute stands, which restricts what it may be.
#[derive(Clone, Copy, Default)]
struct AttributeContext {
    /// Inside of a list, set or map: nothing dynamic.
    in_collection: bool,
    /// Inside of a set: nothing write-only, and no defaults.
    in_set: bool,
}

impl AttributeContext {
    fn nested(self, nesting: Nesting) -> Self {
        Self {
            in_collection: self.in_collection || !matches!(nesting, Nesting::Single | Nesting::Group),
            in_set: self.in_set || nesting == Nesting::Set,
        }
    }
}

impl Generator {
    fn new(seed: u64) -> Self {
        Self { state: seed.max(1), reveals: false }
    }

    /// A number below `bound`.
    fn next_below(&mut self, bound: u64) -> u64 {
        // xorshift64*, which is good enough for choices.
        self.state ^= self.state >> 12;
        self.state ^= self.state << 25;
        self.state ^= self.state >> 27;
        (self.state.wrapping_mul(0x2545_F491_4F6C_DD1D) >> 33) % bound
    }

    fn choose<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.next_below(choices.len() as u64) as usize]
    }

    fn ty(&mut self, context: AttributeContext) -> Type {
        match self.next_below(if context.in_collection { 8 } else { 9 }) {
            0 | 1 => Type::String,
            2 => Type::Number,
            3 => Type::Bool,
            4 => Type::list(Type::String),
            5 => Type::set(Type::Number),
            6 => Type::map(Type::Bool),
            7 => Type::object([("x", Type::String), ("y", Type::list(Type::Number))]),
            _ => Type::Dynamic,
        }
    }

    fn attributes(&mut self, depth: u32, context: AttributeContext) -> Vec<Attribute> {
        let count = 1 + self.next_below(3);
        (0..count).map(|index| self.attribute(&format!("a{index}"), depth, context)).collect()
    }

    fn attribute(&mut self, name: &str, depth: u32, context: AttributeContext) -> Attribute {
        if depth > 0 && self.next_below(3) == 0 {
            let nesting = self.choose(&[Nesting::Single, Nesting::List, Nesting::Set, Nesting::Map]);
            let mut nested = Attribute::nested(name, nesting, self.attributes(depth - 1, context.nested(nesting)));
            self.set_flags(&mut nested);
            if nested.optional && nested.computed {
                make_nested_computed(&mut nested);
            }
            return nested;
        }
        let mut attribute = Attribute::new(name, self.ty(context));
        match self.next_below(8) {
            0 if !context.in_set => (attribute.optional, attribute.write_only) = (true, true),
            1 => (attribute.optional, attribute.sensitive) = (true, true),
            // Two elements of a set may be the same but for a default, and core does not take it if one of them goes.
            2 if !context.in_set => {
                (attribute.optional, attribute.computed) = (true, true);
                let default = self.known_value(&attribute.implied_type());
                attribute.annotations =
                    Some(Arc::new(Annotations { default: Some(default), ..Annotations::default() }));
            }
            3 => {
                attribute.computed = true;
                attribute.annotations = Some(Arc::new(Annotations { keeps_state: true, ..Annotations::default() }));
            }
            4 => {
                attribute.optional = true;
                attribute.annotations = Some(Arc::new(Annotations { replaces: true, ..Annotations::default() }));
            }
            _ => self.set_flags(&mut attribute),
        }
        attribute
    }

    fn set_flags(&mut self, attribute: &mut Attribute) {
        (attribute.required, attribute.optional, attribute.computed) =
            self.choose(&[(true, false, false), (false, true, false), (false, true, true), (false, false, true)]);
    }

    fn block(&mut self, depth: u32, context: AttributeContext) -> Block {
        let attributes = self.attributes(1, context);
        let count = if depth == 0 { 0 } else { self.next_below(3) };
        let blocks = (0..count).map(|index| self.nested_block(&format!("b{index}"), depth - 1, context)).collect();
        Block { attributes, blocks, ..Block::default() }
    }

    fn nested_block(&mut self, name: &str, depth: u32, context: AttributeContext) -> NestedBlock {
        let nesting = self.choose(&[Nesting::Single, Nesting::Group, Nesting::List, Nesting::Set, Nesting::Map]);
        let block = self.block(depth, context.nested(nesting));
        let (min_items, max_items) = match nesting {
            Nesting::List | Nesting::Set => (self.next_below(2), self.choose(&[0, 3])),
            Nesting::Single => self.choose(&[(0, 0), (1, 1)]),
            Nesting::Group | Nesting::Map => (0, 0),
        };
        NestedBlock { name: name.into(), nesting, block, min_items, max_items }
    }

    fn known_value(&mut self, ty: &Type) -> Value {
        let count = self.next_below(3);
        match ty {
            Type::String => Value::string(self.choose(&["", "a", "b", "é"])),
            Type::Number => Value::number(self.choose(&[0_i64, 1, -7])),
            Type::Bool => Value::bool(self.next_below(2) == 0),
            Type::List(element) => Value::list((**element).clone(), (0..count).map(|_| self.known_value(element))),
            Type::Set(element) => {
                let items: Vec<_> = (0..count).map(|_| self.known_value(element)).collect();
                Value::set((**element).clone(), items)
            }
            Type::Map(element) => {
                let entries: Vec<_> =
                    (0..count).map(|index| (format!("k{index}"), self.known_value(element))).collect();
                Value::map((**element).clone(), entries)
            }
            Type::Object(object) => {
                let attributes: Vec<_> =
                    object.attributes.iter().map(|(name, ty)| (name.clone(), self.known_value(ty))).collect();
                Value::object(attributes)
            }
            Type::Tuple(types) => Value::tuple(types.iter().map(|ty| self.known_value(ty)).collect::<Vec<_>>()),
            Type::Dynamic => {
                let ty = self.ty(AttributeContext { in_collection: true, ..AttributeContext::default() });
                self.known_value(&ty)
            }
        }
    }

    /// A configuration with unknown parts here and there, and the same when they are known.
    fn config_pair(&mut self, block: &Block) -> (Value, Value) {
        let mut again = Self { reveals: true, ..self.clone() };
        (self.config(block), again.config(block))
    }

    fn config(&mut self, block: &Block) -> Value {
        let mut content = self.attribute_values(&block.attributes);
        for nested in &block.blocks {
            let value = self.block_values(nested);
            content.push((nested.name.clone(), value));
        }
        Value::object(content)
    }

    fn attribute_values(&mut self, attributes: &[Attribute]) -> Vec<(Arc<str>, Value)> {
        attributes.iter().map(|attribute| (attribute.name.clone(), self.attribute_value(attribute))).collect()
    }

    fn attribute_value(&mut self, attribute: &Attribute) -> Value {
        let ty = attribute.implied_type();
        let only_computed = attribute.computed && !attribute.optional;
        if only_computed || (!attribute.required && self.next_below(3) == 0) {
            return Value::null(ty);
        }
        if self.next_below(8) == 0 {
            let mut apart = Self { state: self.next_below(u64::from(u32::MAX)) + 1, reveals: true };
            return if self.reveals { apart.known_attribute_value(attribute) } else { Value::unknown(ty) };
        }
        self.known_attribute_value(attribute)
    }

    fn known_attribute_value(&mut self, attribute: &Attribute) -> Value {
        match &attribute.ty {
            AttributeType::Plain(ty) => self.known_value(ty),
            AttributeType::Nested(nested) => self.nested_objects(nested),
        }
    }

    fn nested_objects(&mut self, nested: &NestedObject) -> Value {
        let count = self.next_below(3);
        let mut object = || Value::object(self.attribute_values(&nested.attributes));
        collect_objects(nested.nesting, nested.object_type(), count, &mut object)
    }

    fn block_values(&mut self, nested: &NestedBlock) -> Value {
        let ty = nested.block.implied_type();
        if nested.nesting == Nesting::Single && nested.min_items == 0 && self.next_below(2) == 0 {
            return Value::null(ty);
        }
        let count = nested.min_items + self.next_below(3);
        let mut object = || self.config(&nested.block);
        collect_objects(nested.nesting, ty, count, &mut object)
    }
}

/// Makes everything inside of a nested attribute computed. Core takes objects that have other values for ones that a user
/// configured and has now removed, so a provider that makes them up is asked to remove them with every plan.
fn make_nested_computed(attribute: &mut Attribute) {
    if let AttributeType::Nested(nested) = &mut attribute.ty {
        for inner in &mut nested.attributes {
            (inner.required, inner.write_only) = (false, false);
            (inner.optional, inner.computed) = (inner.optional || !inner.computed, true);
            make_nested_computed(inner);
        }
    }
}

/// A configuration with a few parts taken out, or repeated where they are blocks, so that it may be none.
fn corrupt_config(generator: &mut Generator, value: &Value) -> Value {
    match value.kind() {
        ValueKind::Object(attributes) => {
            let attributes: Vec<_> =
                attributes.iter().map(|(name, part)| (name.clone(), corrupt_config(generator, part))).collect();
            Value::object(attributes)
        }
        ValueKind::List(ty, items) => {
            let mut items: Vec<_> = items.iter().map(|item| corrupt_config(generator, item)).collect();
            match generator.next_below(6) {
                0 => items.clear(),
                1 => items = items.iter().cycle().take(items.len() * 4).cloned().collect(),
                _ => {}
            }
            Value::list(ty.clone(), items)
        }
        ValueKind::Set(ty, items) => {
            let items: Vec<_> = items.iter().map(|item| corrupt_config(generator, item)).collect();
            Value::set(ty.clone(), if generator.next_below(6) == 0 { Vec::new() } else { items })
        }
        ValueKind::Map(ty, entries) => {
            let entries: Vec<_> =
                entries.iter().map(|(key, item)| (key.clone(), corrupt_config(generator, item))).collect();
            Value::map(ty.clone(), entries)
        }
        _ if generator.next_below(8) == 0 => Value::null(value.ty()),
        _ => value.clone(),
    }
}

/// Objects in a nesting. In a set, equal ones fall together.
fn collect_objects(nesting: Nesting, ty: Type, count: u64, object: &mut dyn FnMut() -> Value) -> Value {
    match nesting {
        Nesting::Single | Nesting::Group => object(),
        Nesting::List => Value::list(ty, (0..count).map(|_| object())),
        Nesting::Set => Value::set(ty, (0..count).map(|_| object()).collect::<Vec<_>>()),
        Nesting::Map => Value::map(ty, (0..count).map(|index| (format!("k{index}"), object())).collect::<Vec<_>>()),
    }
}

/// The value with everything known that was not.
fn resolve_unknowns(value: &Value) -> Value {
    match value.kind() {
        ValueKind::Unknown(ty, _) => Generator::new(7).known_value(ty),
        ValueKind::List(ty, items) => Value::list(ty.clone(), items.iter().map(resolve_unknowns)),
        ValueKind::Set(ty, items) => Value::set(ty.clone(), items.iter().map(resolve_unknowns).collect::<Vec<_>>()),
        ValueKind::Tuple(items) => Value::tuple(items.iter().map(resolve_unknowns)),
        ValueKind::Map(ty, entries) => {
            Value::map(ty.clone(), entries.iter().map(|(key, value)| (key.clone(), resolve_unknowns(value))))
        }
        ValueKind::Object(attributes) => {
            Value::object(attributes.iter().map(|(name, value)| (name.clone(), resolve_unknowns(value))))
        }
        _ => value.clone(),
    }
}

/// Whether there are sets of objects. Which prior element belongs to which configured one is a guess of core's that may be
/// wrong, so what is computed in them may be computed again.
fn has_object_sets(block: &Block) -> bool {
    fn has_set_attribute(attributes: &[Attribute]) -> bool {
        attributes.iter().any(|attribute| match &attribute.ty {
            AttributeType::Plain(_) => false,
            AttributeType::Nested(nested) => nested.nesting == Nesting::Set || has_set_attribute(&nested.attributes),
        })
    }
    let in_blocks = |nested: &NestedBlock| nested.nesting == Nesting::Set || has_object_sets(&nested.block);
    has_set_attribute(&block.attributes) || block.blocks.iter().any(in_blocks)
}

/// Fills in what is unknown and does nothing else.
struct ResolvingResource(Schema);

#[async_trait]
impl ErasedResource for ResolvingResource {
    fn schema(&self) -> Schema {
        self.0.clone()
    }

    async fn create(&self, _: &Context, request: Create<'_>) -> Outcome {
        Outcome::of(resolve_unknowns(&request.planned))
    }

    async fn read(&self, _: &Context, request: Read<'_>) -> Outcome {
        Outcome::of(request.state)
    }

    async fn update(&self, _: &Context, request: Update<'_>) -> Outcome {
        Outcome::of(resolve_unknowns(&request.planned))
    }

    async fn delete(&self, _: &Context, _: Delete<'_>) -> Diagnostics {
        Diagnostics::new()
    }
}

/// Creation, a plan of nothing, a change, deletion.
async fn run_lifecycle(mut generator: Generator) {
    let schema = Schema { version: 0, block: generator.block(2, AttributeContext::default()) };
    let provider = ProviderBuilder::new("random")
        .edition(crate::Edition::V3)
        .resource("random_thing", Box::new(ResolvingResource(schema.clone())))
        .build();
    let host = Host::start(Arc::new(provider.unwrap()), HostOptions::default()).await.unwrap();
    let resource = host.resource("random_thing", "x").unwrap();
    let mut state = None;
    for _ in 0..2 {
        let (open, config) = generator.config_pair(&schema.block);
        let mut plan = resource.plan(&open, state.as_ref()).await.expect_some();
        // Unknown values can hide a move between set elements. The host then stops, and the user plans again.
        if plan.action == Action::Update && has_object_sets(&schema.block) {
            let known = resource.plan(&config, state.as_ref()).await.expect_some();
            if known.action == Action::Replace {
                resource.apply(&plan, &config).await.expect_error("changed from update to replace");
                plan = known;
            }
        }
        let applied = resource.apply(&plan, &config).await.expect_some();
        let again = resource.plan(&config, Some(&applied)).await.expect_some();
        let write_only_replaces = again.action == Action::Replace;
        let settles = again.action == Action::NoOp || write_only_replaces || has_object_sets(&schema.block);
        assert!(settles, "{:?}\n{:?}\n{config:?}", applied.value, again.after);
        state = resource.refresh(&applied).await.expect_ok();
    }
    resource.destroy(&state.unwrap()).await.expect_none();
}

proptest! {
    // More cases for a long run: PROPTEST_CASES=50000.
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn validator_agrees_with_core(seed in 1..u64::MAX) {
        let mut generator = Generator::new(seed);
        let block = generator.block(2, AttributeContext::default());
        let config = generator.config(&block);
        prop_assert!(crate::validate::configuration(&block, &config).is_empty(), "{config:?}");
        let config = corrupt_config(&mut generator, &config);
        let core = conform_config(&block, &config).err().unwrap_or_default();
        let ours = crate::validate::configuration(&block, &config);
        prop_assert_eq!(core.is_empty(), ours.is_empty(), "{:?}\n{:?}\n{:?}", config, core, ours);
        // Core counts the elements of sets, and the validator names them.
        if !has_object_sets(&block) {
            let core: BTreeSet<String> = core.iter().map(|problem| problem.path.to_string()).collect();
            let ours: BTreeSet<String> = ours.iter().map(|problem| problem.attribute.to_string()).collect();
            prop_assert_eq!(core, ours, "{:?}", config);
        }
    }

    #[test]
    fn lifecycle_satisfies_terraform_rules(seed in 1..u64::MAX) {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(run_lifecycle(Generator::new(seed)));
    }
}
