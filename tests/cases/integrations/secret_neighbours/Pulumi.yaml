name: shop
runtime: yaml
resources:
  web:
    type: time:Static
    properties:
      triggers:
        subnet: public
        licence:
          fn::secret: canary-licence
  bucket:
    type: time:Static
    properties:
      triggers:
        acl: private
    options:
      dependsOn:
        - ${web}
