"""Objects that are older than a write-only prop or an output of their script."""

import pytest

from scripts.file_package import install, load, printed, save
from scripts.host import Instance

USER = """\
export default resource(z.object({ name: z.string(), FIELDS })).options({ omitUnchanged: false }).methods({
  create({ props }) {
    save(props.name, { password: props.writeOnly?.password ?? props.password ?? null });
    return { id: props.name };
  },
  read: ({ id }) => ({ props: { name: id } }),
  delete: ({ id }) => remove(id),
  UPDATE
});
"""

UPDATE = "update: ({ id, props }) => save(id, { password: props.writeOnly.password }),"
WRITE_ONLY = "writeOnly: z.object({ password: z.string().optional() })"
STORED = 'password: z.string().optional().meta({ "x-unreadable": true })'


def user(fields, update=""):
    return USER.replace("FIELDS", fields).replace("UPDATE", update)


@pytest.mark.guard
@pytest.mark.warns("only recorded")
@pytest.mark.slow_variants("opentofu")
def test_first_password_changes_only_an_object_created_without_one(host):
    install(host, {"plain": user(""), "mutable": user("", UPDATE), "stored": user(STORED)})
    save(host, "imported", {"password": "own"})

    program = {
        "created": Instance("Plain", {"name": "created"}),
        "unchanged": Instance("Plain", {"name": "unchanged"}),
        "imported": Instance("Plain", {"name": "imported"}, import_id="imported"),
        "updated": Instance("Mutable", {"name": "updated"}),
        "unset": Instance("Stored", {"name": "unset"}),
        "moved": Instance("Stored", {"name": "moved", "password": "own"}),
    }
    host.apply(program).check()

    scripts = {"plain": user(WRITE_ONLY), "mutable": user(WRITE_ONLY, UPDATE), "stored": user(WRITE_ONLY)}
    install(host, scripts, version="1.1.0")
    program = {name: Instance(instance.type, {"name": name}) for name, instance in program.items()}
    assert "replace" not in host.apply(program, refresh=True).check().applied.values()

    for name in program.keys() - {"unchanged"}:
        program[name].props["password"] = "new"
    outcome = host.apply(program, refresh=True).check()

    assert {name for name, action in outcome.applied.items() if action == "replace"} == {"created", "unset"}
    assert {name: load(host, name)["password"] for name in program} == {
        "created": "new",
        "unchanged": None,
        "imported": "own",
        "updated": "new",
        "unset": "new",
        "moved": "own",
    }
    assert "-replace" in printed(outcome)
    assert host.plan(program).check().planned == {}


QUEUE = """\
export default resource(z.object({ name: z.string() }), z.object({ name: z.string(), OUTPUTS })).methods({
  async create({ props, reportId }) {
    await reportId(props.name);
    if (props.name === "failing") throw new Error("not ready");

    return { state: { name: props.name, url: "queues/jobs" } };
  },
  delete: ({ id, state }) => save(id, [state.url ?? null, state.region ?? "eu"]),
});
"""


@pytest.mark.slow_variants("opentofu", "pulumi")
def test_delete_may_use_an_added_output(host):
    install(host, {"queue": QUEUE.replace("OUTPUTS", "url: z.string()")})
    host.apply({"jobs": Instance("Queue", {"name": "jobs"})}).check()

    install(host, {"queue": QUEUE.replace("OUTPUTS", "url: z.string(), region: z.string()")}, version="1.1.0")
    host.destroy().check()

    assert load(host, "jobs") == ["queues/jobs", "eu"]


@pytest.mark.guard
@pytest.mark.warns("may still exist", "is tainted")
@pytest.mark.slow_variants("opentofu")
def test_delete_warns_after_a_failed_create(host):
    install(host, {"queue": QUEUE.replace("OUTPUTS", "url: z.string()")})
    assert not host.apply({"failing": Instance("Queue", {"name": "failing"})}).ok

    assert "`state.url`" in printed(host.destroy().check())
