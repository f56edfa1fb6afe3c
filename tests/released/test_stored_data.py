"""Data stored by a release opens whole. scenarios.py shows how the data was created."""

import base64
import hashlib
import json
import re
import shutil
from collections import Counter

import pytest
import yaml
from create_records import restore_records
from isolation import write_cli_config
from label_api import label_api
from sandbox import RELEASES
from scenarios import (
    AUTHOR_EDIT,
    DEFAULT_PRIORITY,
    GENERATE,
    GO_PROVIDER,
    IMPORT,
    LAUNCHER_DIR,
    MIGRATE,
    MIGRATE_WORKSPACE,
    TRY,
    publish_repository,
)
from stack_keys import use_key_service

pytestmark = pytest.mark.guard

GENERATOR_SWITCHES = {"replaceOnChange", "revisedSecrets", "nestedSecrets", "omitUnchanged"}


def releases_with(scenario):
    """Selects the releases that have a scenario. A release has none for the formats that came after it."""
    names = sorted(path.parent.name for path in RELEASES.glob(f"*/{scenario}.tar.gz"))
    assert names

    return pytest.mark.parametrize("box", names, indirect=True)


later_releases = releases_with("switch")
since_0_2 = releases_with("options")
since_0_3 = releases_with("sdks")
since_0_4 = releases_with("dev")
since_0_5 = releases_with("launcher")
since_0_6 = releases_with("workspace")
since_0_7 = releases_with("session")
since_0_8 = releases_with("accounts")
only_0_9 = releases_with("respelled")
since_0_9 = releases_with("members")
since_0_10 = releases_with("killed")


def json_lines(text):
    return [json.loads(line) for line in text.splitlines()]


def open_stack(box, scenario):
    box.restore(scenario)
    use_key_service(box)
    box.run("pulumi stack init dev")
    box.run("pulumi stack import --file stack.json")
    (box.work / "journal").write_text("")
    box.env["RECORD_TRACE"] = str(box.work / "journal")


def resources(box):
    deployment = box.json("pulumi stack export --show-secrets")["deployment"]
    return {one["urn"].split("::")[-1]: one for one in deployment["resources"] if not one["type"].startswith("pulumi:")}


def assert_contains(actual, stored):
    """Allows new keys, but no lost or changed values."""
    if isinstance(stored, dict):
        for key, value in stored.items():
            assert_contains(actual[key], value)
    else:
        assert actual == stored


def test_terraform_state_and_sidecars(box):
    box.restore("terraform")
    stored = json.loads(box.read("terraform.tfstate"))["resources"]
    # Without a refresh, every value must come from the state.
    box.run("terraform plan -refresh=false -detailed-exitcode -out=plan")
    planned = {one["name"]: one["change"]["after"] for one in box.json("terraform show -json plan")["resource_changes"]}
    assert planned["record"]["props"]["value"] == [1.5, "two", {"three": True}]
    assert planned["record"]["sensitive_state"] == {"token": "token for alice"}
    for resource in stored:
        if resource["name"] != "record":
            assert_contains(planned[resource["name"]], resource["instances"][0]["attributes"])

    # Only private data shows whether a write-only value has changed.
    database = json.loads(box.read("data/databases/people.json"))
    box.edit("main.tf", "first password", "second password")
    # The upgrade step for a project whose policies only `denobridge run` starts.
    box.env["DENOBRIDGE_INTEGRATIONS"] = ""
    assert "0 added, 2 changed, 0 destroyed" in box.run("terraform apply -auto-approve -no-color")
    assert json.loads(box.read("record.json"))["passwordLength"] == len("second password")
    assert json.loads(box.read("data/databases/people.json"))["key"] == database["key"]


def assert_stack_is_unchanged(box):
    stored = resources(box)
    assert stored
    box.run("pulumi preview --expect-no-changes")
    box.run("pulumi refresh --yes --skip-preview")
    refreshed = resources(box)
    for name, resource in stored.items():
        outputs = {key: value for key, value in resource["outputs"].items() if not key.startswith("__")}
        assert_contains(refreshed[name], {"id": resource["id"], "outputs": outputs})


@pytest.mark.parametrize("scenario", ["scripts", "bridged"])
def test_pulumi_state_and_sdk_parameters(box, scenario):
    open_stack(box, scenario)
    assert_stack_is_unchanged(box)


@later_releases
def test_state_and_sdks_for_the_go_bridge_name(box):
    box.replace_go_bridge()
    open_stack(box, "go_bridge_name")
    assert_stack_is_unchanged(box)


@later_releases
def test_platform_checksums_are_enforced(box):
    box.replace_go_bridge()
    open_stack(box, "go_bridge_name")
    (box.mirrored / "NOTICE").write_text("a different package")
    assert "does not match the recorded checksums" in box.run("pulumi preview", fails=True)

    # The checksums apply only to the platforms that the SDK lists.
    (sdk,) = box.work.glob("sdks/everything/**/*.yaml")
    encoded = re.search(r"value: (\S+)", sdk.read_text())[1]
    parameter = base64.b64decode(encoded).replace(box.platform.encode(), b"windows_arm64")
    sdk.write_text(sdk.read_text().replace(encoded, base64.b64encode(parameter).decode()))
    box.run("pulumi stack init empty")
    assert "the SDK records no checksum" in box.run("pulumi preview")


