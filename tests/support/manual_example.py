"""Runs the marked examples of a page of the manual. `tests/README.md` describes the marks.

`script PAGE` prints the examples as a shell script. `compare TEXT` fails unless stdin contains the output `TEXT`.
"""

import re
import shlex
import sys
from pathlib import Path

SETUP = r"^<!-- setup\n(?P<setup>.*?)^-->$"
EXAMPLE = r"^<!-- example(?P<fails> fails)?(?:: (?P<file>\S+))? -->\n```(?P<language>\w*)\n(?P<code>.*?)^```$"
MARKED_BLOCK = re.compile(f"{SETUP}|{EXAMPLE}", re.MULTILINE | re.DOTALL)

# Colors, and the frame that Terraform draws around a diagnostic.
DECORATION = re.compile(r"\x1b\[[\d;]*m|[│╷╵]")


def run_commands(code: str, fails: bool) -> str:
    """A subshell would lose `cd` and `export`, so a trap records a failure."""
    message = shlex.quote(f"expected {'a failure' if fails else 'success'} from:\n{code}")
    return f"""
set +e
has_failed=0
trap 'has_failed=1' ERR
{{
{code}}} > "$SANDBOX/example.log" 2>&1 < /dev/null
trap - ERR
set -e
[ "$has_failed" = {int(fails)} ] || fail {message}"$(cat "$SANDBOX/example.log")"
"""


def header_path(code: str) -> str:
    header = re.match(r"(?://|#) ([\w./-]+)\n", code)
    if header is None:
        sys.exit(f"this example does not name its file:\n{code}")
    return header[1]


def write_file(name: str | None, code: str) -> str:
    path = Path(name or header_path(code))
    return f"mkdir -p {path.parent}\nprintf %s {shlex.quote(code)} > {path}\n"


def translate(block: re.Match[str]) -> str:
    if block["setup"]:
        return run_commands(block["setup"], fails=False)
    if block["language"] == "sh" and not block["file"]:
        return run_commands(block["code"], fails=bool(block["fails"]))
    if block["language"] == "text" and not block["file"]:
        return f'python3 {shlex.quote(__file__)} compare {shlex.quote(block["code"])} < "$SANDBOX/example.log"\n'
    return write_file(block["file"], block["code"])


def print_script(page: str) -> None:
    text = Path(page).read_text()
    blocks = list(MARKED_BLOCK.finditer(text))
    if not blocks or len(blocks) != len(re.findall(r"^ *<!-- (?:example|setup)", text, re.MULTILINE)):
        sys.exit(f"{page} has no examples, or a malformed mark")

    print("".join(map(translate, blocks)))


def normalize(text: str) -> str:
    return " ".join(DECORATION.sub("", text).split())


def compare(expected: str) -> None:
    """Each line must appear in order. `…` stands for any text, and line wrapping does not matter."""
    output = sys.stdin.read()
    remaining = normalize(output)

    for fragment in map(normalize, re.split("[\n…]", expected)):
        if fragment not in remaining:
            sys.exit(f"the output lacks {fragment!r}:\n{output}")
        remaining = remaining[remaining.index(fragment) + len(fragment) :]


if __name__ == "__main__":
    {"script": print_script, "compare": compare}[sys.argv[1]](sys.argv[2])
