"""Run seeded sequences and compare denobridge with Terraform and the Go bridge. DENOBRIDGE names the binary to test."""

import argparse
import os
import signal
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed
from functools import partial
from textwrap import indent

from differential import chains, same_steps
from differential.generate import generate
from differential.rules import RULES
from differential.scenarios import SCENARIOS
from differential.sequence import Sequence, Suite
from differential.trouble import compare as trouble_compare
from differential.trouble import generate as trouble_generate
from differential.verdict import Verdict, fill_caches, judge
from harness.session import Session


def seed_range(text: str) -> range:
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def main() -> int:
    parser = argparse.ArgumentParser(prog="cargo xtask differential", description=__doc__)
    parser.add_argument("seeds", nargs="*", type=seed_range, default=[range(1, 201)], help="N or N-M (default: 1-200)")
    parser.add_argument("--suite", type=Suite, choices=list(Suite), default=Suite.EDITS, help="default: edits")
    parser.add_argument("--chains", action="store_true", help="replace the first of three objects instead of a suite")
    parser.add_argument("--trouble", action="store_true", help="edit between outside changes instead of a suite")
    parser.add_argument("--scenario", choices=_scenario_names(), help="skip the seeds of other scenarios")
    parser.add_argument("--jobs", type=int, default=min(2 * (os.cpu_count() or 1), 8), help="concurrent sequences")
    parser.add_argument("--list", action="store_true", help="print the sequences without running them")
    parser.add_argument("--no-cache", action="store_true", help="run the oracles even if their results are cached")
    parser.add_argument("--fill-cache", action="store_true", help="run only the oracles, and cache their results")
    parser.add_argument("--verbose", action="store_true", help="also print the steps of passing sequences")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if options.chains:
        return _compare_chains([seed for seeds in options.seeds for seed in seeds], options.jobs)
    if options.trouble:
        return _compare_trouble(parser, options)

    generated = (generate(seed, options.suite) for seeds in options.seeds for seed in seeds)
    sequences = [sequence for sequence in generated if options.scenario in (None, sequence.scenario)]
    if not sequences:
        parser.error("no seed is selected")
    if options.list:
        print("\n".join(sequence.describe() for sequence in sequences))
        return 0
    verdicts = _run(sequences, options)
    if not options.fill_cache:
        _summarise(verdicts, options.suite)
    return int(any(verdict.unexplained for verdict in verdicts))


def _scenario_names() -> list[str]:
    scenarios = [scenario.name for scenario in SCENARIOS]
    return list(dict.fromkeys([*scenarios, *(scenario.name for scenario, _ in trouble_generate.ROTATION)]))


def _compare_trouble(parser: argparse.ArgumentParser, options: argparse.Namespace) -> int:
    generated = (trouble_generate.generate(seed) for seeds in options.seeds for seed in seeds)
    sequences = [sequence for sequence in generated if options.scenario in (None, sequence.scenario.name)]
    if not sequences:
        parser.error("no seed is selected")
    if options.list:
        print("\n".join(sequence.describe() for sequence in sequences))
        return 0

    comparisons = []
    with Session() as session, ThreadPoolExecutor(options.jobs) as pool:
        for comparison in pool.map(partial(trouble_compare.compare, session), sequences):
            comparisons.append(comparison)
            is_detailed = options.verbose or comparison.errors or comparison.cut_short
            text = comparison.report() if is_detailed else comparison.sequence.title
            print("FAILED" if comparison.errors else "ok", text, flush=True)

    failed = [str(item.sequence.seed) for item in comparisons if item.errors]
    cut_short = [str(item.sequence.seed) for item in comparisons if item.cut_short]
    print(f"\n{len(comparisons)} sequences, {sum(len(item.actual) for item in comparisons)} steps compared")
    print(f"seeds cut short by the peer: {' '.join(cut_short) or 'none'}")
    print(f"seeds with errors: {' '.join(failed) or 'none'}")
    return int(bool(failed))


def _compare_chains(seeds: list[int], jobs: int) -> int:
    comparisons = []
    with Session() as session, ThreadPoolExecutor(jobs) as pool:
        for comparison in pool.map(partial(chains.compare, session), seeds):
            comparisons.append(comparison)
            errors = [indent(error, "  ") for error in comparison.errors()]
            print(f"{'FAILED' if errors else 'ok'} {comparison.chain}", *errors, sep="\n", flush=True)

    kept = sum(item.peers_keep_data for item in comparisons)
    agreed = sum(item.chain.preview and item.peers_agree for item in comparisons)
    failed = sum(any(item.errors()) for item in comparisons)
    print(f"\n{len(seeds)} chains, {failed} with errors")
    print(f"both peers keep the data in {kept}, and agree on the result of {agreed} previewed updates")
    return int(failed > 0)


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


def _summarise(verdicts: list[Verdict], suite: Suite) -> None:
    records = [step["denobridge"] for verdict in verdicts for step in verdict.records]
    failures = sum(not record.outcome.ok for record in records)
    writes = sum(len(record.writes) for record in records)
    print(f"\n{len(verdicts)} sequences, {len(records)} steps compared, {failures} of them failed or interrupted")
    print(f"{writes} writes logged")

    if suite is Suite.GO_BRIDGE:
        equal = sum(not verdict.explained and not verdict.unexplained for verdict in verdicts)
        print(f"{equal} sequences with exactly the Go bridge's steps")
        for name in (rule.__name__ for rule in same_steps.RULES):
            _print_seeds(f"with a difference explained by {name}", [v for v in verdicts if v.explained[name]])
    else:
        episodes = sum(verdict.go_bridge_episodes for verdict in verdicts)
        references = sum(verdict.go_bridge_references for verdict in verdicts)
        print(f"{episodes} episodes run under the Go bridge, {references} with a correct result to compare with")
        for name in (rule.__name__ for rule in RULES):
            print(f"steps with a difference explained by {name}: {sum(v.explained[name] for v in verdicts)}")
        _print_seeds("cut short because Terraform failed", [v for v in verdicts if v.cut_short is not None])

    _print_seeds("with unexplained differences", [verdict for verdict in verdicts if verdict.unexplained])


def _print_seeds(label: str, verdicts: list[Verdict]) -> None:
    seeds = sorted(verdict.sequence.seed for verdict in verdicts)
    print(f"seeds {label}: {' '.join(map(str, seeds)) or 'none'}")


if __name__ == "__main__":
    sys.exit(main())
