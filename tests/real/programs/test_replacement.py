"""The order of replacements under the plugin name `terraform-provider`. The file's name contains a random ID."""

import pytest


@pytest.fixture
def replace(program):
    """Replaces both resources, and returns the completed operations by resource."""

    def run(**options):
        project = program("named_file", "random_id", "local_file")
        project.configure({"folder": str(project.directory), "release": "one", **options})
        project.up().check()
        project.configure({"release": "two"})
        completed = project.up().check().completed
        assert [file.read_text() for file in project.directory.glob("config-*")] == ["two"]
        return {name: [operation for one, operation in completed if one == name] for name in ("suffix", "file")}

    return run


@pytest.mark.slow
def test_true_deletes_first(replace):
    # The ID is only a part of the file's name, which does not prove that the name changes.
    assert replace(deleteSuffixFirst=True) == {"suffix": ["delete", "create"], "file": ["create", "delete"]}


@pytest.mark.slow
def test_false_creates_the_dependent_first(replace):
    assert replace(deleteFileFirst=False)["file"] == ["create", "delete"]


@pytest.mark.slow
def test_random_id_is_created_first_by_default(replace):
    assert replace()["suffix"] == ["create", "delete"]
