"""Each mistake in a script is reported, and similar, correct use is not."""

import pytest

from scripts.file_package import install, printed
from scripts.host import Instance, Output
from scripts.pulumi_host import PulumiHost

pytestmark = pytest.mark.slow_variants("opentofu", "pulumi")

RESULTS = """\
const State = z.object({ id: z.string().optional(), expiresAt: z.string().nullish() });

export default resource(z.object({ name: z.string() }), State).methods({
  create: () => (CREATED),
  read: () => (READ),
});
"""


def results(created, read="{}"):
    return RESULTS.replace("CREATED", created).replace("READ", read)


def apply_each(host, scripts):
    install(host, scripts)
    program = {name: Instance(name.title(), {"name": name}) for name in scripts}

    return printed(host.apply(program).check()) + printed(host.plan(program).check())


def test_correct_results_are_quiet(host):
    scripts = {
        "converted": results("{ state: { expires_at: 0, expiresAt: null } }"),
        "omitted": results("{ state: { expires_at: 0, expiresAt: undefined } }"),
        "undecided": results("{ state: {} }", "{ exists: undefined, state: {} }"),
        "identified": results('{ id: "7", state: { id: "7" } }'),
    }

    assert "ignored" not in apply_each(host, scripts)


@pytest.mark.warns("A returned value was ignored")
def test_mistaken_results_warn(host):
    scripts = {
        "misspelled": results("{ state: { expires_at: 0 } }"),
        "mistyped": results("{ state: {} }", "{ exists: undefined }"),
        "unidentified": results('{ state: { id: "7" } }'),
    }

    diagnostics = apply_each(host, scripts)

    assert "`expires_at` is not an output" in diagnostics
    assert "must be a boolean" in diagnostics
    assert "the object has a random ID" in diagnostics


FUNCTION = """\
import { FunctionProvider } from "@denobridge/script-sdk";

const token = { parameters: [], returns: z.string().meta({ "x-sensitive": true }) };

export default new FunctionProvider({ token: () => "secret" }, { schema: { token } });
"""


@pytest.mark.warns("cannot hide a function's result")
def test_sensitive_function_warns_only_under_terraform(host):
    install(host, {"tokens": FUNCTION, "thing": results("{ state: {} }")})

    diagnostics = printed(host.plan({"a": Instance("Thing", {"name": "a"})}).check())

    assert ("cannot hide" in diagnostics) != isinstance(host, PulumiHost)


UPLOAD = """\
const Props = z.object({ file: z.string(), build: z.string() }).refine((props) => RULE, "the file is missing");

export default resource(Props).methods({ create() {} });
"""

BUILD = "export default resource(z.object({})).methods({ create: () => void save('site.zip', {}) });"


def test_failed_rule_explains_when_it_waits(host):
    eager = UPLOAD.replace("RULE", "exists(props.file)")
    waiting = UPLOAD.replace("RULE", "props.build && exists(props.file)")
    install(host, {"build": BUILD, "eager": eager, "waiting": waiting})

    def program(kind, build):
        return {"build": Instance("Build", {}), "upload": Instance(kind, {"file": "site.zip", "build": build})}

    known = host.plan(program("Eager", "7")).diagnostics
    assert "the file is missing" in known
    assert "waits for the apply" not in known

    assert "waits for the apply" in host.plan(program("Eager", Output("build", "id"))).diagnostics

    host.apply(program("Waiting", Output("build", "id"))).check()
