"""denobridge and OpenTofu must accept the same certificate chains from a provider mirror on loopback."""

import shlex
import ssl
import threading
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from harness.sandbox import denobridge_binary, tool

PROVIDER = "registry.invalid/acme/null"
CA = "basicConstraints=critical,CA:TRUE"
NOT_CA = "basicConstraints=CA:FALSE"
NAME = "subjectAltName=DNS:localhost"
CLIENT_ONLY = "extendedKeyUsage=clientAuth"
ANY_USAGE = "extendedKeyUsage=anyExtendedKeyUsage"
UNKNOWN_CRITICAL = "1.2.3.4=critical,ASN1:NULL"
POLICY = "certificatePolicies=1.2.3.4"
OTHER_POLICY = "certificatePolicies=1.2.3.5"
ANY_POLICY = "certificatePolicies=2.5.29.32.0"
REQUIRE_POLICY = "policyConstraints=critical,requireExplicitPolicy:0"
MAP_POLICY = "policyMappings=critical,1.2.3.4:1.2.3.5"
EXPIRED = "-days -1"
PSS = "-sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest"


@dataclass(frozen=True)
class Certificate:
    extensions: tuple[str, ...]
    key: str = "P-256"
    # The options of `openssl x509` with which the issuer signs this certificate.
    options: str = ""
    # Whether the certificate is in SSL_CERT_FILE. If none is marked, the first of the chain is trusted.
    trusted: bool = False


def ca(*extensions, **options):
    return Certificate((CA, *extensions), **options)


def server(*extensions, **options):
    return Certificate((NAME, *extensions), **options)


def raw(*extensions, **options):
    return Certificate(extensions, **options)


def names(alternatives):
    return raw(f"subjectAltName={alternatives}")


def constrained(constraints):
    return ca(f"nameConstraints=critical,{constraints}")


# Each certificate issues the next one.
ACCEPTED = {
    "plain": [ca(), server()],
    "self-signed": [server(NOT_CA)],
    "self-signed authority": [server(CA)],
    "server is an authority": [ca(), server(CA)],
    "trusted server with an invalid issuer": [raw(NOT_CA), server(options="-sha1", trusted=True)],
    "trusted intermediate under an expired root": [ca(options=EXPIRED), ca(trusted=True), server()],
    "version 1 root": [raw(), server()],
    "long chain": [*[ca()] * 9, server()],
    "path length reached": [raw(f"{CA},pathlen:1"), ca(), server()],
    "P-256 with SHA-512": [ca(), server(options="-sha512")],
    "P-384 with SHA-512": [ca(key="P-384"), server(options="-sha512")],
    "P-521 with SHA-256": [ca(key="P-521"), server(key="P-521")],
    "Ed25519": [ca(key="ed25519"), server(key="ed25519")],
    "RSA-PSS": [ca(key="rsa:2048"), server(key="rsa:2048", options=PSS)],
    "RSA-1024": [ca(key="rsa:1024"), server(key="rsa:1024", options="-sha384")],
    "RSA-4096": [ca(key="rsa:4096"), server(options="-sha512")],
    "critical policies": [ca(), server("certificatePolicies=critical,1.2.3.4")],
    "any usage": [ca(), ca(ANY_USAGE), server(ANY_USAGE)],
    "required policy": [ca(), ca(ANY_POLICY, REQUIRE_POLICY), server(POLICY)],
    "mapped policy": [ca(), ca(POLICY, REQUIRE_POLICY, MAP_POLICY), server(OTHER_POLICY)],
    "uppercase name": [ca(), names("DNS:LOCALHOST")],
    "permitted names": [
        constrained("permitted;DNS:localhost,permitted;IP:127.0.0.0/255.0.0.0,permitted;URI:.a.invalid"),
        names("DNS:localhost,DNS:a.localhost,IP:127.0.0.1,URI:https://u@b.a.invalid:1/c,email:a@b.invalid"),
    ],
}

