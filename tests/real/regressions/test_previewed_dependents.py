"""An update replaces the dependents that its preview replaced, and `protect` stops it before any deletion."""

import re
from dataclasses import replace

import pytest

from differential.chains import SERVERS, Chain, configure
from harness.config import NO_FLAGS, Flags, Resource, resource
from harness.pulumi import GoBridge
from harness.sandbox import denobridge_binary, tool
from harness.workspace import Workspace
from regressions.test_lifecycle_options import add_package

pytestmark = pytest.mark.warns("may be lost")

BY_ID = Chain(0, "database", child_uses_id=True, grandchild_uses_id=True, protected=None, preview=True)
BY_NAME = replace(BY_ID, child_uses_id=False, grandchild_uses_id=False)
DELETIONS = ["grandchild", "child", "parent"]
DATABASE = SERVERS["database"]


@pytest.fixture
def deploy(project):
    """Deploys a chain with unmanaged data. Returns the project, and the resources that replace the parent."""

    def deploy(chain):
        config = configure(chain, is_changed=False)
        pulumi = project(*(item.type for item in config.values()))
        if chain.server == "database":
            pulumi.workspace.sql('create role "@-reader"')

        pulumi.up(config, preview=False).check()
        SERVERS[chain.server].add_data(pulumi.workspace)
        return pulumi, configure(chain, is_changed=True)

    return deploy


@pytest.mark.guard
@pytest.mark.parametrize("variant", ["alias", "strict", "plan", "previewed plan"])
def test_previewed_chain_is_replaced(deploy, variant):
    pulumi, changed = deploy(BY_ID)
    pulumi.workspace.env["PULUMI_EXPERIMENTAL"] = "1"

    if variant == "alias":
        changed["child"] = replace(changed["child"], renames=1)
    if variant == "strict":
        pulumi.workspace.env["PULUMI_OPTION_STRICT"] = "true"
    if variant == "previewed plan":
        pulumi.write_resources(changed)
        pulumi.preview("--save-plan=plan.json").check()
        outcome = pulumi.deploy(None, "--plan=plan.json").check()
    else:
        outcome = pulumi.up(changed, flags=Flags(saved_plan=variant == "plan")).check()

    assert outcome.deleted == DELETIONS
    assert outcome.planned == outcome.applied
    assert DATABASE.read(pulumi.workspace) == ("t", "LATIN1")


@pytest.mark.guard
@pytest.mark.warns("differs from its state")
def test_dependent_that_the_preview_kept_is_kept(deploy):
    pulumi, changed = deploy(replace(BY_ID, grandchild_uses_id=False))

    outcome = pulumi.up(changed).check()

    assert outcome.planned == {"parent": "replace", "child": "replace"}
    assert outcome.deleted[:2] == ["child", "parent"]


@pytest.mark.guard
@pytest.mark.warns("differs from its state", "a preview might replace it")
@pytest.mark.parametrize(("flags", "preview"), [(NO_FLAGS, False), (Flags(exclude=("child",)), True)])
def test_dependent_without_a_previewed_replacement_is_kept(deploy, flags, preview):
    pulumi, changed = deploy(BY_ID)

    assert pulumi.up(changed, flags=flags, preview=preview).check().deleted[0] == "parent"


@pytest.mark.guard
@pytest.mark.warns("differs from its state", "a preview might replace it")
def test_update_without_a_preview_names_kept_dependents(project):
    pulumi = project("postgresql_database", "random_pet")

    def config(is_changed):
        return {
            "parent": configure(BY_ID, is_changed=is_changed)["parent"],
            "trigger": resource("random_pet", keepers={"database": "${parent.id}"}),
            "indirect": resource("random_pet", keepers={"trigger": "${trigger.id}"}),
            "unrelated": resource("random_pet"),
        }

    pulumi.up(config(False), preview=False).check()
    diagnostics = pulumi.up(config(True), preview=False).check().diagnostics

    assert set(re.findall(r'"(\w+)" depends on a replaced resource', diagnostics)) == {"trigger", "indirect"}
    assert "`--plan`" in diagnostics
    assert "--replace" in diagnostics


@pytest.mark.guard
def test_replace_on_changes_counts_as_a_previewed_replacement(project):
    pulumi = project("vault_mount", "vault_policy")
    policy = Resource("vault_policy", {"name": "@", "policy": "# ${mount.id}"}, {"replaceOnChanges": ["policy"]})
    note = resource("vault_policy", name="@-note", policy="# ${mount.id}")

    for local in (False, True):
        mount = resource("vault_mount", path="@", type="kv", local=local)
        outcome = pulumi.up({"mount": mount, "policy": policy, "note": note}, preview=local).check()

    assert outcome.deleted == ["policy", "mount"]


