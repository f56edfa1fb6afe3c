//! The state that all plugin processes of a deployment share, and the events that update it.
//!
//! The engine generates the steps of one replacement at a time, including all probes of its dependents. A probe
//! therefore belongs to the latest replacement, until the next Check or the first step of that replacement.

use std::collections::HashMap;

use serde::{Deserialize, Serialize};

use super::forecast::ReplacementForecast;
use super::peers::Endpoint;
use super::reach::Reach;
use crate::deployment::digest::{Digest, ResourceKey};

/// An entry in the [`Journal`](super::journal::Journal).
#[derive(Debug, Deserialize, Serialize)]
pub(crate) enum Event {
    PeerStarted(Endpoint),
    PeerStopped(Endpoint),
    /// The engine decided on a replacement. `old` is `None` for `--replace`, whose Check has no stored outputs.
    ReplacementBegan {
        parent: Parent,
        old: Option<ResourceKey>,
        is_gone: bool,
        forecast: ReplacementForecast,
    },
    /// A probe reported a replacement. `forecast` is `None` if the new object could not be planned.
    DependentReplaced {
        urn: String,
        old: ResourceKey,
        is_remote: bool,
        /// Plugins of other versions omit the field.
        #[serde(default)]
        is_gone: bool,
        forecast: Option<ReplacementForecast>,
    },
    DependentKept(KeptDependent),
    /// A provider instance takes a setting from a replaced resource, so its whole server may be deleted.
    ProviderKept {
        name: String,
        instance: Digest,
    },
    ProbesEnded,
    DependentsAnnounced(CascadeId),
    DeletionBegan(ReplacementId),
    Created(ReplacementId),
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) struct CascadeId(usize);

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct ReplacementId(usize);

/// The progress of one resource's replacement.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replacement {
    pub(crate) id: ReplacementId,
    pub(crate) cascade: CascadeId,
    pub(crate) old: Option<ResourceKey>,
    /// The old object was not found, so there is nothing to delete.
    pub(crate) is_gone: bool,
    pub(crate) is_deleted: bool,
    pub(crate) is_created: bool,
}

/// The resource whose replacement makes the engine probe its dependents.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct Parent {
    /// `None` if the resource belongs to another plugin.
    pub(crate) urn: Option<String>,
    pub(crate) risk: DependentRisk,
    /// The replacement creates first by default, so probes mean that the program sets `deleteBeforeReplace`.
    pub(crate) order_is_explicit: bool,
    /// The preview of this update showed no replacement, so the update stops before it deletes first. Plugins of other
    /// versions omit the field.
    #[serde(default)]
    pub(crate) is_unpreviewed: bool,
    /// Plugins of other versions omit the field.
    #[serde(default)]
    pub(crate) links: CheckedLinks,
}

/// The links, other than inputs, through which a protected resource prevents the deletion of a replaced object.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) enum CheckedLinks {
    #[default]
    None,
    /// The settings of the protected resource's provider.
    Settings,
    /// Also `dependsOn` and `parent`, because denobridge has chosen the order.
    All,
}

/// The effect that a replacement can have on the dependents that are kept.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub(crate) enum DependentRisk {
    /// The replaced resources exist only in the state.
    None,
    /// A server will delete an object, and may remove its dependents too.
    #[default]
    Pending,
    /// The object was gone before this deployment, and its dependents may be too.
    Past,
    /// The object was lost during this deployment, so the preview did not probe its dependents.
    Unpreviewed,
}

/// A dependent that the engine does not delete with its parent.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct KeptDependent {
    pub(crate) name: String,
    /// The type token. Plugins of other versions omit the field.
    pub(crate) token: Option<String>,
    pub(crate) key: ResourceKey,
    /// The key for the on-disk record. `None` if the resource has no remote object that could be lost.
    pub(crate) record: Option<ResourceKey>,
    /// An earlier update left a record, so the preview has read the object.
    pub(crate) was_recorded: bool,
    /// `--target` or `--exclude` leaves the resource out.
    pub(crate) is_skipped: bool,
    /// The inputs that use the parent.
    pub(crate) properties: Vec<String>,
    /// A URN to add to [`SharedState::endangered`]. Plugins of other versions omit and ignore the field.
    pub(crate) endangered: Option<String>,
    /// The reach of `endangered`. Plugins of other versions omit and ignore the field.
    #[serde(default)]
    pub(crate) reach: Reach,
}

