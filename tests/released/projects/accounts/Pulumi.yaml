name: accounts
runtime: yaml
resources:
  main:
    type: pulumi:providers:site
    properties: { tenant: north, permissions: { all: true } }
  imported:
    type: site:Key
    properties: { name: pulumi-imported, secret: first secret }
    options: { provider: "${main}", import: pulumi-imported }
  failed:
    type: site:Key
    properties: { name: pulumi-failed }
    options: { provider: "${main}", dependsOn: ["${imported}"] }
