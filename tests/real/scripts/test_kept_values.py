"""A run that succeeds has lost no value and no object."""

import pytest

from scripts.file_package import install, load, printed
from scripts.host import Instance
from scripts.pulumi_host import PulumiHost

pytestmark = pytest.mark.slow_variants("opentofu")

USER = """\
const Props = z.object({ name: z.string(), writeOnly: z.object({ password: z.string() }) });

export default resource(Props).options({ OPTION }).methods({
  create: ({ props }) => (save("user", props), { id: "user" }),
  update: ({ props }) => save("user", { ...load("user"), ...props }),
  delete: () => remove("user"),
});
"""


def user(name, password):
    return {"user": Instance("User", {"name": name, "password": password, "writeOnlyPropsVersion": 1})}


@pytest.mark.warns("Missing option")
@pytest.mark.slow_variants("opentofu", "pulumi")
def test_update_needs_omit_unchanged(host):
    install(host, {"user": USER.replace("OPTION", "")})
    host.apply(user("a", "first")).check()

    outcome = host.apply(user("b", "generated"))
    assert not outcome.ok
    assert "Nothing was updated" in printed(outcome)
    host.destroy().check()

    install(host, {"user": USER.replace("OPTION", "omitUnchanged: true")}, version="1.1.0")
    host.apply(user("a", "first")).check()
    host.apply(user("b", "generated")).check()
    assert load(host, "user") == {"name": "b", "writeOnly": {"password": "first"}}


# The server adds a suffix to the name, and no read shows an object whose create has failed.
TOKEN = """\
const name = z.string().meta({ "x-sensitive": true });

export default resource(z.object({ name, isHidden: z.boolean() }), z.object({ name })).methods({
  async create({ props, reportId }) {
    const id = props.isHidden ? crypto.randomUUID() : "shown";
    save(id, {});
    await reportId(id);

    if (props.isHidden) throw new Error("The token is not listed");
    return { state: { name: `${props.name}-canary` } };
  },
  read: ({ props, state }) => props.isHidden ? { exists: false } : { state },
  update: ({ state }) => ({ state }),
  delete({ id, props, state }) {
    if (props.isHidden || state.name.endsWith("-canary")) remove(id);
  },
});
"""


@pytest.mark.warns("is tainted", "An output differs from its prop", "The unfinished object was not found")
@pytest.mark.slow_variants("opentofu", "terraform")
def test_destroy_reaches_renamed_and_unseen_objects(host):
    install(host, {"token": TOKEN})
    server = host.workspace.directory / "server"
    program = {name: Instance("Token", {"name": name, "isHidden": name == "hidden"}) for name in ("shown", "hidden")}

    host.apply({"shown": program["shown"]}).check()
    for _ in range(2):
        assert not host.apply(program, refresh=True).ok
        assert len(list(server.iterdir())) == 2

    if isinstance(host, PulumiHost):
        assert "canary" not in host.pulumi.export()

    host.destroy().check()
    assert list(server.iterdir()) == []
