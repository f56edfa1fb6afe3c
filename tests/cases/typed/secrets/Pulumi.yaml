name: secrets
runtime: yaml
resources:
  note:
    type: notes:Note
    properties:
      title: First
      owner: { fn::secret: ann }