# The string is part of denobridge's error.
REFUSED = {
    "untrusted root": ("trusted", [ca(), server()]),
    "issued by a trusted server": ("not a certificate authority", [raw(NOT_CA), server()]),
    "root without basic constraints": ("not a certificate authority", [names("DNS:a.invalid"), server()]),
    "issued by a server": ("not a certificate authority", [ca(), raw(NOT_CA), server()]),
    "version 1 intermediate": ("not a certificate authority", [ca(), raw(), server()]),
    "root cannot sign": ("keyCertSign", [ca("keyUsage=digitalSignature"), server()]),
    "intermediate cannot sign": ("keyCertSign", [ca(), ca("keyUsage=digitalSignature"), server()]),
    "expired root": ("expired", [ca(options=EXPIRED), server()]),
    "expired intermediate": ("expired", [ca(), ca(options=EXPIRED), server()]),
    "expired trusted server": ("expired", [server(options=EXPIRED)]),
    "root for clients": ("server authentication", [ca(CLIENT_ONLY), server()]),
    "trusted server for clients": ("server authentication", [server(CLIENT_ONLY)]),
    "root path length": ("path length", [raw(f"{CA},pathlen:0"), ca(), server()]),
    "intermediate path length": ("path length", [ca(), raw(f"{CA},pathlen:0"), ca(), server()]),
    "unknown extension in the root": ("1.2.3.4", [ca(UNKNOWN_CRITICAL), server()]),
    "unknown extension in the server": ("1.2.3.4", [ca(), server(UNKNOWN_CRITICAL)]),
    "critical key identifier": ("critical", [ca(), server("subjectKeyIdentifier=critical,hash")]),
    "negative serial number": ("serial number", [ca(), server(options="-set_serial -5")]),
    "SHA-1": ("signature algorithm", [ca(), server(options="-sha1")]),
    "other name": ("a.invalid", [ca(), names("DNS:a.invalid")]),
    "bare wildcard": ("not valid for localhost", [ca(), names("DNS:*")]),
    "no names": ("not valid for localhost", [ca(), raw(NOT_CA)]),
    "name not permitted": ("name constraints", [constrained("permitted;DNS:host"), server()]),
    "only subdomains permitted": ("name constraints", [constrained("permitted;DNS:.localhost"), server()]),
    "name excluded": ("name constraints", [ca(), constrained("excluded;DNS:localhost"), server()]),
    "wildcard covers an excluded name": (
        "name constraints",
        [constrained("excluded;DNS:a.b.invalid"), names("DNS:localhost,DNS:*.b.invalid")],
    ),
    "address not permitted": (
        "name constraints",
        [constrained("permitted;IP:10.0.0.0/255.0.0.0"), names("DNS:localhost,IP:127.0.0.1")],
    ),
    "email excluded": (
        "name constraints",
        [constrained("excluded;email:b.invalid"), names("DNS:localhost,email:a@b.invalid")],
    ),
    "intermediate's name not permitted": (
        "name constraints",
        [constrained("permitted;DNS:localhost"), ca("subjectAltName=DNS:a.invalid"), server()],
    ),
    "unsupported constraint": ("critical extension", [constrained("permitted;RID:1.2.3"), server()]),
    "malformed constraint": ("malformed", [ca(), ca("2.5.29.30=DER:30:05:A0:03:02:01:01"), server()]),
    "required policy missing": ("policy", [ca(), ca(POLICY, REQUIRE_POLICY), server(OTHER_POLICY)]),
    "policy mapped away": ("policy", [ca(), ca(POLICY, REQUIRE_POLICY, MAP_POLICY), server(POLICY)]),
    "any policy inhibited": ("policy", [ca(), ca(POLICY, REQUIRE_POLICY, "inhibitAnyPolicy=0"), server(ANY_POLICY)]),
}


