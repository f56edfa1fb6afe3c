name: workspace
runtime: yaml
resources:
  main:
    type: pulumi:providers:site
    properties: { permissions: { all: true } }
  jobs:
    type: site:Queue
    properties: { name: pulumi.queue }
    options: { provider: "${main}" }
  bug:
    type: site:Label
    properties: { color: 00aabb, password: first password }
    options: { provider: "${main}" }