def test_script_private_data_under_pulumi(box):
    open_stack(box, "scripts")
    box.up()
    assert "update record.json" not in box.read("journal")
    before = json.loads(box.read("data/databases/people.json"))
    box.edit("Pulumi.yaml", "first password", "second password")
    box.up()
    after = json.loads(box.read("data/databases/people.json"))
    assert after["key"] == before["key"]

    # The example's field has another name since 0.8.0.
    password = "passwordHash" if "passwordHash" in before else "password"
    assert after[password] != before[password]
    assert json.loads(box.read("record.json"))["passwordLength"] == len("second password")


def test_bridged_private_data(box):
    open_stack(box, "bridged")
    box.edit("Pulumi.yaml", "size: 2", "size: 3")
    box.up()
    assert re.search(r"update life \S+ private=2 ", box.read("journal"))
    assert json.loads(box.read("server-web.json")) == {"size": 3, "revision": 3}


@pytest.mark.parametrize("refresh", [False, True], ids=["up", "refresh-first"])
def test_state_left_by_failures_is_not_replaced(box, refresh):
    open_stack(box, "failed")
    stored = resources(box)
    assert [bool(one.get("initErrors")) for one in stored.values()] == [True] * 4
    if refresh:
        box.run("pulumi refresh --yes --skip-preview")
    # Later releases mark failed bridged creates, and the mark asks for a replacement.
    unmarked = stored if box.release.name == "59e89c7" else ["failedUpdate", "failedScriptCreate"]
    box.run("pulumi up --yes --skip-preview", *(f"--target={stored[name]['urn']}" for name in unmarked))
    assert not re.findall(r"^(?:create|delete) .*", box.read("journal"), re.MULTILINE)
    assert_contains(resources(box), {name: {"id": one["id"]} for name, one in stored.items()})


@later_releases
def test_failure_marks_take_effect(box):
    open_stack(box, "failed")
    stored = resources(box)
    tainted = ["failedSdkCreate", "failedFrameworkCreate"]
    assert all(json.loads(stored[name]["outputs"]["__meta"])["tainted"] for name in tainted)
    assert "unconfirmed" in json.loads(stored["failedUpdate"]["outputs"]["__meta"])
    # Without the marks, removing `fail` would be an update.
    box.edit("Pulumi.yaml", ", fail: create after", "")
    box.edit("Pulumi.yaml", ", fail: after create", "")
    box.up()
    journal = re.findall(r"^(?:create|delete) \S+", box.read("journal"), re.MULTILINE)
    for identifier in ("server/partial", "partial"):
        assert [line for line in journal if line.endswith(f" {identifier}")] == [
            f"delete {identifier}",
            f"create {identifier}",
        ]
    assert json.loads(box.read("server-resized.json"))["size"] == 2
    assert not any(one.get("initErrors") for one in resources(box).values())


@later_releases
def test_standalone_release_runs_offline(box):
    box.restore("standalone")
    # The registries that served the dependencies no longer exist.
    box.env["DENO_DIR"] = str(box.root / "empty-cache")
    box.run("terraform plan -detailed-exitcode -out=plan")
    assert box.json("terraform show -json plan")["output_changes"]["text"]["after"] == "tiny 1.0.0,tiny 1.1.0"
    assert (box.work / "plugins/demo.denobridge/runtime/deno.started").exists()


@later_releases
def test_pulumi_backup_and_name_map(box):
    open_stack(box, "migration")
    migrated = resources(box)
    (backup,) = box.work.glob(".denobridge-migrate/backup-*")
    box.run("pulumi stack import --file", str(backup))
    assert resources(box) == {"first": migrated["first"]}
    box.run("denobridge install pulumi")
    box.run("terraform -chdir=source init")
    assert "`pulumi preview` shows no changes" in box.run(MIGRATE.format("to-pulumi --from source --to ."))
    assert_contains(
        resources(box), {name: {"id": one["id"], "inputs": one["inputs"]} for name, one in migrated.items()}
    )


@later_releases
def test_terraform_backup_and_name_map(box):
    def instances(folder):
        state = box.json(f"terraform -chdir={folder} state pull")
        return {
            one["name"]: (one["instances"][0]["attributes"], one["instances"][0]["private"])
            for one in state["resources"]
        }

    open_stack(box, "migration")
    for folder in ("source", "back"):
        box.run(f"terraform -chdir={folder} init")
    original = instances("source")
    (backup,) = box.work.glob("back/.denobridge-migrate/backup-*")
    box.run("terraform -chdir=back state push -force", str(backup))
    assert instances("back") == {"a": original["a"]}
    box.run("denobridge install pulumi")
    assert "`terraform plan` shows no changes" in box.run(MIGRATE.format("to-terraform --to back"))
    assert instances("back") == original


@later_releases
def test_undo_restores_the_go_provider(box):
    box.restore("switch")
    box.use_only_mirror(box.work / "terraform.d/plugins")
    assert box.read(".terraform.lock.hcl") != box.read("original.lock")
    box.run("denobridge switch terraform --undo")
    assert box.read(".terraform.lock.hcl") == box.read("original.lock")
    assert not (box.work / "terraform.d").exists()
    # Terraform verifies the restored package against the restored checksums.
    schema = box.json("terraform providers schema -json")["provider_schemas"][GO_PROVIDER]
    assert "classic_server" in schema["resource_schemas"]


@later_releases
def test_undo_restores_the_go_bridge(box):
    box.restore("switch")
    box.env["PULUMI_HOME"] = str(box.work / "pulumi-home")
    plugins = box.work / "pulumi-home/plugins"
    assert len(list(plugins.glob("*/pulumi-resource-*"))) == 2
    box.run("denobridge switch pulumi --undo")
    (restored,) = plugins.rglob("pulumi-resource-*")
    assert restored.parent == plugins / "resource-terraform-provider-v0.8.0"
    assert restored.read_text() == box.read("original")