def test_missing_dependent_does_not_block_its_replacement(deploy):
    pulumi, changed = deploy(BY_ID)
    pulumi.workspace.sql("drop schema sales cascade", "@")

    pulumi.up(changed).check()

    assert DATABASE.read(pulumi.workspace) == ("t", "LATIN1")


@pytest.mark.guard
@pytest.mark.parametrize("plugin", ["order", pytest.param("bridge", marks=pytest.mark.slow)])
def test_third_level_in_another_plugin_follows_the_preview(project, session, plugin):
    types = ("postgresql_database", "postgresql_schema", "random_pet")

    with Workspace(session, types) as workspace:
        pulumi = GoBridge(workspace) if plugin == "bridge" else project(*types)
        add_package(pulumi, "postgresql", plugin="denobridge")
        if plugin == "order":
            pulumi.workspace.env["DENOBRIDGE_REPLACEMENT_ORDER"] = "go-bridge"

        def config(is_changed):
            pet = resource("random_pet", keepers={"schema": "${child.name}"})
            return configure(BY_ID, is_changed=is_changed) | {"grandchild": pet}

        pulumi.up(config(False), preview=False).check()
        pulumi.workspace.env |= {"PULUMI_EXPERIMENTAL": "1", "PULUMI_OPTION_STRICT": "true"}

        assert pulumi.up(config(True)).check().deleted == DELETIONS


@pytest.mark.guard
def test_previewed_update_of_a_lost_dependents_user_is_applied(project):
    pulumi = project("vault_auth_backend", "vault_approle_auth_backend_role", "vault_policy")

    def config(local):
        return {
            "auth": resource("vault_auth_backend", path="@", type="approle", local=local),
            # The preview only updates this role, which the server removes.
            "role": resource(
                "vault_approle_auth_backend_role",
                backend="${auth.path}",
                role_name="web",
                token_policies=["${auth.id}"],
            ),
            "policy": resource("vault_policy", name="@", policy="# ${role.role_id} ${auth.id}"),
        }

    pulumi.up(config(False), preview=False).check()
    outcome = pulumi.up(config(True)).check()

    assert outcome.planned["policy"] == outcome.applied["policy"] == "update"


@pytest.mark.guard
@pytest.mark.parametrize(
    "chain",
    [
        replace(BY_ID, protected="child", preview=False),
        replace(BY_NAME, protected="child"),
        replace(BY_ID, protected="grandchild"),
        replace(BY_NAME, protected="grandchild"),
        replace(BY_ID, protected="grandchild", preview=False),
    ],
    ids=["id", "name", "indirect", "indirect name", "indirect without a preview"],
)
def test_protect_stops_before_any_deletion(deploy, chain):
    pulumi, changed = deploy(chain)

    outcome = pulumi.up(changed, preview=chain.preview)

    assert not outcome.ok
    assert re.search(f'{chain.protected}".*protect', outcome.diagnostics)
    assert ("`--plan`" in outcome.diagnostics) == (chain.protected == "grandchild" and not chain.preview)
    assert outcome.deleted == []
    assert DATABASE.has_data(pulumi.workspace)


@pytest.mark.guard
@pytest.mark.parametrize("options", [{}, {"protect": True}], ids=["plain", "protected"])
def test_protect_holds_across_packages(project, options):
    pulumi = project("postgresql_database", "postgresql_schema", "random_pet")

    def config(is_changed):
        attributes = {"name": "last", "database": "${grandchild.prefix}"}
        return configure(BY_NAME, is_changed=is_changed) | {
            "grandchild": Resource("random_pet", {"prefix": "${child.database}"}, options),
            "last": Resource("postgresql_schema", attributes, {"protect": True}),
        }

    pulumi.up(config(False), preview=False).check()
    outcome = pulumi.up(config(True))

    assert '"last" has `protect`' in outcome.diagnostics
    assert outcome.deleted == []


