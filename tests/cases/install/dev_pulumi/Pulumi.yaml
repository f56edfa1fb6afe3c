name: app
runtime: yaml
resources:
  note:
    type: notes:Note
    properties: { title: hello }
