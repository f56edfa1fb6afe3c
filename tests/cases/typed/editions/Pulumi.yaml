name: editions
runtime: yaml
resources:
  volume:
    type: disks:Volume
    properties: { name: data }
  encrypted:
    type: disks:Volume
    properties: { name: secrets, passphrase: correct horse }
outputs:
  sizeBytes: ${volume.sizeBytes}
