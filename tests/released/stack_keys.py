"""Opens stored stacks without the cost of a passphrase, from which every Pulumi command would derive the key again."""

import base64
import functools
import hashlib
import json

from sandbox import Sandbox

# Pulumi's passphrase provider uses PBKDF2 with SHA-256 and this number of iterations.
ITERATIONS = 1_000_000


@functools.cache
def _wrapped_key(passphrase: str, encryption_salt: str) -> str:
    """Derives a stack's key, in the format in which Pulumi stores a key from `tests/support/key_service.py`."""
    salt = base64.b64decode(encryption_salt.split(":")[1])
    key = hashlib.pbkdf2_hmac("sha256", passphrase.encode(), salt, ITERATIONS)

    return base64.b64encode(b"vault:v1:" + base64.b64encode(key)).decode()


def use_key_service(box: Sandbox) -> None:
    """Makes the restored stack get the same key from the key service. Its ciphertexts stay unchanged."""
    stack = json.loads(box.read("stack.json"))
    salt = stack["deployment"]["secrets_providers"]["state"]["salt"]
    key = _wrapped_key(box.env["PULUMI_CONFIG_PASSPHRASE"], salt)
    url = box.env["PULUMI_OPTION_SECRETS_PROVIDER"]

    stack["deployment"]["secrets_providers"] = {"type": "cloud", "state": {"url": url, "encryptedkey": key}}
    (box.work / "stack.json").write_text(json.dumps(stack))
    box.edit("Pulumi.dev.yaml", f"encryptionsalt: {salt}", f"secretsprovider: {url}\nencryptedkey: {key}")
