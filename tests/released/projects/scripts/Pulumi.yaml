name: scripts
runtime: yaml
config:
  infra:root: { value: data }
  infra:permissions: { value: { allow: [read, write] } }
resources:
  record:
    type: denobridge:Script
    properties:
      path: ../tests/scripts/record.ts
      props: { file: record.json, value: [1.5, two, { three: true }], secret: alice }
      writeOnlyProps: { password: first password }
      permissions: { allow: [read, write, env=RECORD_TRACE] }
  assets:
    type: infra:Bucket
    properties: { name: assets, rules: [{ prefix: tmp/, days: 7 }] }
  people:
    type: infra:Database
    properties: { name: people, password: first password }
