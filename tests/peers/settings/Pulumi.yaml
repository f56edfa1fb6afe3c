name: settings
runtime: yaml
resources:
  explicit:
    type: pulumi:providers:classic
    properties:
      token: hush
      features: { fast: true, names: [b, a] }
  one:
    type: classic:Server
    properties: { name: one }
    options:
      provider: ${explicit}
  two:
    type: classic:Server
    properties: { name: two }
