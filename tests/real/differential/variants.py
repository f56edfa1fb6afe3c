"""Adds random features to a scenario. They stay in place for a whole sequence."""

from dataclasses import replace
from random import Random

from differential import choices
from differential.choices import Key, Maybe, Name
from differential.scenarios import Scenario, dependents
from harness.config import Config, dependencies, provider_of, resource

# The resource in another provider that depends on the scenario's export.
DEPENDENT = "dependent"
# For each provider, a numeric setting that does not affect the objects on the server.
_HARMLESS_SETTINGS = {"postgresql": "connect_timeout", "vault": "max_lease_ttl_seconds"}
# The seed determines the result, so every tool gets the same one. A new keeper replaces the resource with equal result.
_RANDOM_NUMBER = resource("random_integer", min=100, max=999, seed=Key("x", "y"), keepers={"epoch": Maybe("1")})


def chance(rng: Random, percent: int) -> bool:
    return rng.randrange(100) < percent


def vary(rng: Random, scenario: Scenario, *, expiring_credentials: bool) -> Scenario:
    resources = scenario.resources
    if chance(rng, 100 if scenario.name == "aws" else 35):
        resources = _with_random_parent(rng, resources)
    if scenario.export and chance(rng, 35):
        types = {item.type for item in resources.values()}
        resources = resources | {DEPENDENT: rng.choice([r for r in dependents(scenario.export) if r.type not in types])}
    if scenario.overwrites and chance(rng, 50):
        resources = with_order(resources, scenario.overwrites, delete_first=False)
    # The engine deletes dependents first with the stored settings of a provider that it has not configured yet.
    if resources and not expiring_credentials:
        if chance(rng, 25):
            resources = _with_provider_instance(rng, resources)
        if chance(rng, 25):
            name = rng.choice([name for name, item in resources.items() if not item.is_provider])
            is_parent = any(name in dependencies(item) for item in resources.values())
            resources = with_order(resources, name, delete_first=is_parent)
    return replace(scenario, resources=resources)


def with_explicit_orders(rng: Random, scenario: Scenario) -> Scenario:
    """Set `deleteBeforeReplace` on most resources, as programs for the Go bridge must if names are fixed."""
    resources = scenario.resources
    for name, item in scenario.resources.items():
        if not item.is_provider and chance(rng, 40 if provider_of(item.type) == "random" else 75):
            resources = with_order(resources, name, delete_first=True)
    return replace(scenario, resources=resources)


def _with_random_parent(rng: Random, resources: Config) -> Config:
    """Make the name of one object depend on a `random` resource."""
    names = [
        (name, path, choice)
        for name, item in resources.items()
        for path, choice in choices.find(item.attributes, ())
        if isinstance(choice, Name) or path == ("filename",)
    ]
    if not names:
        return resources
    name, path, choice = rng.choice(names)
    suffix = "${suffix.result}"
    dependent = Name(choice.stem + suffix) if isinstance(choice, Name) else Key(*(o + suffix for o in choice.options))
    changed = replace(resources[name], attributes=choices.substitute(resources[name].attributes, path, dependent))
    return {"suffix": _RANDOM_NUMBER} | resources | {name: changed}


def _with_provider_instance(rng: Random, resources: Config) -> Config:
    """Move one resource to a provider instance that is configured from an output."""
    names = [name for name, item in resources.items() if provider_of(item.type) in _HARMLESS_SETTINGS]
    if not names:
        return resources
    name = rng.choice(names)
    provider = provider_of(resources[name].type)
    if resources[name].attributes.get("database") == "${database.name}" and chance(rng, 50):
        added = {"instance": resource(provider, database="${database.name}")}
    else:
        instance = resource(provider, **{_HARMLESS_SETTINGS[provider]: "${setting.result}"})
        added = {"setting": _RANDOM_NUMBER, "instance": instance}
    return added | resources | {name: replace(resources[name], provider="instance")}


def with_order(resources: Config, name: str, *, delete_first: bool) -> Config:
    options = resources[name].pulumi_options | {"deleteBeforeReplace": delete_first}
    return resources | {name: replace(resources[name], pulumi_options=options)}
