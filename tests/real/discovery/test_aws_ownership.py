"""Objects that several resource types can manage, and secrets that the AWS provider does not mark."""

import json

import pytest

from discovery.importer import Importer, with_status
from harness.servers.moto import Moto

SETTINGS = ["--setting=skip_metadata_api_check=true", "--setting=max_retries=1"]
TRUST = {
    "Version": "2012-10-17",
    "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}}],
}
OLDER_TYPES = """
provider "aws" { skip_metadata_api_check = true }
resource "aws_vpc" "this" { cidr_block = "10.1.0.0/16" }
resource "aws_alb_target_group" "this" {
  port     = 80
  protocol = "HTTP"
  vpc_id   = aws_vpc.this.id
}
resource "aws_security_group" "this" { vpc_id = aws_vpc.this.id }
resource "aws_security_group_rule" "this" {
  security_group_id = aws_security_group.this.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 80
  to_port           = 80
  cidr_blocks       = ["10.2.0.0/16", "10.3.0.0/16"]
}
resource "aws_iam_policy_attachment" "this" {
  name       = "all"
  roles      = ["first"]
  policy_arn = "%(policy)s"
}
resource "aws_iam_user" "this" { name = "second" }
resource "aws_iam_user_policy_attachment" "this" {
  user       = aws_iam_user.this.name
  policy_arn = "%(other)s"
}
"""


@pytest.fixture
def moto(own_session):
    return own_session.shared(Moto)


@pytest.fixture
def tools(tools_for):
    return tools_for("aws_vpc")


@pytest.mark.guard
def test_skips_objects_that_another_type_manages(tools, moto):
    document = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]})
    arns = {
        name: moto.aws("iam", "create_policy", PolicyName=name, PolicyDocument=document)["Policy"]["Arn"]
        for name in ("policy", "other")
    }
    for name in ("first", "second"):
        moto.aws("iam", "create_role", RoleName=name, AssumeRolePolicyDocument=json.dumps(TRUST))
    moto.aws("iam", "attach_role_policy", RoleName="second", PolicyArn=arns["other"])
    tools.write("project/main.tf", OLDER_TYPES % arns)
    tools.create("project")
    rule = {"IpProtocol": "tcp", "FromPort": 22, "ToPort": 22, "IpRanges": [{"CidrIp": "10.2.0.0/16"}]}
    group = tools.instances("project")["aws_security_group.this"]["attributes"]["id"]
    added = moto.aws("ec2", "authorize_security_group_ingress", GroupId=group, IpPermissions=[rule])

    types = "aws_lb_target_group,aws_vpc_security_group_ingress_rule,aws_iam_role_policy_attachment"
    report = Importer(tools, "aws").scan(f"--type={types}")
    new = [found["identity"].get("role") or found["identity"]["id"] for found in with_status(report, "import")]
    assert new == ["second", added["SecurityGroupRules"][0]["SecurityGroupRuleId"]]
    assert len(report["objects"]) == 6


@pytest.mark.guard
@pytest.mark.warns("omits a value in `primary_network_interface`")
def test_instance_owns_its_root_volume(tools, moto):
    (instance,) = moto.aws("ec2", "run_instances", ImageId="ami-12345678", MinCount=1, MaxCount=1)["Instances"]
    volume = moto.aws("ec2", "create_volume", AvailabilityZone="us-east-1a", Size=3)["VolumeId"]
    moto.aws("ec2", "attach_volume", InstanceId=instance["InstanceId"], VolumeId=volume, Device="/dev/sdf")
    importer = Importer(tools, "aws")
    output = importer.write(*SETTINGS, "--type=aws_instance,aws_ebs_volume,aws_volume_attachment")
    assert "3 to import, 0 already managed, 0 excluded, 2 left out" in output
    assert volume in importer.code()
    assert ("root_block_device" in importer.code(), "ebs_block_device" in importer.code()) == (True, False)


@pytest.mark.slow
def test_list_of_names_has_references(tools, moto):
    moto.aws("iam", "create_group", GroupName="devs")
    moto.aws("iam", "create_user", UserName="member")
    moto.aws("iam", "add_user_to_group", GroupName="devs", UserName="member")
    tools.write("ids.txt", "aws_iam_group devs\naws_iam_user_group_membership member/devs\n")
    importer = Importer(tools, "aws")
    importer.write(*SETTINGS, "--ids=ids.txt")
    assert "groups = [aws_iam_group.devs.name]" in importer.code()


@pytest.mark.guard
def test_environment_variables_stay_secret(tools, moto):
    environment = {"DB_PASSWORD": "hidden-in-pair", "MODE": "fast"}
    for family, variables in (("pair", environment), ("url", {"DB": "postgres://app:hidden-in-url@db/app"})):
        container = {"name": "app", "image": "app", "memory": 128}
        container["environment"] = [{"name": name, "value": value} for name, value in variables.items()]
        moto.aws("ecs", "register_task_definition", family=family, containerDefinitions=[container])
    importer = Importer(tools, "aws", "tofu")
    assert "2 to import" in importer.write(*SETTINGS, "--type=aws_ecs_task_definition")
    assert importer.leaks("hidden-in-pair", "hidden-in-url") == []
    assert importer.changes() == {}
