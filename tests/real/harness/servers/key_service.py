"""The secrets provider of the tests' Pulumi stacks."""

from isolation import key_service

from harness.sandbox import Sandbox


class KeyService:
    def __init__(self, sandbox: Sandbox) -> None:
        self.env = sandbox.enter_context(key_service())
