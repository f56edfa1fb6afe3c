name: members
runtime: yaml
config:
  site:permissions: { value: { all: true } }
resources:
  member:
    type: site:Member
    properties: { group: ops/on call, user: pulumi }
