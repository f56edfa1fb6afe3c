"""An import stores the ID that `read` returns only if a second `read` confirms it."""

import pytest

from scripts.file_package import install, load, printed, save
from scripts.host import Instance

pytestmark = pytest.mark.slow_variants("opentofu")

TEAM = """\
export default resource(z.object({ name: z.string() })).methods({
  create({ props }) {
    save(props.name, { name: props.name, members: [] });
    return { id: props.name };
  },
  read({ id, props }) {
    if (!exists(id)) return { exists: false };

    const team = load(id);
    if (team.error) throw new Error(team.error);
    if (team.needsProps && props?.name !== team.name) return { exists: false };

    return { id: team.id, props: { name: team.name } };
  },
  delete: ({ id }) => save("deleted", [...load("deleted"), id]),
});
"""


@pytest.mark.guard
@pytest.mark.warns('returned the ID "(7|second)" from "read"')
def test_stores_only_a_confirmed_id(host):
    install(host, {"team": TEAM})
    save(host, "deleted", [])

    save(host, "numbered", {"id": 7, "name": "numbered", "members": ["ada"]})
    save(host, "alias", {"id": "real", "name": "aliased"})
    save(host, "real", {"id": "real", "name": "aliased", "needsProps": True})
    save(host, "first", {"id": "second", "name": "chained"})
    save(host, "second", {"id": "third", "name": "chained"})

    ids = {"numbered": "numbered", "aliased": "alias", "chained": "first"}
    host.apply({name: Instance("Team", {"name": name}, import_id=id) for name, id in ids.items()}).check()

    plan = host.plan({name: Instance("Team", {"name": name}) for name in ids}).check()
    assert plan.planned == {}
    assert "import it" not in printed(plan)
    assert load(host, "numbered")["members"] == ["ada"]

    host.destroy().check()
    assert sorted(load(host, "deleted")) == ["first", "numbered", "real"]


@pytest.mark.slow_variants("opentofu", "pulumi")
def test_failed_confirmation_names_both_ids(host):
    install(host, {"team": TEAM})
    save(host, "ops", {"id": 7, "name": "ops"})
    save(host, "7", {"error": "invalid team name"})

    outcome = host.apply({"ops": Instance("Team", {"name": "ops"}, import_id="ops")})

    assert not outcome.ok
    assert all(text in outcome.diagnostics for text in ('"ops"', '"7"', "invalid team name"))
