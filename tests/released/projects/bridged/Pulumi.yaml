name: bridged
runtime: yaml
config:
  classic:folder: { value: . }
  everything:folder: { value: . }
resources:
  values:
    type: everything:Everything
    properties:
      exact: 12.3456
      whole: 9007199254740991
      anything: { deep: [1, two, true] }
      nestedSingle: { name: one, secret: nested secret }
      rules: [{ port: 2 }, { port: 1, paths: [/a] }]
  life:
    type: everything:Life
    properties: { name: life-old, size: 1, passwordWo: first password, passwordWoVersion: 1 }
  server:
    type: classic:Server
    properties:
      name: web-old
      size: 1
      password: server password
      tags: { team: web }
      ports: [443, 80]
      rootDisk: { sizeGb: 10 }
  autoNamed:
    type: classic:Server
