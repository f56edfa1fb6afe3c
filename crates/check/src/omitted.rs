//! Learns what the server does with omitted fields, for all fields of a resource at once.
//!
//! A constant becomes the field's `x-reset`, which is only sent when a configuration removes the field. Any other value
//! makes the field `x-computed`.

use std::time::SystemTime;

use denobridge_script_provider::package::attribute_names::attribute_name;
use serde_json::{Value as Json, json};

use crate::candidates::{chosen_by_server, reset};
use crate::field::Field;
use crate::origin::{self, Choice, Observation};
use crate::problem::Problem;
use crate::prover::Prover;
use crate::run::{Probe, Sample};
use crate::variants::with_prop;
use crate::{Cause, Fix, Fixes, Props, names};

/// The conclusion about one field.
enum Verdict {
    Reset(Json),
    Chosen(Choice),
    /// Fewer than two objects were observed.
    Unconfirmed,
}

impl Prover<'_> {
    /// Adopts a fix for each field that the server fills in, after `probe` has found one. Returns `false` if it adopts
    /// none.
    pub(crate) async fn learn_omitted_fields(&mut self, probe: &Probe) -> bool {
        let is_singleton = self.session.borrowed.is_some() || self.target.is_singleton();
        if !self.session.options.is_probing || is_singleton {
            return false;
        }

        self.sample_known_values(probe).await;
        self.confirm_constants().await;

        let mut resets = Vec::new();
        let mut choices = Vec::new();
        for path in self.filled_paths() {
            match self.judge(&path) {
                Verdict::Reset(value) => resets.push((path.clone(), reset(&path, &value))),
                Verdict::Chosen(choice) => choices.push((path.clone(), chosen_by_server(&path, &choice))),
                Verdict::Unconfirmed => {}
            }
        }

        // The provider refuses a reset to a value outside the field's type, or inside a dynamic attribute.
        let known_fixes = self.fixed.len();
        if !self.adopt_all(&resets).await {
            for entry @ (path, _) in &resets {
                if !self.adopt_all(std::slice::from_ref(entry)).await {
                    choices.push((path.clone(), chosen_by_server(path, &Choice::Unproved)));
                }
            }
        }

        self.adopt_all(&choices).await;
        self.fixed.len() > known_fixes
    }

    /// Leaves the values of an existing singleton to the server, since no create can show what its defaults are.
    pub(crate) async fn keep_singleton_values(&mut self) {
        let Some((_, config)) = &self.session.borrowed else { return };
        let Ok(resource) = self.target.resource(&self.hosts.main) else { return };

        let mut fixes = Vec::new();
        for field in self.target.fields.iter().filter(|field| !field.is_nested() && !field.is_required) {
            let value = attribute_name(&resource.schema().block, &field.path).and_then(|name| config.attribute(name));
            if value.is_some_and(|value| !value.is_null()) && self.is_unexplained(&field.path) {
                fixes.push((field.path.clone(), chosen_by_server(&field.path, &Choice::Singleton)));
            }
        }

        self.adopt_all(&fixes).await;
    }

    /// Creates an object from each example, and from the first one with each known value of each field. A value that
    /// depends on another field then differs between the objects.
    async fn sample_known_values(&mut self, probe: &Probe) {
        for props in [&self.session.examples[..], probe.configurations()].concat() {
            self.sample_once(props).await;
        }

        let first = self.session.examples[0].clone();
        for field in self.target.varied_fields() {
            let prop = field.prop();
            for variant in self.variants(&field.path).all() {
                let value = variant.get(prop);

                // Setting the value that the server would choose anyway shows nothing new.
                let is_implied = self.samples.iter().any(|sample| {
                    sample.props == first && sample.filled_at(prop).any(|filled| Some(&filled.value) == value)
                });
                if !is_implied {
                    self.sample_once(with_prop(&first, prop, value)).await;
                }
            }
        }
    }

    async fn sample_once(&mut self, props: Props) {
        if !self.surveyed.contains(&props) {
            self.surveyed.push(props.clone());
            self.sample(vec![props]).await;
        }
    }

    /// Creates objects that exist at the same time. Returns how many of them the server accepted.
    async fn sample(&mut self, configurations: Vec<Props>) -> usize {
        let samples = self.run(&Probe::Survey(configurations)).await.samples;
        let count = samples.len();

        self.samples.extend(samples);
        count
    }

    /// Observes each apparent constant in two objects with different names that exist at the same time. That reveals a
    /// value such as a position, which repeats as long as each object is deleted before the next one is created.
    async fn confirm_constants(&mut self) {
        let mut pairs = Vec::new();
        for path in self.filled_paths() {
            if !matches!(self.judge(&path), Verdict::Chosen(_))
                && let Some(props) = self.first_configuration(&path)
            {
                let pair = [props.clone(), self.with_other_names(props, &path)];
                if !pairs.contains(&pair) {
                    pairs.push(pair);
                }
            }
        }

        for [original, renamed] in pairs {
            let can_coexist = self.sample(vec![original, renamed.clone()]).await == 2;
            if !can_coexist {
                self.sample(vec![renamed]).await;
            }
        }
    }

    /// Gives each prop of the first example its value from another example, except for the prop that holds `path`.
    fn with_other_names(&self, props: &Props, path: &str) -> Props {
        let examples = &self.session.examples;
        let kept = self.target.field(path).map(Field::prop);

        let mut renamed = props.clone();
        for (name, value) in &mut renamed {
            let other = examples.iter().filter_map(|example| example.get(name)).find(|other| *other != value);
            if let Some(other) = other
                && examples[0].contains_key(name)
                && kept != Some(name)
            {
                value.clone_from(other);
            }
        }
        renamed
    }

    /// Returns the paths of the fields that the server has filled in, and that the schema does not explain.
    fn filled_paths(&self) -> Vec<String> {
        let mut paths = Vec::new();
        for filled in self.samples.iter().flat_map(|sample| &sample.filled) {
            if !paths.contains(&filled.path) && self.is_unexplained(&filled.path) {
                paths.push(filled.path.clone());
            }
        }
        paths
    }

    /// Whether the field lacks a keyword for its omitted value, and a fix can add one.
    fn is_unexplained(&self, path: &str) -> bool {
        let has_keyword = self.target.declares(path, "default") || self.target.is_computed(path);
        let fixed = self.target.with_fixes(&chosen_by_server(path, &Choice::Varies).changes);

        !has_keyword && fixed.declares(path, "x-computed")
    }

    /// Returns the first configuration for which the server filled in the field.
    fn first_configuration(&self, path: &str) -> Option<&Props> {
        let sample = self.samples.iter().find(|sample| sample.filled_at(path).next().is_some())?;
        Some(&sample.props)
    }

    fn judge(&self, path: &str) -> Verdict {
        // A reset could reach a variant that lacks the field.
        let Some(field) = self.target.field(path).filter(|_| !self.target.is_variant_field(path)) else {
            return Verdict::Chosen(Choice::InUnion);
        };

        let samples: Vec<_> = self.samples.iter().filter(|sample| field.omissions(&sample.props) > 0).collect();
        let observations: Vec<_> = samples.iter().flat_map(|sample| self.observations(field, sample)).collect();
        let Some(Observation { value, .. }) = observations.first() else { return Verdict::Unconfirmed };

        match self.find_choice(field, value, &observations) {
            // The server may choose only some fields of an object. Removing the object must still remove the others.
            Some(_) if self.target.accepts_empty_object(field) => Verdict::Reset(json!({})),
            Some(choice) => Verdict::Chosen(choice),
            None if value.is_null() || samples.len() < 2 => Verdict::Unconfirmed,
            None => Verdict::Reset((*value).clone()),
        }
    }

    /// Returns the reason why `value` is not a constant, if there is one.
    fn find_choice(&self, field: &Field, value: &Json, observations: &[Observation<'_>]) -> Option<Choice> {
        let is_member = self.target.keyword(&field.path, "enum").contains(&value);
        if let Some(choice) = origin::find_choice(field.name(), is_member, observations, SystemTime::now()) {
            return Some(choice);
        }

        let scalars = origin::scalars(field.name(), value);
        let is_distinctive = scalars.iter().any(|(_, scalar)| origin::distinctive_text(scalar).is_some());
        let is_count = value.is_number() && names::is_count(field.name()) && !field.is_reference;
        (is_distinctive && !is_count && self.target.may_name_object(field)).then_some(Choice::Reference)
    }

    /// Returns one observation for each place in which the sample omits the field.
    fn observations<'s>(&'s self, field: &Field, sample: &'s Sample) -> Vec<Observation<'s>> {
        let sources: Vec<_> = sample.sources.iter().chain(&self.context).collect();

        let mut observations = Vec::new();
        for filled in sample.filled_at(&field.path) {
            observations.push(Observation {
                value: &filled.value,
                is_secret: filled.is_secret,
                sources: sources.clone(),
            });
        }
        if observations.len() < field.omissions(&sample.props) {
            observations.push(Observation { value: &Json::Null, is_secret: false, sources });
        }
        observations
    }

    /// Uses the fix of each path for all later probes. Returns `false` if it adopts none.
    async fn adopt_all(&mut self, fixes: &[(String, Fix)]) -> bool {
        if fixes.is_empty() || self.session.environment.is_interrupted() {
            return false;
        }

        let changes = fixes.iter().fold(Fixes::default(), |changes, (_, fix)| changes.with(&fix.changes));
        let target = self.target.with_fixes(&changes);
        let Ok(hosts) = target.start(self.session.environment).await else { return false };

        self.adopt(target, hosts);
        self.fixed.extend(fixes.iter().map(|(path, fix)| (filled_problem(path), fix.clone())));
        true
    }
}

fn filled_problem(path: &str) -> Problem {
    Problem::error(Cause::ServerFilled, format!("the server has a value for `{path}` if it is omitted")).at(path)
}