@pytest.mark.guard
@pytest.mark.warns("exists only in the state")
def test_protect_only_warns_beyond_a_state_only_resource(project):
    pulumi = project("postgresql_database", "random_pet", "local_file")
    protect = {"protect": True}

    def config(is_changed):
        return {
            "parent": configure(BY_NAME, is_changed=is_changed)["parent"],
            "suffix": Resource("random_pet", {"keepers": {"database": "${parent.name}"}}, protect),
            "label": Resource("random_pet", {"prefix": "${suffix.keepers.database}"}, protect),
            "archive": Resource("local_file", {"filename": "archive-${suffix.id}", "content": "kept"}, protect),
            "index": resource("local_file", filename="index-${suffix.id}", content="kept"),
            "copy": Resource("local_file", {"filename": "${index.filename}.copy", "content": "kept"}, protect),
        }

    pulumi.up(config(False), preview=False).check()
    outcome = pulumi.up(config(True)).check()

    assert outcome.applied == {"parent": "replace"}
    assert set(re.findall(r'"(\w+)" has `protect`', outcome.diagnostics)) == {"archive", "copy"}


@pytest.mark.guard
def test_protected_dependent_with_an_updatable_property_is_kept(project):
    pulumi = project("vault_mount", "vault_policy")
    policy = Resource("vault_policy", {"name": "@", "policy": "# ${mount.id}"}, {"protect": True})

    for local in (False, True):
        mount = resource("vault_mount", path="@", type="kv", local=local)
        outcome = pulumi.up({"mount": mount, "policy": policy}, preview=False).check()

    assert outcome.deleted == ["mount"]


def test_ignore_protect_allows_the_replacement(deploy):
    pulumi, changed = deploy(replace(BY_ID, protected="child"))
    pulumi.write_resources(changed)

    assert pulumi.deploy(None, "--ignore-protect").check().deleted == DELETIONS


@pytest.mark.parametrize("chain", [BY_ID, BY_NAME], ids=["id", "name"])
def test_protected_resource_with_an_updatable_property_allows_the_replacement(deploy, chain):
    pulumi, changed = deploy(replace(chain, server="login", protected="grandchild"))

    assert sorted(pulumi.up(changed).check().deleted) == ["child", "parent"]


@pytest.mark.guard
@pytest.mark.parametrize("protected", [None, "child"])
def test_renamed_engine_checks_protection(deploy, session, protected):
    pulumi, changed = deploy(replace(BY_NAME, protected=protected))

    renamed = session.mkdir("renamed") / "pulumi-3"
    renamed.symlink_to(tool("bin/pulumi"))
    pulumi.write_resources(changed)
    ok, events, stderr = pulumi.workspace.run([renamed, "preview", "--json", "--stack=dev"])

    assert ok == (protected is None), stderr
    assert ("has `protect`" in repr(events)) == (protected is not None)


@pytest.mark.guard
@pytest.mark.warns("continuing without checking `protect`", "through another plugin")
def test_unreadable_state_warns_further_along_the_chain(project, session):
    pulumi = project("postgresql_database", "postgresql_schema", "local_file")
    add_package(pulumi, "postgresql", plugin="denobridge")
    file = Resource("local_file", {"filename": "${child.name}", "content": "kept"}, {"protect": True})
    pulumi.up(configure(BY_NAME, is_changed=False) | {"grandchild": file}, preview=False).check()

    # Only the plugin of the file fails to export the stack.
    wrapper = session.mkdir("wrapper") / "pulumi-resource-terraform-provider"
    wrapper.write_text(f'#!/bin/bash\nPULUMI_BACKEND_URL=file://missing exec -a "$0" {denobridge_binary()} "$@"\n')
    wrapper.chmod(0o755)
    pulumi.workspace.env["PATH"] = f"{wrapper.parent}:{pulumi.workspace.env['PATH']}"

    pulumi.write_resources(configure(BY_NAME, is_changed=True) | {"grandchild": file})
    assert "without checking `protect`" in pulumi.preview().check().diagnostics


@pytest.mark.guard
@pytest.mark.warns('the ID of "role" has changed')
def test_failed_deletion_after_a_new_id_warns_of_a_refresh(project):
    pulumi = project("postgresql_role", "postgresql_grant")
    grant = resource(
        "postgresql_grant", database="postgres", role="${role.id}", object_type="database", privileges=["CREATE"]
    )
    pulumi.up({"role": resource("postgresql_role", name="@-old"), "grant": grant}, preview=False).check()

    # The second update has no step for the role.
    for _ in range(2):
        outcome = pulumi.up({"role": resource("postgresql_role", name="@-new")}, preview=False)

        assert not outcome.ok
        assert "a refresh can remove it from the state and leave its object on the server" in outcome.diagnostics
