"""Imports objects whose stored rules have empty strings that the provider rejects as inputs."""

import json

import pytest

from harness.servers.moto import Moto


@pytest.mark.guard
def test_import_keeps_every_rule(project, session):
    pulumi, moto = project("aws_network_acl", "aws_route_table"), session.shared(Moto)
    vpc = moto.aws("ec2", "create_vpc", CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
    acl = moto.aws("ec2", "create_network_acl", VpcId=vpc)["NetworkAcl"]["NetworkAclId"]
    table = moto.aws("ec2", "create_route_table", VpcId=vpc)["RouteTable"]["RouteTableId"]
    gateway = moto.aws("ec2", "create_internet_gateway")["InternetGateway"]["InternetGatewayId"]
    blocks = {"CidrBlock": "192.0.2.0/24", "Ipv6CidrBlock": "2001:db8::/32"}
    for number, (kind, block) in enumerate(blocks.items(), 1):
        rule = {"RuleNumber": number, "Protocol": "-1", "RuleAction": "allow", "Egress": False, kind: block}
        moto.aws("ec2", "create_network_acl_entry", NetworkAclId=acl, **rule)
        moto.aws("ec2", "create_route", RouteTableId=table, GatewayId=gateway, **{f"Destination{kind}": block})

    program, output = pulumi.import_resources({"acl": ("aws_network_acl", acl), "table": ("aws_route_table", table)})
    for name, resource in program["resources"].items():
        assert [block for block in blocks.values() if block not in json.dumps(resource)] == [], f"{name}: {output}"
    pulumi.write(**program)
    assert pulumi.preview().check().planned == {}
