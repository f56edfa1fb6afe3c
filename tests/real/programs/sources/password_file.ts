import * as local from "@pulumi/local";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

export default function (): pulumi.Inputs {
  const config = new pulumi.Config();
  const password = new random.Password("password", {
    length: config.requireNumber("length"),
    special: false,
  });
  const file = new local.File("file", {
    filename: config.require("file"),
    content: password.result,
    filePermission: "0600",
  });
  return { password: password.result, permission: file.filePermission };
}