def issue(session, folder, chain):
    """Writes 0.pem, 0.key, 1.pem and so on. Returns the certificates in PEM format."""
    for index, certificate in enumerate(chain):
        key = certificate.key
        key = f"ec -pkeyopt ec_paramgen_curve:{key}" if key.startswith("P-") else key
        signer = f"-CA {index - 1}.pem -CAkey {index - 1}.key" if index else "-key 0.key"
        (folder / "extensions").write_text("\n".join(certificate.extensions))
        extensions = "-extfile extensions" if certificate.extensions else ""
        options = certificate.options
        if options == EXPIRED and "-not_after" in session.run(["sh", "-c", "openssl x509 -help 2>&1"]):
            # The versions of OpenSSL that have these options reject a negative lifetime.
            options = "-not_before 20000101000000Z -not_after 20010101000000Z"
        for arguments in [
            f"req -new -newkey {key} -nodes -subj /CN=certificate-{index} -keyout {index}.key -out request",
            f"x509 -req -in request {signer} {extensions} {options} -out {index}.pem",
        ]:
            session.run(["openssl", *shlex.split(arguments)], cwd=folder)
        if not extensions and "Version: 1" not in session.run(
            ["openssl", "x509", "-text", "-in", folder / f"{index}.pem"]
        ):
            pytest.skip("this version of OpenSSL cannot create version 1 certificates")
    return [(folder / f"{index}.pem").read_text() for index in range(len(chain))]


@contextmanager
def serve(context):
    """Yields the port and the list of requested paths."""
    requests = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            requests.append(self.path)
            self.send_error(404)

        def log_message(self, *_):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as mirror:
        mirror.socket = context.wrap_socket(mirror.socket, server_side=True)
        threading.Thread(target=mirror.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield mirror.server_port, requests
        finally:
            mirror.shutdown()


def connect(session, chain, *, is_trusted=True, version=ssl.TLSVersion.TLSv1_3):
    """Returns whether OpenTofu and denobridge each sent a request, and denobridge's error."""
    folder = session.mkdir("certificates")
    issued = issue(session, folder, chain)
    trusted = [pem for pem, certificate in zip(issued, chain, strict=True) if certificate.trusted] or issued[:1]
    if not is_trusted:
        # This root has the same subject, but another key.
        trusted = issue(session, session.mkdir("namesake"), chain[:1])
    (folder / "trusted.pem").write_text("".join(trusted))
    (folder / "chain.pem").write_text("".join(reversed(issued[1:] or issued)))
    (folder / "main.tf").write_text(f'terraform {{\nrequired_providers {{\nnull = {{ source = "{PROVIDER}" }}\n}}\n}}')
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.maximum_version = version
    context.load_cert_chain(folder / "chain.pem", folder / f"{len(chain) - 1}.key")
    env = session.env | {
        "SSL_CERT_FILE": str(folder / "trusted.pem"),
        "SSL_CERT_DIR": str(session.mkdir("empty")),
        "TF_CLI_CONFIG_FILE": str(folder / "cli.tfrc"),
        "TF_REGISTRY_DISCOVERY_RETRY": "0",
    }
    connected = []
    with serve(context) as (port, requests):
        method = f'network_mirror {{\nurl = "https://localhost:{port}/"\n}}'
        (folder / "cli.tfrc").write_text(f"provider_installation {{\n{method}\n}}\n")
        for command in [[tool("bin/tofu"), "init"], [denobridge_binary(), "wrap", PROVIDER, "--version", "1.0.0"]]:
            requests.clear()
            result = session.execute(command, cwd=folder, env=env, succeeds=None)
            connected.append(bool(requests))
    return connected, result.stderr


@pytest.mark.slow
@pytest.mark.parametrize("name", ACCEPTED)
def test_accepts_valid_chains(session, name):
    connected, error = connect(session, ACCEPTED[name])
    assert connected == [True, True], error


@pytest.mark.slow
@pytest.mark.parametrize("key", ["P-256", "P-384", "rsa:1024", "rsa:2048", "ed25519"])
def test_accepts_valid_chains_over_tls_1_2(session, key):
    chain = [ca(), server("certificatePolicies=critical,1.2.3.4", key=key)]
    connected, error = connect(session, chain, version=ssl.TLSVersion.TLSv1_2)
    assert connected == [True, True], error


@pytest.mark.guard
@pytest.mark.parametrize("name", REFUSED)
def test_refuses_invalid_chains(session, name):
    reason, chain = REFUSED[name]
    is_trusted = name != "untrusted root"
    connected, error = connect(session, chain, is_trusted=is_trusted)
    assert connected == [False, False], error
    assert reason in error
    assert "hint:" in error
    assert ("set SSL_CERT_FILE" in error) != is_trusted
