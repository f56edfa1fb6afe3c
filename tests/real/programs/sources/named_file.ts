import * as local from "@pulumi/local";
import * as pulumi from "@pulumi/pulumi";
import * as random from "@pulumi/random";

export default function (): void {
  const config = new pulumi.Config();
  const release = config.require("release");
  const suffix = new random.Id("suffix", {
    byteLength: 8,
    keepers: { release },
  }, { deleteBeforeReplace: config.getBoolean("deleteSuffixFirst") });
  new local.File("file", {
    filename: pulumi.concat(config.require("folder"), "/config-", suffix.hex),
    content: release,
  }, { deleteBeforeReplace: config.getBoolean("deleteFileFirst") });
}
