"""Migrates awkward values and names, runs the generated code, and compares the results with the input.

MIGRATE_SEEDS selects other inputs, for example `MIGRATE_SEEDS="$(seq 2 20)"`.
"""

import json
import os
import re
from itertools import pairwise
from random import Random

import pytest

from migrate import awkward
from migrate.tools import CLEAN_PLAN, CLEAN_PREVIEW, EVERYTHING, has_secret, reveal

pytestmark = pytest.mark.parametrize("seed", [int(seed) for seed in os.environ.get("MIGRATE_SEEDS", "1").split()])

# The file and the comment marker of each language.
PROGRAMS = {"yaml": ("Main.yaml", "#"), "python": ("__main__.py", "#"), "typescript": ("index.ts", "//")}

MODULE = """
variable "label" {}
resource "random_pet" "class" {
  prefix = var.label
}
output "id" {
  value = random_pet.class.id
}
"""


class Estate:
    """A configuration that reads every awkward value from a JSON variable file, so that no value needs escaping.

    Each `random_pet` has a unique prefix, which identifies it under any name.
    """

    def __init__(self, seed, omitted=()):
        """`omitted` lists the keys and secrets to leave out."""
        random = Random(seed)
        # A variable that starts with a line break would be frozen and encrypted.
        self.texts = [text.lstrip("\n") for text in awkward.strings(random, 24, "text")]
        # These surround a secret, which makes their lines secret wherever they occur.
        self.wrappers = awkward.strings(random, 4, "wrapper")
        secrets = awkward.strings(random, 6, "hidden-")
        keys = [key for key in (*awkward.KEYS, *awkward.strings(random, 8, "key")) if key not in omitted]
        secret_keys = [*awkward.SECRET_KEYS, *awkward.strings(random, 4, "hidden-key")]
        numbers = awkward.numbers(random, 8)
        entries = {key: random.choice(self.texts) for key in keys}
        # No command line can contain NUL, so Terraform cannot address such an instance.
        instances = ["blue", "", "007", "a::b", *(key.replace("\0", "") for key in awkward.strings(random, 6))]
        self.instances = {key: f"instance{index}" for index, key in enumerate(instances)}
        self.modules = sorted({"pulumi", "my-name", "gr\xf6\xdfe", *random.sample(awkward.NAMES, 2)})
        # A reference cannot have a backslash in a key, so that entry would be frozen and encrypted.
        self.keys = [key for key in keys if "\\" not in key]
        self.plain = {
            "strings": {"text": self.texts[0], "texts": self.texts},
            "fragments": {"texts": list(awkward.FRAGMENTS)},
            "lookalikes": {"texts": list(awkward.LOOKALIKES), "anything": list(awkward.LOOKALIKES)},
            "maps": {"labels": entries, "anything": [{key: [",", ["a", "b"]]} for key in keys]},
            "numbers": {"double": 0.1, "exact": numbers[-1], "whole": -(2**53), "anything": [*numbers, True, False]},
        }
        self.secret = {
            "secret_map": {"labels": {key: random.choice(secrets) for key in secret_keys}},
            "secret_list": {"texts": secrets},
            "secret_object": {"anything": {"hiddenNumbers": [-7.625e-12, 3.125e40], "hidden_digits": "4321.50"}},
            "secret_scalars": {"exact": 2.5e-9, "whole": 987654321, "flag": True},
        }
        lookalikes = [text for text in awkward.SECRET_LOOKALIKES if text not in omitted]
        for index, text in enumerate([*lookalikes, *secrets]):
            self.secret[f"secret_{index}"] = {"secret": text}

    def write(self, tools):
        variables = {"plain": self.plain, "secret": self.secret, "instances": self.instances}
        variables |= {"texts": self.texts, "wrappers": self.wrappers, "instance_keys": list(self.instances)}
        resources = {
            name: {attribute: f"${{var.{group}.{name}.{attribute}}}" for attribute in attributes}
            for group in ("plain", "secret")
            for name, attributes in variables[group].items()
        }
        pets = {name: {"prefix": f"name{index}"} for index, name in enumerate(awkward.NAMES)}
        ids = {pet["prefix"]: f"${{random_pet.{name}.id}}" for name, pet in pets.items()}
        pets["source"] = {"prefix": "source"}
        pets["site"] = {"for_each": "${var.instances}", "prefix": "${each.value}"}
        for index, label in enumerate(self.instances.values()):
            ids[label] = f"${{random_pet.site[var.instance_keys[{index}]].id}}"
        modules = {name: {"source": "./pet", "label": f"module{index}"} for index, name in enumerate(self.modules)}
        ids |= {module["label"]: f"${{module.{name}.id}}" for name, module in modules.items()}

        def templates(variable, reference):
            parts = [f"${{var.{variable}[{index}]}}" for index in range(len(variables[variable]))]
            return surround(parts, f"${{{reference}}}")

        resources |= {
            "ids": {"labels": ids},
            "entries": {"texts": [f"${{{EVERYTHING}.maps.labels[{hcl_string(key)}]}}" for key in self.keys]},
            "templates": {"texts": templates("texts", "random_pet.source.id")},
            "dollar": {"text": '${"$"}${random_pet.source.id}${"$"}'},
            "secret_templates": {"texts": templates("wrappers", "random_password.password.result")},
        }
        passwords = {"password": {"length": 24}}
        configuration = {
            "variable": {name: {"sensitive": name == "secret"} for name in variables},
            "resource": {EVERYTHING: resources, "random_pet": pets, "random_password": passwords},
            "module": modules,
        }
        tools.write("tf/main.tf.json", json.dumps(configuration))
        tools.write("tf/terraform.tfvars.json", json.dumps(variables))
        tools.write("tf/pet/main.tf", MODULE)
        tools.commit(".", "tf")

    def assert_matches(self, resources, secrets=True):
        """Compares the input with `resources`, a list of Terraform types, names and attributes."""
        ids = {values["prefix"]: values["id"] for kind, _, values in resources if kind == "random_pet"}
        assert len(ids) == len(awkward.NAMES) + len(self.instances) + len(self.modules) + 1
        source = ids.pop("source")
        (password,) = (values["result"] for kind, _, values in resources if kind == "random_password")

        expected = self.plain | {
            "ids": {"labels": ids},
            "entries": {"texts": [self.plain["maps"]["labels"][key] for key in self.keys]},
            "templates": {"texts": surround(self.texts, source)},
            "dollar": {"text": f"${source}$"},
        }
        if secrets:
            expected |= self.secret | {"secret_templates": {"texts": surround(self.wrappers, password)}}
        actual = {name: values for kind, name, values in resources if kind == EVERYTHING}
        for name, attributes in expected.items():
            for attribute, value in attributes.items():
                assert canonical(actual[name].get(attribute)) == canonical(value), f"{name}.{attribute}"