@since_0_2
def test_package_options_take_effect(box):
    open_stack(box, "options")
    assert resources(box)["life"]["type"] == "everything:life/life:Life"
    box.run("pulumi preview --expect-no-changes")

    (box.work / "Life.json").write_text(json.dumps(json.loads(box.read("Life.json")) | {"size": 9}))
    box.up()
    assert json.loads(box.read("Life.json"))["size"] == 2

    box.edit("Pulumi.yaml", "name: Life", "name: life")
    box.up()
    assert re.findall(r"^(?:create|delete) \S+", box.read("journal"), re.MULTILINE) == ["delete Life", "create life"]


@since_0_2
def test_delete_first_recording_replays(box):
    box.restore("options")
    replayed = re.findall(r"^ +same +(Diff|Delete|Create)\b", box.run("denobridge replay replace.jsonl"), re.MULTILINE)
    assert replayed == ["Diff", "Delete", "Create"]


def import_statuses(box, tool):
    return [one["status"] for one in box.json(f"{IMPORT} --tool {tool} --dir {tool} --json")["objects"]]


@since_0_2
def test_id_file_gives_the_stored_report(box):
    box.restore("import")
    (box.work / "new").mkdir()
    report = box.json(f"{IMPORT} --tool terraform --dir new --setting folder=.. --json")
    stored = json.loads(box.read("report.json"))["objects"]

    assert len(stored) == 2
    for found, expected in zip(report["objects"], stored, strict=True):
        assert_contains(found, expected)


@since_0_2
def test_imported_terraform_code(box):
    box.restore("import")
    box.run("terraform -chdir=terraform init")

    assert import_statuses(box, "terraform") == ["managed"] * 2
    assert "2 to import, 0 to add, 0 to change" in box.run("terraform -chdir=terraform plan -no-color")


@since_0_2
def test_imported_pulumi_project(box):
    box.restore("import")
    box.run("denobridge install pulumi")
    box.run("pulumi stack init dev --secrets-provider passphrase", cwd="work/pulumi")
    box.run("pulumi stack import --file ../stack.json", cwd="work/pulumi")

    box.run("pulumi preview --expect-no-changes", cwd="work/pulumi")
    assert import_statuses(box, "pulumi") == ["managed"] * 2


def take_edition_step(box, folder, command):
    """Takes the step for a package of an earlier edition, which `command` must refuse until then."""
    file = box.work / folder / "denobridge.json"
    manifest = json.loads(file.read_text())
    if manifest["edition"] < 3:
        output = box.run(command, fails=True)
        del manifest["edition"]
        if "remove `edition` from" not in output:
            assert 'set `"edition": 3`' in output
            manifest["edition"] = 3
        file.write_text(json.dumps(manifest))


@since_0_3
def test_generated_package_applies_its_fixes(box):
    open_stack(box, "openapi")
    take_edition_step(box, "forge", "pulumi preview")
    (label,) = box.work.glob("label-*.json")
    assert json.loads(label.read_text())["color"] == "00aabb"

    # Only the stored fix makes the server's color equal to the configured one.
    with label_api(box):
        box.run("pulumi preview --refresh --expect-no-changes")

        # Since 0.10.0, a different object on another port counts as someone else's.
        box.env["DENOBRIDGE_ACCEPT_SETTINGS"] = "url"
        (box.work / "forge/tag.fixes.json").write_text("{}")
        assert "no changes were expected" in box.run("pulumi preview --refresh --expect-no-changes", fails=True)


def declare_partial_update(box):
    """Takes the upgrade step for a generated package whose PATCH has no fact."""
    box.edit("forge/label.ts", "  fixes,", "  update: { partial: true },\n  fixes,")


def regenerate(box):
    """Regenerates the package, which must first be refused without a change unless it has all of today's rules."""
    file = box.work / "forge/generator.json"
    settings = json.loads(file.read_text())

    if settings.get("format") != 2 and not all(settings.get(switch) for switch in GENERATOR_SWITCHES):
        files = {path: path.read_bytes() for path in box.work.glob("forge/**/*") if path.is_file()}
        assert 'add `"format": 2`' in box.run(GENERATE, fails=True)
        assert {path: path.read_bytes() for path in box.work.glob("forge/**/*") if path.is_file()} == files

        file.write_text(json.dumps(settings | {"format": 2}))

    box.run(GENERATE)

    regenerated = json.loads(file.read_text())
    assert_contains(regenerated, {name: value for name, value in settings.items() if name not in GENERATOR_SWITCHES})
    assert regenerated["format"] == 2
    assert not regenerated.keys() & GENERATOR_SWITCHES


@since_0_3
def test_regeneration_keeps_edits_settings_and_fixes(box):
    box.restore("openapi")
    fixes = json.loads(box.read("forge/tag.fixes.json"))
    # Since 0.4.0, a prop with only one example counts as untested.
    assert fixes["verified"] or fixes["untested"] == ["color"]

    box.edit("openapi.json", '"legacy": {', '"priority": { "type": "integer" }, "legacy": {')
    regenerate(box)

    script = box.read("forge/tag.ts")
    assert AUTHOR_EDIT in script
    assert "priority" in script
    assert "legacy" not in script
    assert json.loads(box.read("forge/tag.fixes.json")) == {"verified": False, "keywords": fixes["keywords"]}


