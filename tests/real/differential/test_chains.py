"""One fixed chain. The order `go-bridge` stands in for the Go bridge, which takes minutes to build."""

import pytest

from differential import chains
from harness.pulumi import GoBridgeOrder

SEED = 18


@pytest.mark.guard
@pytest.mark.warns("may be lost", "a preview might replace it")
def test_previewed_chain_matches_peers(session):
    comparison = chains.compare(session, SEED, GoBridgeOrder)

    assert comparison.chain.preview and comparison.peers_agree
    assert list(comparison.errors()) == []
