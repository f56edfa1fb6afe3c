"""A team upgrades in the middle of its work, with the workspaces, caches and stacks that a release has left."""

import json
import re
import shutil

import pytest
from sandbox import ORDER, RELEASES
from scenarios import LAUNCHER_DIR
from stack_keys import use_key_service

PROVIDER = """\
  main:
    type: pulumi:providers:infra
    properties: { root: data, permissions: { allow: [read, write] } }
"""


def releases_with(scenario):
    """Selects the releases that have a scenario. All but the last two are slow."""
    names = [name for name in ORDER if (RELEASES / name / f"{scenario}.tar.gz").exists()]
    variants = [pytest.param(name, marks=[] if name in ORDER[-2:] else [pytest.mark.slow]) for name in names]

    return pytest.mark.parametrize("box", variants, indirect=True)


def use_plugin_cache(box):
    (box.root / "plugin-cache").mkdir()
    box.env["TF_PLUGIN_CACHE_DIR"] = str(box.root / "plugin-cache")


def upgrade_and_plan(box, tool):
    assert "warning" not in box.run("denobridge dev ./site --only terraform")

    box.run(f"{tool} init")
    box.run(f"{tool} plan -detailed-exitcode")


def test_order_lists_every_release():
    assert sorted(ORDER) == sorted(path.name for path in RELEASES.iterdir())


@releases_with("launcher")
@pytest.mark.parametrize("tool", ["terraform", pytest.param("tofu", marks=pytest.mark.slow)])
def test_launcher_with_a_plugin_cache(box, tool):
    box.restore("launcher")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    use_plugin_cache(box)
    box.run(f"{tool} init")

    upgrade_and_plan(box, tool)

    # A new root module has no lock file, so it installs into the cache again.
    (box.work / "staging").mkdir()
    shutil.copy(box.work / "main.tf", box.work / "staging")
    box.run(f"{tool} -chdir=staging init")

    # A new runner restores the checkout and the cache, but not the launcher.
    shutil.rmtree(box.home / ".terraform.d")
    upgrade_and_plan(box, tool)


@releases_with("dev")
def test_own_mirror_with_a_plugin_cache(box):
    box.restore("dev")
    box.use_only_mirror(box.work / "terraform.d/plugins")
    use_plugin_cache(box)

    # The lock file has the checksum of the released executable, for which a placeholder stands in.
    (box.work / ".terraform.lock.hcl").unlink()
    (executable,) = box.work.glob("terraform.d/plugins/denobridge.invalid/**/terraform-provider-site_*")
    executable.unlink()
    executable.touch(0o755)
    box.run("terraform init")

    upgrade_and_plan(box, "terraform")


def make_provider_explicit(box):
    """Edits the program and its stored stack, as if the release had deployed them with an explicit provider."""
    stack = json.loads(re.sub(r"(pulumi:providers:infra)::default[^:\"]*", r"\1::main", box.read("stack.json")))

    resources = {resource["type"]: resource for resource in stack["deployment"]["resources"]}
    provider = resources["pulumi:providers:infra"]
    provider["parent"] = resources["pulumi:pulumi:Stack"]["urn"]

    # The YAML host gives an explicit provider the plugin's version instead of the package's.
    for properties in (provider["inputs"], provider["outputs"]):
        properties["version"] = provider["inputs"]["__internal"]["version"]
    (box.work / "stack.json").write_text(json.dumps(stack))

    for resource_type in ("infra:Bucket", "infra:Database"):
        box.edit("Pulumi.yaml", f"{resource_type}\n", f'{resource_type}\n    options: {{ provider: "${{main}}" }}\n')
    box.append("Pulumi.yaml", PROVIDER)


@releases_with("scripts")
def test_explicit_provider_stays_unchanged(box):
    box.restore("scripts")
    make_provider_explicit(box)
    use_key_service(box)
    box.run("pulumi stack init dev")
    box.run("pulumi stack import --file stack.json")

    box.run("pulumi up --yes --expect-no-changes")

    preview = box.run("pulumi preview --expect-no-changes")
    if ORDER.index(box.release.name) < ORDER.index("feb2e41"):
        # These packages predate edition 3, whose rules change the types of their SDKs.
        command = re.search(r"hint: regenerate the SDK: `(.*)`", preview)
        assert command, preview
        box.run("denobridge install pulumi")
        box.run(command[1])

        # The new SDK only gives the provider its new version.
        preview = box.run("pulumi preview")
        assert "pulumi:providers:infra main update [diff: ~version]" in preview
        assert re.search(r"Resources:\s+~ 1 to update\s+4 unchanged", preview)
    assert "since its SDK was generated" not in preview

    # A colleague's earlier release compares these.
    resources = box.json("pulumi stack export")["deployment"]["resources"]
    (provider,) = [resource for resource in resources if resource["urn"].endswith("::main")]
    assert provider["inputs"].keys() - {"__internal"} == provider["outputs"].keys()