@since_0_3
def test_embedded_git_and_language_sdks(box):
    open_stack(box, "sdks")
    assert resources(box)["farm"]["inputs"]["yieldValue"] == "high"

    take_edition_step(box, "farm", "pulumi preview")
    assert "since its SDK was generated" not in box.run("pulumi preview --expect-no-changes")

    # Pulumi caches the schema that it gets for each SDK.
    schemas = [json.loads(file.read_text()) for file in box.root.glob("pulumi-home/schemas/*.json")]
    required = {one["name"]: one["resources"][f"{one['name']}:index:Field"]["required"] for one in schemas}
    assert required == {"cloned": ["yield"], "embedded": ["yield"], "farm": ["yieldValue"]}

    # Only the SDKs still have the scripts of `embedded` and `cloned`.
    box.edit("Pulumi.yaml", "high", "low")
    box.up()
    assert sorted(box.read("journal").splitlines()) == [f"update {name} low" for name in ("cloned", "embedded", "farm")]


@since_0_4
def test_encrypted_metadata_stays_encrypted(box):
    def metadata():
        stack = box.json("pulumi stack export")["deployment"]["resources"]
        return next(one["outputs"]["__meta"] for one in stack if one["urn"].endswith("::life"))

    open_stack(box, "bridged")
    assert metadata()["ciphertext"]

    box.run("pulumi refresh --yes --skip-preview")
    assert metadata()["ciphertext"]


@since_0_4
def test_regeneration_keeps_a_reset(box):
    box.restore("reset")

    regenerate(box)

    assert "x-reset" in box.read("forge/label.fixes.json")


@since_0_4
def test_removed_prop_is_reset(box):
    open_stack(box, "reset")
    assert json.loads(box.read("forge/denobridge.json"))["edition"] == 3
    assert "x-reset" in box.read("forge/label.fixes.json")

    declare_partial_update(box)

    # Only the stored state records that the configuration set the prop.
    with label_api(box):
        box.run("pulumi preview --refresh --expect-no-changes")
        box.edit("Pulumi.yaml", ", priority: 7", "")
        box.up()

    (label,) = box.work.glob("label-*.json")
    assert json.loads(label.read_text())["priority"] == DEFAULT_PRIORITY


@since_0_4
@pytest.mark.parametrize(("state", "changes"), [("pending", 1), ("terraform", 0)], ids=["pending", "adopted"])
def test_takeover_keeps_the_object(box, state, changes):
    box.restore("takeover")
    (box.work / f"{state}.tfstate").replace(box.work / "terraform.tfstate")
    (original,) = json.loads(box.read("original.tfstate"))["resources"][0]["instances"]

    assert f"0 added, {changes} changed, 0 destroyed" in box.run("terraform apply -auto-approve -no-color")

    box.run("terraform destroy -auto-approve")
    assert box.read("journal") == f"delete {original['attributes']['id']}\n"


@since_0_4
def test_imported_modules_detect_an_edit(box):
    box.restore("takeover")
    assert "Imported module changed" not in box.run("terraform plan -detailed-exitcode")

    box.append("log.ts", AUTHOR_EDIT)
    assert "Imported module changed" in box.run("terraform plan -detailed-exitcode")


@since_0_4
def test_dev_sidecar_serves_the_package(box):
    box.restore("dev")
    (sidecar,) = box.work.glob("terraform.d/plugins/denobridge.invalid/**/site.denobridge.json")

    # The lock file has the checksum of the released executable, which the fixture omits.
    (box.work / ".terraform.lock.hcl").unlink()
    write_cli_config(box.root / "cli.tfrc", overrides={"denobridge.invalid/local/site": sidecar.parent})

    assert "No changes" in box.run("terraform plan")


@since_0_4
def test_dev_upgrades_a_project_without_changes(box):
    open_stack(box, "dev")
    box.run("pulumi preview --refresh --expect-no-changes")

    box.use_only_mirror(box.work / "terraform.d/plugins")
    box.run("denobridge dev ./site")
    box.run("terraform init")

    assert "No changes" in box.run("terraform plan")
    box.run("pulumi preview --refresh --expect-no-changes")


@since_0_4
def test_dev_project_works_in_a_fresh_clone(box):
    box.restore("dev")
    box.env["HOME"] = str(box.root / "colleague")
    box.use_only_mirror(box.root / "colleague/.terraform.d/plugins")
    shutil.rmtree(box.work / "terraform.d")
    shutil.rmtree(box.work / "site/denobridge-sdk")

    box.run("denobridge dev ./site --only terraform --no-library")
    box.run("terraform init")

    assert "No changes" in box.run("terraform plan")
    assert not (box.work / "terraform.d").exists()


def open_launcher_project(box):
    open_stack(box, "launcher")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("terraform init -lockfile=readonly")


@since_0_5
def test_launcher_project_is_unchanged_by_dev(box):
    open_launcher_project(box)
    lock_file = box.read(".terraform.lock.hcl")

    box.run("terraform plan -detailed-exitcode")
    box.run("pulumi preview --refresh --expect-no-changes")

    box.run("denobridge dev ./site")

    box.run("terraform plan -detailed-exitcode")
    box.run("pulumi preview --refresh --expect-no-changes")
    assert box.read(".terraform.lock.hcl") == lock_file


@since_0_5
def test_content_hashes_detect_an_edit(box):
    open_launcher_project(box)
    box.append("public/index.html", "<p>More</p>")

    box.run("terraform apply -auto-approve")
    box.up()

    assert box.read("journal") == "update terraform\nupdate pulumi\n"


def folder_hash(folder):
    """Returns the hash of version 0.5.0, which includes every file."""
    entries = [[file.name, hashlib.sha256(file.read_bytes()).hexdigest()] for file in sorted(folder.iterdir())]
    return hashlib.sha256(json.dumps(entries, separators=(",", ":")).encode()).hexdigest()


