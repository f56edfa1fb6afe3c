name: killed
runtime: yaml
config:
  site:tenant: { value: north }
  site:permissions: { value: { all: true } }
resources:
  written:
    type: site:Ticket
    properties: { progress: written }
  reported:
    type: site:Ticket
    properties: { progress: reported }
  returned:
    type: site:Ticket
    properties: { progress: returned }
