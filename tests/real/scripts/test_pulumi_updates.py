"""Under Pulumi, an update of a script's object neither undoes a manual change nor forgets a failed attempt."""

import pytest

from scripts import file_package
from scripts.host import Instance

pytestmark = pytest.mark.parametrize("host", ["pulumi"], indirect=True)

ACCOUNT = """
const password = z.string().meta({ "x-sensitive": true, "x-unreadable": true });
const Props = z.object({ team: z.string(), name: z.string(), role: z.string(), login: z.object({ password }) })
  .extend({ labels: z.record(z.string(), z.string()).optional(), groups: z.array(z.string()).optional() });
const file = (props) => `${props.team}-${props.name}`;

export default resource(Props).methods({
  create({ props }) {
    save(file(props), props);
    return { id: "account" };
  },
  read({ props }) {
    if (!exists(file(props))) return { exists: false };

    const { role, labels, groups } = load(file(props));
    return { props: { ...props, role, labels, groups } };
  },
  update({ props }) {
    save(file(props), props);
    if (props.login.password === "rejected") throw new Error("The server stopped responding.");
  },
  delete: ({ props }) => remove(file(props)),
});
"""

VOLUME = """
const labels = z.record(z.string(), z.string());
const Props = z.object({ zone: z.string().meta({ "x-replaces": true }), size: z.number(), labels });
const write = ({ props }) => (save("volume", props), { id: "volume", state: { allLabels: props.labels } });

export default resource(Props, z.object({ allLabels: labels })).methods({
  create: write,
  read: () => ({ props: load("volume"), state: { allLabels: load("volume").labels } }),
  update: write,
  delete: () => remove("volume"),
});
"""


def account(password="first", **props):
    defaults = {"team": "red", "name": "alice", "role": "reader", "login": {"password": password}}
    return {"main": Instance("Account", defaults | props)}


@pytest.fixture
def deployed(host):
    file_package.install(host, {"account": ACCOUNT})
    host.apply(account()).check()
    return host


@pytest.mark.guard
def test_revert_restores_a_nested_secret(deployed):
    assert not deployed.apply(account("rejected")).ok
    assert file_package.load(deployed, "red-alice")["login"] == {"password": "rejected"}

    deployed.apply(account()).check()

    assert file_package.load(deployed, "red-alice")["login"] == {"password": "first"}
    assert deployed.plan(account()).check().planned == {}


@pytest.mark.guard
@pytest.mark.warns("differs from the program")
def test_update_keeps_drift(deployed):
    stored = file_package.load(deployed, "red-alice")
    file_package.save(deployed, "red-alice", stored | {"role": "admin", "labels": {"seen": "1"}})

    warning = deployed.apply(account("second")).check().diagnostics
    assert "in `labels.seen`, `role`." in warning
    assert "resets `role`." in warning
    assert "`x-computed` or `x-equality`" in warning
    assert drifting_props(deployed) == ["admin", {"seen": "1"}]

    # Only the configured value is repaired.
    assert deployed.apply(account("second")).check().applied == {"main": "update"}
    assert drifting_props(deployed) == ["reader", {"seen": "1"}]
    assert deployed.apply(account("second")).check().applied == {}

    assert not deployed.apply(account("rejected", labels={"own": "1"})).ok
    deployed.apply(account("third", labels={"own": "1"})).check()
    assert drifting_props(deployed) == ["reader", {"own": "1", "seen": "1"}]

    deployed.apply(account("third")).check()
    assert drifting_props(deployed) == ["reader", {"seen": "1"}]
    assert deployed.apply(account("third")).check().applied == {}


@pytest.mark.guard
@pytest.mark.warns("differs from the program")
def test_kept_drift_leads_to_no_replacement_or_removal(host):
    file_package.install(host, {"volume": VOLUME})

    def apply(size):
        return host.apply({"main": Instance("Volume", {"zone": "a", "size": size, "labels": {"own": "1"}})}).check()

    apply(1)
    changed = {"zone": "b", "labels": {"own": "1", "seen": "1"}}
    file_package.save(host, "volume", changed | {"size": 1})

    for size in (2, 3):
        assert "Undoing the change replaces the object" in apply(size).diagnostics
        assert apply(size).applied == {}
        assert file_package.load(host, "volume") == changed | {"size": size}


def drifting_props(host):
    stored = file_package.load(host, "red-alice")
    return [stored["role"], stored["labels"]]


@pytest.mark.guard
def test_update_stops_before_overwriting_a_list(deployed):
    stored = file_package.load(deployed, "red-alice")
    file_package.save(deployed, "red-alice", stored | {"groups": ["theirs"]})

    assert "outside Pulumi, in `groups`" in deployed.apply(account(groups=["ours"])).diagnostics
    assert file_package.load(deployed, "red-alice")["groups"] == ["theirs"]

    deployed.apply(account(groups=["theirs", "ours"])).check()


def test_object_that_moved_with_its_parent_can_be_renamed(deployed):
    server = deployed.workspace.directory / "server"
    (server / "red-alice").rename(server / "blue-alice")

    assert deployed.apply(account(team="blue", name="bob")).check().applied == {"main": "update"}