@since_0_5
def test_refresh_makes_a_content_hash_portable(box):
    open_launcher_project(box)

    # The author's folder had a file from the Finder.
    clean_hash = folder_hash(box.work / "public")
    (box.work / "public/.DS_Store").write_text("Bud1")
    stored_hash = folder_hash(box.work / "public")

    for file in ("terraform.tfstate", "stack.json"):
        assert clean_hash in box.read(file)
        box.edit(file, clean_hash, stored_hash)
    box.run("pulumi stack import --file stack.json")

    box.run("terraform apply -auto-approve")
    box.run("pulumi refresh --yes --expect-no-changes")

    # A colleague has no such file.
    (box.work / "public/.DS_Store").unlink()
    box.run("terraform plan -detailed-exitcode")
    box.run("pulumi preview --expect-no-changes")

    # Other resources may use the attribute, so it keeps its value.
    assert stored_hash in box.read("terraform.tfstate")
    assert box.read("journal") == ""

    box.append("public/index.html", "<p>More</p>")
    box.run("terraform apply -auto-approve")
    box.up()
    assert box.read("journal") == "update terraform\nupdate pulumi\n"


@since_0_5
def test_stored_timeout_limits_a_delete(box):
    open_launcher_project(box)

    assert "timed out after 2s" in box.run("terraform destroy -auto-approve -no-color", fails=True)


@since_0_5
def test_recorded_prop_names_detect_a_rename(box):
    open_launcher_project(box)

    # Without the recorded names, an optional prop could be new instead of renamed.
    box.edit("site/upload.ts", "bucket: z.string()", "bucket: z.string().optional()")
    box.edit("site/upload.ts", ', "x-renamed-from": "folder"', "")
    for file in ("site/upload.ts", "main.tf"):
        box.edit(file, "bucket", "target")

    assert "x-renamed-from" in box.run("terraform plan", fails=True)


@since_0_5
def test_origin_decides_about_a_replacement(box):
    open_stack(box, "origins")
    declare_partial_update(box)
    stored = resources(box)

    # A difference in case is only stored for an imported object.
    with label_api(box):
        box.run("pulumi preview --refresh --expect-no-changes")
        box.edit("Pulumi.yaml", "name: bug", "name: Bug")
        box.edit("Pulumi.yaml", "name: docs", "name: Docs")
        box.up()

    deployed = resources(box)
    assert deployed["created"]["id"] != stored["created"]["id"]
    assert deployed["imported"]["id"] == "existing"


@since_0_5
def test_regeneration_keeps_replacements(box):
    box.restore("origins")

    regenerate(box)

    assert "replaceOnChange" in box.read("forge/label.ts")


@since_0_6
def test_archived_workspace_needs_no_setup(box):
    open_stack(box, "workspace")

    with label_api(box):
        box.run("terraform plan -detailed-exitcode")
        box.run("denobridge install pulumi")
        box.run("pulumi up --yes --refresh --expect-no-changes")


@since_0_6
def test_adopted_objects_can_be_replaced(box):
    open_stack(box, "workspace")
    box.env["DENOBRIDGE_ADOPT"] = "site_queue,site:Queue"
    for program in ("main.tf", "Pulumi.yaml"):
        box.edit(program, ".queue", ".next")

    with label_api(box):
        box.run("terraform apply -auto-approve")
        box.up()

    assert box.read("journal") == "create terraform.next\ncreate pulumi.next\n"
    assert not list(box.work.glob("*.queue"))


@since_0_6
def test_update_omits_an_unchanged_password(box):
    open_stack(box, "workspace")
    box.edit("site/label.ts", "omitUnchanged: true", "update: { partial: true }, omitUnchanged: true")
    labels = list(box.work.glob("label-*.json"))
    for label in labels:
        box.edit(label.name, "first password", "the user's password")
    for program in ("main.tf", "Pulumi.yaml"):
        box.edit(program, "00aabb", "ffaabb")

    with label_api(box):
        box.run("terraform apply -auto-approve")
        box.up()

    stored = [json.loads(label.read_text()) for label in labels]
    assert [(label["color"], label["password"]) for label in stored] == [("ffaabb", "the user's password")] * 2


def finish_migration(box, scenario, flags):
    """Migrates the rest of the workspace `dev`, and then `prod`. `{0}` in the flags stands for the workspace."""
    box.restore(scenario)
    box.run("denobridge install pulumi")
    box.run("pulumi stack init dev --secrets-provider passphrase", cwd="work/app")
    box.run("pulumi stack import --file ../stack.json", cwd="work/app")
    box.run("terraform -chdir=source init")

    # The user adds the code of a further stage to the program.
    box.run("terraform -chdir=source workspace select dev")
    box.run(f"{MIGRATE_WORKSPACE} {flags}".format("dev"), fails=True)
    program = yaml.safe_load(box.read("app/Main.yaml"))
    for section, entries in yaml.safe_load(box.read("app/.denobridge-migrate/program/Main.yaml")).items():
        program.setdefault(section, {}).update(entries)
    (box.work / "app/Main.yaml").write_text(yaml.safe_dump(program))

    for name in ("dev", "prod"):
        box.run(f"terraform -chdir=source workspace select {name}")
        assert "`pulumi preview` shows no changes" in box.run(f"{MIGRATE_WORKSPACE} {flags}".format(name))


@since_0_6
def test_migrated_project_takes_a_stage_and_a_workspace(box):
    finish_migration(box, "variable_keys", "")

    # The variable file is not committed, so the whole value is one secret.
    sizes = box.run("pulumi config get sizes --stack prod", cwd="work/app")
    assert json.loads(sizes) == {"web": 3, "worker": 4}


