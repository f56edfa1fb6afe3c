name: editions
runtime: yaml
resources:
  pool:
    type: pools:Pool
    properties:
      nodes: [{ maxSize: 50, extra_key: true }]
outputs:
  received: ${pool.received}
  active: ${pool.active}