/// A replacement with the dependents that the engine has probed for it.
#[derive(Debug, Default)]
pub(crate) struct Cascade {
    pub(crate) parent: Parent,
    pub(crate) forecast: ReplacementForecast,
    pub(crate) kept: Vec<KeptDependent>,
    /// The names of the provider instances among the dependents.
    pub(crate) providers: Vec<String>,
    pub(crate) is_announced: bool,
    /// The first deletion has begun. This never happens in a preview.
    pub(crate) has_started: bool,
    /// The parent's new object exists.
    pub(crate) has_finished: bool,
}

#[derive(Debug, Default)]
pub(crate) struct SharedState {
    pub(super) peers: Vec<Endpoint>,
    /// The cascade that a probe would belong to.
    pub(crate) probing: Option<CascadeId>,
    /// A remote object has been deleted before its replacement was created.
    pub(crate) has_deleted_first: bool,
    /// The URNs of the kept resources that use a deleted one, directly or not, in inputs that force replacement.
    pub(crate) endangered: HashMap<String, Vec<Reach>>,
    cascades: Vec<Cascade>,
    replacements: Vec<Replacement>,
    replacements_by_urn: HashMap<String, ReplacementId>,
    replacements_by_state: HashMap<Digest, Vec<ReplacementId>>,
    /// The cascade of each kept dependent and its index in [`Cascade::kept`], keyed by the dependent's state hash.
    kept_by_state: HashMap<Digest, Vec<(CascadeId, usize)>>,
    kept_providers: HashMap<Digest, CascadeId>,
}

impl SharedState {
    pub(super) fn apply(&mut self, event: Event) {
        match event {
            Event::PeerStarted(endpoint) => self.peers.push(endpoint),
            Event::PeerStopped(endpoint) => self.peers.retain(|peer| *peer != endpoint),
            Event::ReplacementBegan { parent, old, is_gone, forecast } => {
                // The probes that follow belong to this replacement, so collect them in a new cascade.
                let urn = parent.urn.clone().unwrap_or_default();
                self.open_cascade(Cascade { parent, forecast, ..Cascade::default() });
                self.add_replacement(urn, old, is_gone);
            }
            Event::DependentReplaced { urn, old, is_remote, is_gone, forecast } => {
                self.add_replacement(urn, Some(old), is_gone);

                let (_, cascade) = self.probed_cascade();
                match forecast {
                    Some(forecast) => cascade.forecast.merge(forecast),
                    // The dependent's unchanged outputs are unknown, so the forecast is not valid for later dependents.
                    None => cascade.forecast = ReplacementForecast::default(),
                }
                if is_remote {
                    // Deleting a remote dependent puts the kept ones at risk, even if the parent has no remote object.
                    cascade.parent.risk = DependentRisk::Pending;
                }
            }
            Event::DependentKept(dependent) => {
                if let Some(urn) = &dependent.endangered {
                    self.endangered.entry(urn.clone()).or_default().push(dependent.reach.clone());
                }

                // Index the dependent by its state hash, so that later requests can find its cascade.
                let state = dependent.key.state;
                let (id, cascade) = self.probed_cascade();
                let position = cascade.kept.len();
                cascade.kept.push(dependent);
                self.kept_by_state.entry(state).or_default().push((id, position));
            }
            Event::ProviderKept { name, instance } => {
                let (id, cascade) = self.probed_cascade();
                cascade.providers.push(name);
                self.kept_providers.entry(instance).or_insert(id);
            }
            Event::ProbesEnded => self.probing = None,
            Event::DependentsAnnounced(id) => {
                self.cascades[id.0].is_announced = true;
                // Stop attributing probes to this cascade, but leave a newer cascade open.
                self.probing.take_if(|probing| *probing == id);
            }
            Event::DeletionBegan(id) => {
                let replacement = &mut self.replacements[id.0];
                replacement.is_deleted = true;

                let cascade = &mut self.cascades[replacement.cascade.0];
                cascade.has_started = true;
                // Record whether any remote object was deleted before its replacement existed.
                self.has_deleted_first |= !replacement.is_created && cascade.parent.risk == DependentRisk::Pending;
            }
            Event::Created(id) => {
                let replacement = &mut self.replacements[id.0];
                replacement.is_created = true;
                self.cascades[replacement.cascade.0].has_finished = true;
            }
        }
    }