@since_0_7
def test_readable_keys_stay_readable(box):
    finish_migration(box, "readable", "--readable=source/{0}.tfvars")

    for stack, prefix in (("dev", "testing"), ("prod", "production")):
        config = yaml.safe_load(box.read(f"app/Pulumi.{stack}.yaml"))["config"]
        assert prefix in config.values()


def edit_and_deploy(box, old, new):
    for program in ("main.tf", "Pulumi.yaml"):
        box.edit(program, old, new)

    box.run("terraform apply -auto-approve")
    box.up()


@since_0_7
def test_configured_version_decides_about_a_password(box):
    open_stack(box, "session")
    box.run("denobridge install pulumi")

    box.run("terraform plan -detailed-exitcode")
    preview = box.run("pulumi preview --refresh --expect-no-changes")
    assert "since its SDK was generated" not in preview

    box.edit("site/user.ts", ".methods(", ".options({ omitUnchanged: true }).methods(")
    for program in ("main.tf", "Pulumi.yaml"):
        box.edit(program, "first password", "second password")
    edit_and_deploy(box, "reader", "writer")
    assert [box.read(f"north/{user}") for user in ("terraform", "pulumi")] == ["first password"] * 2

    edit_and_deploy(box, "7", "8")
    assert [box.read(f"north/{user}") for user in ("terraform", "pulumi")] == ["second password"] * 2


@since_0_7
def test_changed_setting_replaces_under_pulumi(box):
    open_stack(box, "session")
    box.run("denobridge install pulumi")
    box.edit("Pulumi.yaml", "north", "south")

    box.up()

    assert [str(file.relative_to(box.work)) for file in box.work.glob("*/pulumi")] == ["south/pulumi"]


@since_0_7
def test_changed_setting_stops_terraform(box):
    open_stack(box, "session")
    box.run("terraform apply -auto-approve")

    box.edit("main.tf", "north", "south")
    (box.work / "south").mkdir()
    (box.work / "south/terraform").write_text("theirs")
    for flags in ("", "-refresh=false", "-refresh=false -destroy"):
        assert "DENOBRIDGE_ACCEPT_SETTINGS=tenant" in box.run(f"terraform apply -auto-approve {flags}", fails=True)
    assert box.read("south/terraform") == "theirs"

    box.env["DENOBRIDGE_ACCEPT_SETTINGS"] = "tenant"
    box.run("terraform apply -auto-approve -refresh-only")
    del box.env["DENOBRIDGE_ACCEPT_SETTINGS"]
    box.run("terraform plan -detailed-exitcode")


def open_accounts_project(box):
    open_stack(box, "accounts")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("terraform init")


@since_0_8
def test_recorded_setting_protects_each_object(box):
    open_accounts_project(box)
    box.run("terraform plan -detailed-exitcode")

    box.edit("main.tf", "north", "south")

    errors = box.run("terraform plan -refresh=false -no-color", fails=True)
    assert errors.count("DENOBRIDGE_ACCEPT_SETTINGS=tenant") == 3


@since_0_8
def test_recorded_write_only_value_detects_a_change(box):
    open_accounts_project(box)
    box.edit("main.tf", "first secret", "second secret")

    box.run("terraform apply -auto-approve")

    assert box.read("journal") == "delete imported\ncreate imported\n"
    assert box.read("north/imported") == "second secret"


@since_0_8
def test_failed_create_without_update_is_replaced(box):
    open_stack(box, "accounts")
    box.run("denobridge install pulumi")

    box.up()

    assert box.read("journal") == "delete pulumi-failed\ncreate pulumi-failed\n"
    assert box.read("north/pulumi-imported") == "existing secret"


@since_0_7
def test_rust_provider_finishes_a_create_and_restores_an_identity(box):
    open_stack(box, "rust_provider")
    box.use_rust_provider()

    assert "1 added, 1 changed, 1 destroyed" in box.run("terraform apply -auto-approve -no-color")
    box.up()

    assert {name: resource["outputs"]["status"] for name, resource in resources(box).items()} == {
        "renamed": "updated",
        "failed": "updated",
    }
    for name in ("alice", "bob", "carol", "dave"):
        assert box.read(f"{name}.account") == name


@only_0_9
@pytest.mark.parametrize("reinstall", [False, True], ids=["stored", "reinstalled"])
def test_stored_packages_keep_their_spelling(box, reinstall):
    open_stack(box, "respelled")
    box.run("denobridge install pulumi")
    if reinstall:
        publish_repository(box, "work/repository")
        shutil.rmtree(box.work / "sdks")
        refusal = box.run("pulumi package add denobridge -- ./embedded --embed-scripts", fails=True)
        assert "whose names have changed" in refusal
        box.run("pulumi install")
    for folder in ("embedded", "repository"):
        shutil.rmtree(box.work / folder)

    output = box.run("pulumi up --yes --refresh")
    assert all("from $PATH" in line for line in output.splitlines() if "warning:" in line), output
    assert box.read("journal") == ""
    assert resources(box)["embedded"]["outputs"]["shards"][0]["items"] == ["first"]

    # An open object still passes its keys as written.
    box.edit("Pulumi.yaml", "name: embedded", "name: renamed")
    box.up()
    assert '"max_size":50' in box.read("journal")

    box.run("pulumi destroy --yes --skip-preview")
    assert box.read("journal").endswith("delete last\ndelete cloned\ndelete renamed\n")


