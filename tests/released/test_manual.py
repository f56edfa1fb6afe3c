"""The examples of the last release's manual run with the current executable, after the changelog's upgrade steps."""

import pytest
from manual import Difference, Manual, cases
from sandbox import ORDER, RELEASES, REPOSITORY

ARCHIVE = RELEASES / ORDER[-1] / "manual.tar.gz"

# Start with an empty list after each release.
DIFFERENCES: list[Difference] = []


def newest_changes() -> str:
    """Returns the changelog's first section, on one line."""
    section = (REPOSITORY / "CHANGELOG.md").read_text().split("\n## ")[1]
    return " ".join(section.split())


@pytest.mark.slow
@pytest.mark.parametrize("case", sorted({*cases(ARCHIVE), *(difference.case for difference in DIFFERENCES)}))
def test_examples_of_the_last_release_run(case, tmp_path_factory, key_service):
    def failure(edits):
        return Manual(ARCHIVE, tmp_path_factory.mktemp("manual"), key_service).run(case, edits)

    differences = [difference for difference in DIFFERENCES if difference.case == case]
    for difference in differences:
        assert difference.step, f"{difference} has no step"
        assert difference.step in newest_changes(), f"the changelog lacks the step of {difference}"

    problem = failure(differences)
    assert problem is None, problem

    for difference in differences:
        others = [other for other in differences if other is not difference]
        assert failure(others) is not None, f"{difference} no longer occurs"
