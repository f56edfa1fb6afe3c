name: validation
runtime: yaml
resources:
  first: { type: "sites:Site", properties: { name: First } }
  main:
    type: sites:Site
    properties:
      name: MySite
      login: MyLogin
      route: { hostName: MyHost, target: "${first.url}" }
