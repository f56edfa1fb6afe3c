name: demo
runtime: yaml
resources:
  it:
    type: x:Thing
    properties:
      odd:
        with-dash: a
        max-size: 1
      login:
        6qi:
          fn::secret: configured-secret
    options:
      ignoreChanges: [odd.max-size]
outputs:
  result: ${it.odd.with-dash}
