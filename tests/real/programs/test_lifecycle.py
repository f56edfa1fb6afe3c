"""Creates, updates and destroys resources through generated SDKs."""

import pytest


@pytest.mark.slow_variants("python-policy", "typescript")
def test_bridged_provider(program):
    project = program("password_file", "random_password", "local_file")
    file = project.directory / "password.txt"
    project.configure({"file": str(file), "length": 20})
    assert project.preview().check().planned == {"password": "create", "file": "create"}
    assert not file.exists()

    assert project.up().check().completed == [("password", "create"), ("file", "create")]
    password = file.read_text()
    assert len(password) == 20
    assert project.outputs() == {"password": password, "permission": "0600"}
    assert password not in project.export()
    assert project.preview().check().planned == {}

    project.configure({"length": 24})
    assert project.up().check().applied == {"password": "replace", "file": "replace"}
    assert len(file.read_text()) == 24

    assert project.destroy().check().deleted == ["file", "password"]
    assert not file.exists()


@pytest.mark.slow
@pytest.mark.warns("specific to this machine")
def test_script_package(program):
    project = program("note", scripts="notes")
    file = project.directory / "note.txt"
    project.configure({"file": str(file), "text": "one"})
    assert project.preview().check().planned == {"note": "create"}
    assert not file.exists()

    assert project.up().check().applied == {"note": "create"}
    assert file.read_text() == "one"
    assert project.preview().check().planned == {}

    project.configure({"text": "three"})
    assert project.up().check().applied == {"note": "update"}
    assert file.read_text() == "three"
    assert project.outputs() == {"length": 5}

    file.write_text("drift")
    project.refresh().check()
    assert project.up().check().applied == {"note": "update"}
    assert file.read_text() == "three"

    assert project.destroy().check().deleted == ["note"]
    assert not file.exists()


@pytest.mark.slow
@pytest.mark.warns("specific to this machine")
def test_embedded_scripts(program):
    project = program("note", scripts="notes", options=["--embed-scripts"])
    file = project.directory / "note.txt"
    project.configure({"file": str(file), "text": "one"})

    assert project.up().check().applied == {"note": "create"}
    assert project.preview().check().planned == {}

    assert project.destroy().check().deleted == ["note"]
    assert not file.exists()
