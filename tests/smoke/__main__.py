"""Test a denobridge executable with the `deno`, `tofu` and `pulumi` on PATH. The suite needs no network access."""

import argparse
import io
import shutil
import sys
import tempfile
import time
import traceback
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "sandbox"))

from commands import Failure
from steps import STEPS, Step
from workspace import Workspace


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python tests/smoke", description=__doc__)
    parser.add_argument("--denobridge", type=Path, required=True, metavar="PATH", help="the executable to test")
    parser.add_argument("--keep", action="store_true", help="keep the temporary folder, which has each command's log")
    parser.add_argument("--emulator", choices=["qemu", "wine"], help="set by `cargo xtask platforms`")
    parser.add_argument(
        "--step",
        action="append",
        choices=[step.name for step in STEPS],
        metavar="NAME",
        help="run only this step and the steps that it needs; may be repeated",
    )

    return parser.parse_args()


def select_steps(names: list[str] | None) -> list[Step]:
    if not names:
        return STEPS

    selected = set(names)
    for step in reversed(STEPS):
        if step.name in selected:
            selected.update(step.needs)

    return [step for step in STEPS if step.name in selected]


def reason_not_to_run(step: Step, workspace: Workspace, passed: set[str]) -> str | None:
    if step.windows_only and not workspace.is_windows:
        return "applies only to Windows"

    if step.wine_limit and workspace.is_wine:
        return step.wine_limit

    missing = [name for name in step.needs if name not in passed]
    return f"needs {', '.join(missing)}" if missing else None


def run_steps(steps: list[Step], workspace: Workspace) -> bool:
    """Print a line for every step, including those that do not run. Return whether no step failed."""
    passed: set[str] = set()
    failures = 0

    for step in steps:
        if reason := reason_not_to_run(step, workspace, passed):
            print(f"NOT RUN  {step.name}: {reason}")
            continue

        started = time.monotonic()
        try:
            step.run(workspace)
        except Failure, OSError:
            failures += 1
            print(f"FAILED   {step.name}\n{traceback.format_exc()}")
        else:
            passed.add(step.name)
            print(f"ok       {step.name} ({time.monotonic() - started:.0f} s)")

    print(f"{len(passed)} passed, {failures} failed, {len(steps) - len(passed) - failures} not run")
    return failures == 0


def main() -> int:
    arguments = parse_arguments()

    # On Windows, redirected output defaults to a code page that cannot encode the tools' messages.
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(encoding="utf-8", line_buffering=True)

    root = Path(tempfile.mkdtemp(prefix="smoke é ")).resolve()
    try:
        workspace = Workspace(root, arguments.denobridge, arguments.emulator)
        return 0 if run_steps(select_steps(arguments.step), workspace) else 1
    except Failure as error:
        print(f"error: {error}", file=sys.stderr)
        return 2
    finally:
        if arguments.keep:
            print(f"kept {root}")
        else:
            shutil.rmtree(root, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
