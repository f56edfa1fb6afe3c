"""The program and its environment while the generator edits them."""

import json
from collections import Counter
from dataclasses import replace
from random import Random
from typing import Any

from differential import choices
from differential.choices import Path
from differential.scenarios import ELEMENT, Scenario
from differential.sequence import Environment
from harness.config import UNKNOWN_SOURCE, Config, Unknown, dependencies

# For each provider, the setting with the credential that its server receives.
CREDENTIAL_SETTINGS = {"aws": "access_key", "kubernetes": "token", "vault": "token"}
# The path of a choice starts with the name of a resource or with one of these keys.
_ELEMENTS = "list"
_SETTINGS = "providers"


def ancestors(config: Config, name: str) -> set[str]:
    """The resource and everything that Terraform's `-target` selects with it."""
    return {name}.union(*(ancestors(config, parent) for parent in dependencies(config[name])))


class Program:
    def __init__(self, rng: Random, scenario: Scenario) -> None:
        self._scenario = scenario
        self.templates = scenario.resources
        editable: dict[str, Any] = {name: template.attributes for name, template in self.templates.items()}
        editable |= {
            _SETTINGS: scenario.settings,
            _ELEMENTS: scenario.resource_list and scenario.resource_list.elements,
        }
        self.choices = dict(choices.find(editable, ()))
        self.values = {path: choice.initial(rng) for path, choice in self.choices.items()}
        self.removed: set[str] = set()
        self.protected: str | None = None
        self.renames = Counter[str]()
        self.upgrades = 0
        # The last credential is the valid one.
        self._credentials: list[str] = []

    def set_value(self, path: Path, value: Any) -> str:
        change = f"{'.'.join(map(str, path))}: {self.values[path]!r} -> {value!r}"
        self.values[path] = value
        return change

    def renew_credentials(self) -> None:
        self._credentials.append(f"credential{len(self._credentials) + 1}x")

    def leaves(self) -> list[str]:
        referenced = set().union(*map(dependencies, self.templates.values()))
        return [name for name in self.templates if name not in referenced]

    def config(self) -> Config:
        config = {value.source: UNKNOWN_SOURCE for value in self.values.values() if isinstance(value, Unknown)}
        for name, template in self.templates.items():
            if name not in self.removed:
                config[name] = replace(template, attributes=choices.fill(template.attributes, (name,), self.values))
        if resource_list := self._scenario.resource_list:
            for index, element in enumerate(self.values[_ELEMENTS,]):
                attributes = json.loads(json.dumps(resource_list.template.attributes).replace(ELEMENT, element))
                config[f"element{index}"] = replace(resource_list.template, attributes=attributes)
        if name := self.protected or "":
            config[name] = replace(config[name], pulumi_options=config[name].pulumi_options | {"protect": True})
        return {name: replace(item, renames=self.renames[name]) for name, item in config.items()}

    def environment(self) -> Environment:
        settings = choices.fill(self._scenario.settings, (_SETTINGS,), self.values)
        if self._credentials:
            for provider in self._scenario.providers & CREDENTIAL_SETTINGS.keys():
                credentials = {CREDENTIAL_SETTINGS[provider]: self._credentials[-1]}
                secret = {"secret_key": "unchecked"} if provider == "aws" else {}
                settings[provider] = settings.get(provider, {}) | credentials | secret
        return Environment(settings, tuple(self._credentials[:-1]), self.upgrades)
