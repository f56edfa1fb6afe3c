name: secrets
runtime: yaml
# What is secret here and given to a provider's configuration is what every other position is tried with: who sees none of it
# anywhere has it from nowhere.
config:
  token: { type: string, secret: true }
  password: { type: string, secret: true }
  fails: { type: string, default: nothing }
  before: { type: string, default: "" }
resources:
  scripts:
    type: pulumi:providers:denobridge
    properties: { sensitiveConfig: { token: "${token}" } }
  # Its id is made of its name.
  named:
    type: everything:Life
    properties: { name: "${token}", note: "a note on ${token}", passwordWo: "${password}", passwordWoVersion: 1 }
  all:
    type: everything:Everything
    properties:
      secret: canary-sensitive
      text: a text with ${token} in it
      texts: [a list, "with ${token} and canary-sensitive"]
      labels: { value: { "fn::toBase64": "${token}" } }
      pair: { left: "${token}", right: 1 }
      anything: { password: canary-by-its-name, plain: canary-sensitive, deep: [{ inner: "${token}" }] }
      nestedSingle: { name: single, secret: canary-in-single }
      nestedLists: [{ name: list, secret: canary-in-list }]
      nestedSets: [{ name: set, secret: canary-in-set }]
      nestedMap: { map: { name: map, secret: canary-in-map } }
      listeners:
        - { port: 1, paths: ["/${token}"], options: [{ key: header, value: canary-sensitive }] }
  # A secret of Pulumi's that no provider knows as one.
  leaks:
    type: denobridge:Script
    properties:
      path: ../scripts/leaks.ts
      props: { fails: "${fails}", told: "${token}", wrapped: { "fn::secret": canary-wrapped } }
      writeOnlyProps: { password: "${password}" }
    options: { provider: "${scripts}" }
  spills:
    type: denobridge:Script
    properties: { path: ../scripts/spills.ts, permissions: { allow: [read] } }
    options: { provider: "${scripts}" }
variables:
  found:
    fn::invoke:
      function: everything:getLookup
      # The ID is unknown in the first preview. A lookup would fail there, and Pulumi would cancel the other calls.
      arguments: { name: { "fn::select": [0, ["${before}${named.name}", "${named.id}"]] } }
  borrowed:
    fn::invoke: { function: "everything:openToken", arguments: { owner: "${token}" } }
  read:
    fn::invoke:
      function: denobridge:getScript
      arguments: { path: ../scripts/leaks.ts, props: { kind: data source, password: canary-by-its-name } }
      options: { provider: "${scripts}" }
  opened:
    fn::invoke:
      function: denobridge:openScript
      arguments: { path: ../scripts/leaks.ts, props: { kind: ephemeral resource, echoes: "${token}" } }
      options: { provider: "${scripts}" }
outputs:
  found: { "fn::secret": "${found.name}" }
  borrowed: { "fn::secret": "${borrowed.owner}" }
  read: ${read.result.found}
  opened: ${opened.result.opened}
