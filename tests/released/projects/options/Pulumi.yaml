name: options
runtime: yaml
config:
  everything:folder: { value: . }
resources:
  life:
    type: everything:life:Life
    properties: { name: LIFE, size: 1 }
