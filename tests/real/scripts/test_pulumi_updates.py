"""Under Pulumi, an update of a script's object neither undoes a manual change nor forgets a failed attempt."""

import pytest

from scripts import file_package
from scripts.host import Instance

pytestmark = pytest.mark.parametrize("host", ["pulumi"], indirect=True)

ACCOUNT = """
const password = z.string().meta({ "x-sensitive": true, "x-unreadable": true });
const Props = z.object({ team: z.string(), name: z.string(), role: z.string(), login: z.object({ password }) });
const file = (props) => `${props.team}-${props.name}`;

export default resource(Props).methods({
  create({ props }) {
    save(file(props), props);
    return { id: "account" };
  },
  read({ props }) {
    return exists(file(props)) ? { props: { ...props, role: load(file(props)).role } } : { exists: false };
  },
  update({ props }) {
    save(file(props), props);
    if (props.login.password === "rejected") throw new Error("The server stopped responding.");
  },
  delete: ({ props }) => remove(file(props)),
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


def test_revert_restores_a_nested_secret(deployed):
    assert not deployed.apply(account("rejected")).ok
    assert file_package.load(deployed, "red-alice")["login"] == {"password": "rejected"}

    deployed.apply(account()).check()

    assert file_package.load(deployed, "red-alice")["login"] == {"password": "first"}
    assert deployed.plan(account()).check().planned == {}


def test_update_stops_before_undoing_drift(deployed):
    file_package.save(deployed, "red-alice", {"role": "admin"})

    assert "outside Pulumi, in `role`" in deployed.apply(account("second")).diagnostics
    assert file_package.load(deployed, "red-alice") == {"role": "admin"}

    deployed.apply(account("second", role="admin")).check()


def test_object_that_moved_with_its_parent_can_be_renamed(deployed):
    server = deployed.workspace.directory / "server"
    (server / "red-alice").rename(server / "blue-alice")

    assert deployed.apply(account(team="blue", name="bob")).check().applied == {"main": "update"}
