import signal
from contextlib import ExitStack

import pytest

from harness import printed_warnings
from harness.pulumi import Pulumi
from harness.servers.kubernetes import Kubernetes
from harness.session import Session
from harness.workspace import Workspace

# Prefixes of the tests for lost data and leaked secrets, which `cargo xtask test --extended` runs first.
CRITICAL = (
    "discovery/",
    "migrate/test_behavior.py",
    "migrate/test_provider_settings.py",
    "migrate/test_rehearsal.py",
    "migrate/test_round_trip.py::test_secrets",
    "migrate/test_safety.py",
    "policies/",
    "programs/test_replacement.py",
    "regressions/",
)

# Prefixes of further tests that do not fit into the time limit of CI. Most repeat a test with another tool or language.
SLOW = (
    "differential/test_seeds.py::test_denobridge_matches_oracles[139]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[24]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[25]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[29]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[32]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[3]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[41]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[76]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[88]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[917]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[go-bridge-215]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[go-bridge-26]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[go-bridge-3]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[maintenance-14]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[maintenance-157]",
    "differential/test_seeds.py::test_denobridge_matches_oracles[updates-1]",
    "discovery/test_aws.py::test_code_plans_only_reported_updates[terraform",
    "discovery/test_aws.py::test_code_plans_only_reported_updates[tofu",
    "discovery/test_aws.py::test_existing_project_keeps_its_files_and_names",
    "discovery/test_aws.py::test_explicit_parent_and_timeout",
    "discovery/test_aws.py::test_filters_and_unsearched_types",
    "discovery/test_aws.py::test_finds_what_terraform_query_finds",
    "discovery/test_aws.py::test_inline_rules_have_one_owner",
    "discovery/test_gitea.py::test_code_plans_no_change[yaml",
    "discovery/test_vault.py::test_code_plans_no_change[tofu",
    "discovery/test_vault.py::test_refers_to_managed_objects[yaml",
    "framework/test_gitea.py::test_lifecycle[tofu",
    "framework/test_plugin.py::test_serde_json_has_its_default_behavior",
    "migrate/test_behavior.py::test_aws_network_keeps_its_rules",
    "migrate/test_behavior.py::test_included_types_grow_with_the_project",
    "migrate/test_behavior.py::test_null_arguments_stay_unset",
    "migrate/test_committed_program.py::test_keys_and_outputs[python",
    "migrate/test_committed_program.py::test_keys_and_outputs[typescript",
    "migrate/test_data_sources.py::test_call_waits_for_dependencies[python",
    "migrate/test_data_sources.py::test_call_waits_for_dependencies[typescript",
    "migrate/test_expressions.py::test_next_edit_has_the_same_result[python",
    "migrate/test_expressions.py::test_next_edit_has_the_same_result[typescript",
    "migrate/test_expressions.py::test_pending_change_may_affect_a_derived_attribute",
    "migrate/test_generated_code.py::test_hcl_evaluates_to_the_input",
    "migrate/test_generated_code.py::test_program_evaluates_to_the_input[python",
    "migrate/test_generated_code.py::test_program_evaluates_to_the_input[typescript",
    "migrate/test_generated_code.py::test_program_evaluates_to_the_input[yaml",
    "migrate/test_modules.py::test_round_trip_with_modules[python",
    "migrate/test_modules.py::test_round_trip_with_modules[typescript",
    "migrate/test_references.py::test_computed_strings_follow_their_sources[python",
    "migrate/test_references.py::test_computed_strings_follow_their_sources[typescript",
    "migrate/test_references.py::test_encoded_strings_follow_their_sources[python",
    "migrate/test_references.py::test_encoded_strings_follow_their_sources[typescript",
    "migrate/test_round_trip.py::test_postgresql",
    "migrate/test_round_trip.py::test_secrets_modules_and_lifecycle[tofu",
    "migrate/test_round_trip.py::test_typed_package_and_generic_script",
    "policies/test_enforcement.py::test_denied_change_applies_nothing[pulumi-False",
    "policies/test_enforcement.py::test_denied_change_applies_nothing[terraform-True",
    "policies/test_enforcement.py::test_denied_change_applies_nothing[tofu-True",
    "policies/test_enforcement.py::test_each_change_is_reported_once[tofu",
    "policies/test_enforcement.py::test_policy_covers_adopted_modules",
    "policies/test_pipelines.py::test_conftest_example",
    "policies/test_updates.py::test_program_may_differ_from_its_preview[other",
    "programs/test_compiled_languages.py::test_go_program_needs_plain_results_for_a_sensitive_lookup[plain",
    "programs/test_compiled_languages.py::test_go_program_needs_plain_results_for_a_sensitive_lookup[policy",
    "programs/test_lifecycle.py::test_bridged_provider[python-plain",
    "programs/test_lifecycle.py::test_bridged_provider[python-policy",
    "programs/test_lifecycle.py::test_bridged_provider[typescript",
    "programs/test_lifecycle.py::test_embedded_scripts[python-plain",
    "programs/test_lifecycle.py::test_embedded_scripts[python-policy",
    "programs/test_lifecycle.py::test_embedded_scripts[typescript-policy",
    "programs/test_lifecycle.py::test_script_package[python-plain",
    "programs/test_lifecycle.py::test_script_package[typescript-plain",
    "programs/test_lifecycle.py::test_script_package[typescript-policy",
    "programs/test_replacement.py::test_false_creates_the_dependent_first[python-plain",
    "programs/test_replacement.py::test_false_creates_the_dependent_first[typescript-plain",
    "programs/test_replacement.py::test_false_creates_the_dependent_first[typescript-policy",
    "programs/test_replacement.py::test_random_id_is_created_first_by_default[python-plain",
    "programs/test_replacement.py::test_random_id_is_created_first_by_default[python-policy",
    "programs/test_replacement.py::test_random_id_is_created_first_by_default[typescript-policy",
    "programs/test_replacement.py::test_true_deletes_first[python-plain",
    "programs/test_replacement.py::test_true_deletes_first[typescript-plain",
    "programs/test_replacement.py::test_true_deletes_first[typescript-policy",
    "scripts/test_gitea.py::test_create_import_drift_and_destroy[opentofu",
    "scripts/test_gitea.py::test_create_import_drift_and_destroy[terraform",
    "scripts/test_glue.py::test_create_change_fail_and_destroy[opentofu",
    "scripts/test_openapi.py::test_guide",
    "scripts/test_properties.py::test_generated_resources[opentofu",
    "scripts/test_properties.py::test_generated_resources[pulumi",
    "scripts/test_values.py::test_server_holds_configuration[pulumi",
    "scripts/test_vault.py::test_upgrade_import_drift_and_destroy[opentofu",
    "scripts/test_vault.py::test_upgrade_import_drift_and_destroy[pulumi",
)


