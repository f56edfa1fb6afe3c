import * as notes from "@pulumi/notes";
import * as pulumi from "@pulumi/pulumi";

export default function (): pulumi.Inputs {
  const config = new pulumi.Config();
  const provider = new notes.Provider("notes", {
    permissions: { allow: ["read", "write"] },
  });
  const note = new notes.Note("note", {
    filePath: config.require("file"),
    text: config.require("text"),
  }, { provider });
  return { length: note.textLength };
}
