"""A policy sees the values of a replacement's new object before the old object is deleted."""

import pytest

POLICY = """
import { fail, integration } from "@denobridge/script-sdk/integration";

export default integration({
  name: "content",
  hooks: {
    HOOK: ({ planned_state }) => {
      if (planned_state?.filename === "copy.object" && planned_state.content === "bad") return fail("bad content");
    },
  },
});
"""

UNDECIDED = "cannot decide without `content`"


def use_policy(project, hook):
    (project.directory / "content.ts").write_text(POLICY.replace("HOOK", hook))
    project.configure({"script": "content.ts", "blind_spots": "undecided"})


def apply_and_change_source(project):
    """Leaves a pending replacement of `copy` whose content is unknown."""
    reference = "${source.id}" if project.program == "pulumi" else "${local_file.source.id}"
    project.write(source="old", copy=reference)
    project.host(*project.apply)
    project.write(source="new", copy=reference)


@pytest.mark.guard
@pytest.mark.parametrize(("old", "new"), [("bad", "good"), ("good", "bad")])
def test_checks_the_real_value_of_an_ignored_property(open_project, old, new):
    project = open_project("pulumi")
    project.write(copy=old)
    project.host(*project.apply)

    properties = {"filename": "copy.object", "content": new, "filePermission": "0600"}
    options = {"ignoreChanges": ["content"], "deleteBeforeReplace": True}
    project.pulumi.write(resources={"copy": {"type": "local:File", "properties": properties, "options": options}})
    use_policy(project, "postPlan")

    result = project.run("pulumi", *project.apply)
    assert (result.returncode == 0) == (new == "good"), result
    assert (project.directory / "copy.object").read_text() == "good"


@pytest.mark.slow
def test_postpones_a_replacement_that_is_planned_again(open_project):
    project = open_project("pulumi")
    project.options["source"] = {"deleteBeforeReplace": False, "retainOnDelete": True}
    apply_and_change_source(project)
    use_policy(project, "postPlan")

    result = project.run("pulumi", *project.apply)
    assert result.returncode == 0, result
    assert "`content`" not in result.stdout + result.stderr


@pytest.mark.guard
@pytest.mark.parametrize("program", ["terraform", "pulumi"])
def test_decides_pre_apply_before_the_deletion(open_project, program):
    project = open_project(program)
    project.options["source"] = {"deleteBeforeReplace": False, "retainOnDelete": True}
    project.options["copy"] = {"deleteBeforeReplace": True}
    apply_and_change_source(project)
    use_policy(project, "preApply")
    before = project.objects()

    result = project.run(program, *project.apply)
    assert UNDECIDED in result.stdout + result.stderr, result
    assert (result.returncode, project.objects()) == (1, before)


@pytest.mark.guard
def test_blocks_a_dependent_that_is_deleted_with_its_parent(open_project):
    project = open_project("pulumi")
    project.options["source"] = {"deleteBeforeReplace": True}
    apply_and_change_source(project)
    use_policy(project, "postPlan")
    before = project.objects()

    result = project.run("pulumi", *project.apply)
    assert UNDECIDED in result.stdout + result.stderr, result
    assert (result.returncode, project.objects()) == (1, before)
