"""Deploys AWS resources to moto with Terraform, for the benchmark of a whole migration.

Prints one line of JSON with the folder and the environment, then keeps the server running until stdin closes.
"""

import argparse
import json
import sys

from harness.session import Session
from harness.workspace import GO_TUNING, Workspace
from migrate.tools import Tools

_ROOT = """
variable "region" {
  default = "us-east-1"
}
provider "aws" {
  region                  = var.region
  s3_use_path_style       = true
  skip_metadata_api_check = true
}
module "service" {
  source = "./service"
  count  = %d
  name   = "service-${count.index}"
}
"""

_SERVICE = """
variable "name" {}
resource "aws_vpc" "this" {
  cidr_block = "10.0.0.0/16"
  tags       = { Name = var.name }
}
resource "aws_subnet" "this" {
  vpc_id     = aws_vpc.this.id
  cidr_block = "10.0.1.0/24"
}
resource "aws_route_table" "this" {
  vpc_id = aws_vpc.this.id
}
resource "aws_route_table_association" "this" {
  route_table_id = aws_route_table.this.id
  subnet_id      = aws_subnet.this.id
}
resource "aws_security_group" "this" {
  name   = var.name
  vpc_id = aws_vpc.this.id
}
resource "aws_s3_bucket" "this" {
  bucket = var.name
}
resource "aws_dynamodb_table" "this" {
  name         = var.name
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}
resource "aws_iam_role" "this" {
  name = var.name
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}
resource "aws_iam_role_policy" "this" {
  role = aws_iam_role.this.name
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "s3:GetObject", Resource = "${aws_s3_bucket.this.arn}/*" }]
  })
}
resource "aws_cloudwatch_log_group" "this" {
  name = var.name
}
"""


def _main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("services", type=int, help="the number of module instances, each with 10 resources")
    args = parser.parse_args()
    with Session() as session, Workspace(session, ["aws_vpc"]) as workspace:
        tools = Tools(workspace)
        tools.write("tf/main.tf", _ROOT % args.services)
        tools.write("tf/service/main.tf", _SERVICE)
        tools.create("tf")
        # Users do not have the settings that speed up the tests.
        for name in (*GO_TUNING, "TF_DISABLE_PLUGIN_TLS", "TF_LOG_SDK", "PULUMI_OPTION_SECRETS_PROVIDER"):
            workspace.env.pop(name, None)
        print(json.dumps({"directory": str(tools.root), "env": dict(workspace.env)}), flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    _main()
