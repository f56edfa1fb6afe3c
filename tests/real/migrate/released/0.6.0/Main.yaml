config:
  grantReadPrefix:
    name: grant-read-prefix
    type: string
    secret: true
  grantWriteLength:
    name: grant-write-length
    type: number
    secret: true
  grantWritePrefix:
    name: grant-write-prefix
    type: string
    secret: true

variables:
  grantReadKeepers: ${grant-read-keepers}

  grantWriteKeepers: ${grant-write-keepers}

resources:
  # Frozen: for_each used {for role in var.site.roles : role.name => role } (main.tf:8)
  # Frozen: keepers used var.site.roles (main.tf:8)
  # Frozen: keepers.owner used var.site.database (main.tf:14)
  # Frozen: keepers.upper used upper(var.site.database) (main.tf:15)
  # Frozen: prefix used var.site.database (main.tf:9)
  grantRead:
    type: random:index/pet:Pet
    name: 'grant["read"]'
    properties:
      prefix: ${grantReadPrefix}
      keepers:
        note: '${grantReadKeepers["note1"]}'
        owner: '${grantReadKeepers["owner2"]}-west'
        upper: '${grantReadKeepers["upper3"]}'
        words: '${grantReadKeepers["words4"]}'

  # Frozen: keepers used var.site.roles (main.tf:8)
  # Frozen: keepers.owner used var.site.database (main.tf:14)
  # Frozen: keepers.upper used upper(var.site.database) (main.tf:15)
  # Frozen: length used var.site.roles (main.tf:8)
  # Frozen: prefix used var.site.database (main.tf:9)
  grantWrite:
    type: random:index/pet:Pet
    name: 'grant["write"]'
    properties:
      length: ${grantWriteLength}
      prefix: ${grantWritePrefix}
      keepers:
        note: '${grantWriteKeepers["note1"]}'
        owner: '${grantWriteKeepers["owner2"]}-west'
        upper: '${grantWriteKeepers["upper3"]}'
        words: '${grantWriteKeepers["words4"]}'
