"""Run seeded sequences and compare denobridge with Terraform and the Go bridge. DENOBRIDGE names the binary to test."""

import argparse
import os
import signal
import sys
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from textwrap import indent

from differential.generate import generate
from differential.rules import RULES
from differential.scenarios import SCENARIOS
from differential.sequence import Sequence
from differential.verdict import Verdict, fill_caches, judge
from harness.session import Session


def seed_range(text: str) -> range:
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def main() -> int:
    parser = argparse.ArgumentParser(prog="cargo xtask differential", description=__doc__)
    parser.add_argument("seeds", nargs="*", type=seed_range, default=[range(1, 201)], help="N or N-M (default: 1-200)")
    parser.add_argument("--scenario", choices=[s.name for s in SCENARIOS], help="skip the seeds of other scenarios")
    parser.add_argument("--jobs", type=int, default=min(2 * (os.cpu_count() or 1), 8), help="concurrent sequences")
    parser.add_argument("--list", action="store_true", help="print the sequences without running them")
    parser.add_argument("--no-cache", action="store_true", help="run the oracles even if their results are cached")
    parser.add_argument("--fill-cache", action="store_true", help="run only the oracles, and cache their results")
    parser.add_argument("--verbose", action="store_true", help="also print the steps of passing sequences")
    options = parser.parse_args()
    generated = (generate(seed) for seeds in options.seeds for seed in seeds)
    sequences = [sequence for sequence in generated if options.scenario in (None, sequence.scenario)]
    if not sequences:
        parser.error("no seed is selected")
    if options.list:
        print("\n".join(sequence.describe() for sequence in sequences))
        return 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    verdicts = _run(sequences, options)
    if not options.fill_cache:
        _summarise(verdicts)
    return int(any(verdict.unexplained for verdict in verdicts))


def _run(sequences: list[Sequence], options: argparse.Namespace) -> list[Verdict]:
    verdicts = []
    with Session() as session:
        pool = ThreadPoolExecutor(options.jobs)
        task = fill_caches if options.fill_cache else judge
        jobs = {pool.submit(task, session, s, use_cache=not options.no_cache): s for s in sequences}
        try:
            for job in as_completed(jobs):
                if error := job.exception():
                    verdict = Verdict(jobs[job], unexplained=["".join(traceback.format_exception(error))])
                else:
                    verdict = job.result()
                verdicts.append(verdict)
                _print(verdict, verbose=options.verbose)
        finally:
            pool.shutdown(cancel_futures=True)
    return verdicts


def _print(verdict: Verdict, *, verbose: bool) -> None:
    sequence = verdict.sequence
    text = verdict.report() if verbose or verdict.unexplained else f"seed {sequence.seed} ({sequence.scenario})"
    if verdict.cut_short is not None:
        text += "\n  cut short because Terraform failed:\n" + indent(verdict.cut_short.strip(), "    | ")
    print("FAILED" if verdict.unexplained else "ok", text, flush=True)


def _summarise(verdicts: list[Verdict]) -> None:
    results = [result for verdict in verdicts for result in verdict.results]
    faults = sum(result.step.may_fail and not result.pulumi.outcome.ok for result in results)
    print(
        f"\n{len(verdicts)} sequences, {len(results)} steps compared, {faults} of them failed or interrupted on purpose"
    )
    episodes, references = sum(v.go_bridge_episodes for v in verdicts), sum(v.go_bridge_references for v in verdicts)
    print(f"{episodes} episodes run under the Go bridge, {references} of them with a correct result to compare with")
    explained = sum((verdict.explained for verdict in verdicts), Counter[str]())
    for rule in RULES:
        print(f"steps with a difference explained by {rule.__name__}: {explained[rule.__name__]}")
    for label, seeds in (
        ("cut short because Terraform failed", [v.sequence.seed for v in verdicts if v.cut_short is not None]),
        ("with unexplained differences", [v.sequence.seed for v in verdicts if v.unexplained]),
    ):
        print(f"seeds {label}: {' '.join(map(str, sorted(seeds))) or 'none'}")


if __name__ == "__main__":
    sys.exit(main())