def hcl_string(text):
    return '"' + "".join(f"\\U{ord(character):08x}" for character in text) + '"'


def surround(texts, middle):
    return [before + middle + after for before, after in pairwise(texts)]


def canonical(value):
    """JSON lines in which 1 equals 1.0, but not `true`."""
    return json.dumps(json.loads(json.dumps(value), parse_int=float), sort_keys=True, indent=0).splitlines()


@pytest.fixture
def tools(tools_for):
    return tools_for("random_pet", EVERYTHING)


@pytest.mark.slow
@pytest.mark.parametrize("language", PROGRAMS)
@pytest.mark.warns(r"above 2\^53")
def test_program_evaluates_to_the_input(tools, language, seed):
    # Pulumi's Node.js runtime drops this key when it serializes an object.
    estate = Estate(seed, omitted=["__proto__"] if language == "typescript" else [])
    estate.write(tools)
    tools.create("tf")
    assert CLEAN_PREVIEW in tools.migrate("to-pulumi", "tf", "pu", "--write", "--language", language)
    migrated = tools.stack("pu")

    # The new pets have new IDs, which only references can follow.
    assert "deprecated" not in tools.recreate("pu").diagnostics.lower()
    stack = tools.stack("pu")
    assert stack.keys() == migrated.keys()
    estate.assert_matches(
        [(terraform_type(resource), name, reveal(resource.get("outputs"))) for name, resource in stack.items()]
    )
    for name, attributes in estate.secret.items():
        assert [key for key in attributes if not has_secret(stack[name]["inputs"][key])] == [], name
    assert [name for name in ("strings", "templates", "ids") if has_secret(stack[name]["inputs"])] == []
    assert tools.leaks(["hidden-"], "pu") == []
    if language == "python":
        assert (tools.root / "pu/venv/pyvenv.cfg").exists()

    file, comment = PROGRAMS[language]
    lines = {line.strip() for line in tools.read(f"pu/{file}").split("\n")}
    assert {f"{comment} module.{name}" for name in estate.modules} <= lines


def terraform_type(resource):
    return f"{resource['type'].partition(':')[0]}_{resource['type'].rpartition(':')[2].lower()}"


@pytest.mark.slow
@pytest.mark.warns("code has their current values", "secrets will be written to the Terraform state")
def test_hcl_evaluates_to_the_input(tools, seed):
    # A plain string that equals this secret may become a variable.
    estate = Estate(seed, omitted=["null"])
    estate.write(tools)
    tools.create("tf")
    tools.migrate("to-pulumi", "tf", "pu", "--write", "--no-verify")
    assert CLEAN_PLAN in tools.migrate("to-terraform", "pu", "out", "--write")
    assert tools.leaks(["hidden-"], "out") == []

    def resources(values):
        return [(item["type"], item["name"], item["values"]) for item in values["root_module"]["resources"]]

    estate.assert_matches(resources(json.loads(tools.terraform("out", "show", "-json"))["values"]))

    # The migration does not save the values of secret variables, so this plan only evaluates the other arguments.
    variables = re.findall(r'^variable "(.+)"', tools.read("out/migrated.tf"), re.MULTILINE)
    tools.write("out/terraform.tfvars.json", json.dumps(dict.fromkeys(variables)))
    targets = [f"-target={EVERYTHING}.{name}" for name in ("ids", "entries", "templates", "dollar", *estate.plain)]
    tools.terraform("out", "plan", "-out=plan", "-target=random_password.password", *targets)
    planned = json.loads(tools.terraform("out", "show", "-json", "plan"))["planned_values"]
    estate.assert_matches(resources(planned), secrets=False)