@only_0_9
def test_new_edition_outdates_embedded_scripts(box):
    open_stack(box, "respelled")
    box.run("denobridge install pulumi")
    assert "embedded scripts" not in box.run("pulumi preview")

    box.edit("embedded/denobridge.json", '"version"', '"edition": 3, "version"')

    assert "runs embedded scripts, which differ" in box.run("pulumi preview --expect-no-changes")


def keep_names(box, package):
    """Follows the refusal's hint."""
    for end in ("labels: z.any() }))", "labels: z.any() })).optional()"):
        box.edit(f"{package}/queue.ts", f"{end},", f'{end}.meta({{ "x-keep-names": true }}),')


@only_0_9
def test_kept_names_change_no_terraform_dependent(box):
    box.restore("respelled")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("terraform init")
    box.append("main.tf", 'output "shards" { value = jsonencode(site_queue.first.shards) }')
    assert "x-keep-names" in box.run("terraform plan -no-color", fails=True)

    keep_names(box, "site")

    for flags in ("-refresh=false", ""):
        assert "0 added, 0 changed, 0 destroyed" in box.run(f"terraform apply -auto-approve -no-color {flags}")
        assert '{"hostName":"one"' in box.run("terraform output -raw shards")


@only_0_9
@pytest.mark.parametrize("flags", ["", "--refresh"])
def test_kept_names_change_no_pulumi_dependent(box, flags):
    open_stack(box, "respelled")
    box.run("denobridge install pulumi")

    keep_names(box, "embedded")
    box.run("pulumi package add denobridge -- ./embedded --embed-scripts")

    box.run(f"pulumi up --yes {flags}")
    box.run("pulumi up --yes --refresh")
    assert box.read("journal") == ""
    assert resources(box)["embedded"]["outputs"]["shards"][0]["items"] == ["first"]

    box.edit("Pulumi.yaml", "name: embedded", "name: renamed")
    box.up()
    assert '"max_size":50' in box.read("journal")


@only_0_9
def test_late_mark_gives_scripts_the_declared_names(box):
    box.restore("respelled")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("terraform init")
    box.edit("site/denobridge.json", '"version"', '"edition": 3, "version"')
    box.run("terraform apply -refresh-only -auto-approve")
    assert "host_name" in box.read("terraform.tfstate")

    keep_names(box, "site")
    box.edit("site/queue.ts", "({ id }) => log(`delete ${id}`)", "({ state }) => log(state.shards[0].hostName)")
    box.run("terraform destroy -refresh=false -auto-approve")

    assert box.read("journal").endswith("one\none\n")


@only_0_9
def test_respelled_folder_opens_after_its_step(box):
    box.restore("respelled")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("terraform init")
    state = box.read("terraform.tfstate")

    assert "`host_name`" in box.run("terraform apply -auto-approve -no-color", fails=True)
    assert box.read("terraform.tfstate") == state

    box.edit("main.tf", "hostName", "host_name")
    box.edit("site/denobridge.json", '"version"', '"edition": 3, "version"')
    for flags in ("-refresh=false", ""):
        assert "0 added, 0 changed, 0 destroyed" in box.run(f"terraform apply -auto-approve -no-color {flags}")


@only_0_9
def test_upgrade_step_renames_stored_pulumi_outputs(box):
    open_stack(box, "respelled")
    box.run("denobridge install pulumi")
    box.edit("embedded/denobridge.json", '"version"', '"edition": 3, "version"')
    box.run("pulumi package add denobridge -- ./embedded --embed-scripts")

    # The dependent reads the new name, and must receive the value that it has.
    box.edit("Pulumi.yaml", "${embedded.shards}", "${shards}")
    shard = {name: f"${{embedded.shards[0].{name}}}" for name in ("hostName", "labels")}
    shard["items"] = "${embedded.shards[0].itemsValue}"
    box.append("Pulumi.yaml", f"variables: {json.dumps({'shards': [shard]})}\n")

    box.run("pulumi up --yes")

    assert box.read("journal") == ""
    assert resources(box)["embedded"]["outputs"]["shards"][0]["itemsValue"] == ["first"]
    box.run("pulumi preview --refresh --expect-no-changes")


def open_members_project(box):
    open_stack(box, "members")
    (box.work / LAUNCHER_DIR).rename(box.home / ".terraform.d")
    box.use_only_mirror(box.home / ".terraform.d/plugins")
    box.run("denobridge install pulumi")


@since_0_9
def test_id_from_a_template_names_its_object(box):
    open_members_project(box)
    box.run("terraform plan -detailed-exitcode")
    box.run("pulumi preview --refresh --expect-no-changes")

    box.run("terraform destroy -auto-approve")
    box.run("pulumi destroy --yes --skip-preview")

    assert box.read("journal") == "delete terraform from ops/on call\ndelete pulumi from ops/on call\n"


@since_0_9
def test_created_props_detect_a_first_write_only_value(box):
    open_members_project(box)
    write_only = "user: z.string(), writeOnly: z.object({ token: z.string().optional() }) }"
    box.edit("site/member.ts", "user: z.string() }", write_only)
    box.edit("main.tf", '"terraform"', '"terraform"\n  token = "first"')
    box.edit("Pulumi.yaml", "user: pulumi", "user: pulumi, token: first")
    box.run("denobridge dev ./site")

    box.run("terraform apply -auto-approve")
    box.up()

    # Without the record, the objects would count as imported, and the value would only be stored.
    assert re.findall(r"^create .*", box.read("journal"), re.MULTILINE) == ["create terraform", "create pulumi"]


