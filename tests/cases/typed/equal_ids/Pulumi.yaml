name: ids
runtime: yaml
config:
  files:permissions: { value: { allow: [write] } }
resources:
  first: { type: "files:Entry", properties: { folder: one, name: readme } }
  second: { type: "files:Entry", properties: { folder: two, name: readme } }