    fn open_cascade(&mut self, cascade: Cascade) -> CascadeId {
        let id = CascadeId(self.cascades.len());
        self.cascades.push(cascade);
        self.probing = Some(id);
        id
    }

    /// Returns the cascade that is being probed. Opens a new cascade if no replacement has begun, which means that the
    /// parent belongs to another plugin.
    fn probed_cascade(&mut self) -> (CascadeId, &mut Cascade) {
        let id = self.probing.unwrap_or_else(|| self.open_cascade(Cascade::default()));
        (id, &mut self.cascades[id.0])
    }

    fn add_replacement(&mut self, urn: String, old: Option<ResourceKey>, is_gone: bool) {
        let id = ReplacementId(self.replacements.len());
        let (cascade, _) = self.probed_cascade();
        self.replacements.push(Replacement { id, cascade, old, is_gone, is_deleted: false, is_created: false });

        self.replacements_by_urn.insert(urn, id);
        if let Some(old) = old {
            self.replacements_by_state.entry(old.state).or_default().push(id);
        }
    }

    pub(crate) fn cascade(&self, id: CascadeId) -> &Cascade {
        &self.cascades[id.0]
    }

    pub(crate) fn probing_cascade(&self) -> Option<&Cascade> {
        self.probing.map(|id| self.cascade(id))
    }

    /// Returns the replacement of a resource, by its new URN.
    pub(crate) fn replacement(&self, urn: &str) -> Option<Replacement> {
        self.replacements_by_urn.get(urn).map(|id| self.replacements[id.0])
    }

    /// Returns the replacement that a Delete belongs to. After a rename with an alias, `urn` is the old one.
    pub(crate) fn replacement_of(&self, urn: &str, old: &ResourceKey) -> Option<Replacement> {
        let with_equal_state =
            self.replacements_by_state.get(&old.state).into_iter().flatten().map(|id| self.replacements[id.0]);

        self.replacement(urn)
            .into_iter()
            .chain(with_equal_state)
            .find(|replacement| replacement.old.is_none_or(|key| key.matches(old)))
    }

    /// Returns `true` for the replacement that began its cascade.
    pub(crate) fn is_parent(&self, replacement: Replacement) -> bool {
        let parent = self.cascade(replacement.cascade).parent.urn.as_ref();
        parent.and_then(|urn| self.replacement(urn)).is_some_and(|parent| parent.id.0 == replacement.id.0)
    }

    pub(crate) fn has_kept_dependents(&self) -> bool {
        !self.kept_by_state.is_empty() || !self.kept_providers.is_empty()
    }

    /// Returns the probes that kept a resource, in order.
    pub(crate) fn probes_of(&self, key: &ResourceKey) -> Vec<(&Cascade, &KeptDependent)> {
        let Some(positions) = self.kept_by_state.get(&key.state) else { return Vec::new() };

        positions
            .iter()
            .map(|&(id, position)| {
                let cascade = self.cascade(id);
                (cascade, &cascade.kept[position])
            })
            .filter(|(_, dependent)| dependent.key.matches(key))
            .collect()
    }

    /// Returns the cascade in which a provider instance was probed.
    pub(crate) fn probe_of_provider(&self, instance: Digest) -> Option<&Cascade> {
        self.kept_providers.get(&instance).map(|id| self.cascade(*id))
    }
}