# The tests marked `languages` compile many SDKs.
LANGUAGES_TIMEOUT_SECONDS = 3600


def pytest_configure():
    # A shell starts background jobs with SIGINT ignored. Their children inherit that, but not a handler.
    signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_addoption(parser):
    parser.addoption("--aws-stack", metavar="FILE", help="reuse the stack of `python3 -m regressions.aws_stack FILE`")
    parser.addoption("--first-seed", type=int, default=0, help="the seed of the first generated package in `sdks`")


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items):
    for item in items:
        if item.nodeid.startswith(SLOW):
            item.add_marker(pytest.mark.slow)
        if item.nodeid.startswith(CRITICAL) and not item.get_closest_marker("slow"):
            item.add_marker(pytest.mark.critical)
        if item.get_closest_marker("languages"):
            item.add_marker(pytest.mark.timeout(LANGUAGES_TIMEOUT_SECONDS))


@pytest.fixture(autouse=True)
def reject_unexpected_warnings(request):
    """Covers the commands of the test and of the fixtures that were set up for it."""
    yield

    expected = [pattern for marker in request.node.iter_markers("warns") for pattern in marker.args]
    unexpected = printed_warnings.take_unexpected(expected)

    if unexpected:
        hint = "hint: fix a false warning, or expect a true one with `@pytest.mark.warns(PATTERN)`"
        pytest.fail("\n".join(["unexpected warnings:", *unexpected, hint]), pytrace=False)


@pytest.fixture(scope="session")
def session():
    with Session() as session:
        yield session


@pytest.fixture
def project(session):
    """Creates a Pulumi project for the given Terraform resource types."""
    with ExitStack() as workspaces:
        yield lambda *types: Pulumi(workspaces.enter_context(Workspace(session, types)))


@pytest.fixture
def kubernetes(session):
    return session.shared(Kubernetes)