def assert_killed_creates_are_not_repeated(box, tool, output):
    """Checks the output of the retry, and returns the ID of the object that it must have adopted."""
    ids = {progress: identifier for identifier, progress in re.findall(r"((\w+)-\S+)", box.read(f"{tool}.journal"))}
    assert box.read("journal") == f"finish {ids['reported']}\n"

    message = " ".join(output.split())
    assert "An earlier create with these props ended without an ID" in message
    assert f'An interrupted run created the object "{ids["returned"]}"' in message

    return ids["reported"]


@since_0_10
def test_killed_terraform_run_causes_no_duplicate(box):
    box.restore("killed")
    restore_records(box)

    output = box.run("terraform apply -auto-approve -no-color", fails=True)

    adopted = assert_killed_creates_are_not_repeated(box, "terraform", output)
    (resource,) = json.loads(box.read("terraform.tfstate"))["resources"]
    assert [instance["attributes"]["id"] for instance in resource["instances"]] == [adopted]


@since_0_10
def test_killed_pulumi_run_causes_no_duplicate(box):
    box.restore("killed")
    restore_records(box)
    box.run("pulumi stack init dev")

    output = box.run("pulumi up --yes --skip-preview --continue-on-error", fails=True)

    adopted = assert_killed_creates_are_not_repeated(box, "pulumi", output)
    assert [resource["id"] for resource in resources(box).values()] == [adopted]


def labels(box):
    """Returns the labels on the server, by color."""
    stored = [json.loads(file.read_text()) for file in box.work.glob("label-*.json")]
    return {label["color"]: label for label in stored}


# Skips the resources whose updates have failed.
ONLY_BUG = "--target=**::bug"


@since_0_10
def test_embedded_rest_package_runs_without_its_folder(box):
    open_stack(box, "embedded_rest")
    stored = labels(box)["00aabb"]

    with label_api(box):
        assert "since its SDK was generated" not in box.run(f"pulumi preview --expect-no-changes {ONLY_BUG}")

        box.edit("Pulumi.yaml", "00aabb", "ffaabb")
        assert "Missing option `merge`" in box.run(f"pulumi up --yes --skip-preview {ONLY_BUG}")

    assert labels(box)["ffaabb"] == stored | {"color": "ffaabb"}


@since_0_10
def test_private_entries_detect_a_server_and_a_first_value(box):
    open_stack(box, "embedded_rest")
    file = f"label-{labels(box)['00aabb']['id']}.json"

    with label_api(box):
        # The path makes the URL new even if the port is the release's. `uploadUrl` still matches its stored hash.
        box.env["FORGE_URL"] += "/other"
        box.edit(file, "00aabb", "someone else's")
        assert re.search(r"DENOBRIDGE_ACCEPT_SETTINGS=url\s", box.run(f"pulumi preview {ONLY_BUG}", fails=True))
        box.edit(file, "someone else's", "00aabb")

        # Without `created_unreadable`, the object could have the value already, and would only be updated.
        box.edit("Pulumi.yaml", "00aabb", "00aabb, templateName: first")
        assert "1 to replace" in box.run(f"pulumi preview {ONLY_BUG}")


@since_0_10
def test_attempted_values_are_encrypted_and_reverted(box):
    open_stack(box, "embedded_rest")

    with label_api(box):
        # Only `unconfirmedSecrets` shows that the server's size is a secret.
        box.run("pulumi refresh --yes --skip-preview")
        server = resources(box)["failedServer"]
        assert server["inputs"]["size"]["plaintext"] == server["outputs"]["size"]["plaintext"] == "2"

        # Only `unconfirmedInputs` shows that the server may have another password than the state and the program.
        assert labels(box)["ccddee"]["password"] == "second password"
        box.up()

    assert labels(box)["ccddee"]["password"] == "first password"
    assert json.loads(box.read("server-resized.json"))["size"] == 1


def test_try_state(box):
    box.restore("try")
    stored = json.loads(box.read("state.json"))
    box.env["RECORD_TRACE"] = str(box.work / "journal")
    box.run(f"{TRY} --props-file props.json --write-only-props", '{"password": "first password"}')
    assert_contains(json.loads(box.read("state.json")), stored)
    box.run(f"{TRY} --destroy")
    assert re.findall(r"^(?:create|update|delete) .*", box.read("journal"), re.MULTILINE) == ["delete record.json"]


@pytest.mark.parametrize(
    ("scenario", "step", "procedure"),
    [
        ("terraform", "create", "ApplyResourceChange"),
        ("scripts", "create", "Create"),
        ("bridged", "create", "Create"),
        ("bridged", "replace", "Delete"),
        ("bridged", "update", "Update"),
        ("bridged", "import", "Read"),
        ("bridged", "refresh", "Read"),
    ],
)
def test_recording_replays(box, scenario, step, procedure):
    box.restore(scenario)
    recorded = Counter(line.get("procedure") for line in json_lines(box.read(f"{step}.jsonl")))
    replayed = Counter(re.findall(r"^ +same +(\w+)", box.run(f"denobridge replay {step}.jsonl"), re.MULTILINE))
    assert replayed[procedure] == recorded[procedure] > 0


def test_report_events_reach_released_integrations(box):
    box.restore("terraform")
    (report,) = box.work.glob("reports/*.jsonl")
    events = [line for line in json_lines(report.read_text()) if line["kind"] == "event"]
    output = box.run("denobridge integrations check integrations.toml --events", str(report))
    # Each release's policy words its message differently.
    assert re.search("tag it with the team|add a tag for the owning team", output)
    received = [one for one in json_lines(box.read("heard.jsonl")) if one["method"] not in ("initialize", "shutdown")]
    for message, event in zip(received, events, strict=True):
        assert_contains(message, {"method": event["hook"], "params": event["params"]})
