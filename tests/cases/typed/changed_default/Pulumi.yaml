name: changes
runtime: yaml
resources:
  note:
    type: notes:Note
    properties: { title: First, size: 1 }
