# A document whose package differs between editions 2 and 3 in as many ways as possible.
openapi: 3.0.3
info: { title: Shop, version: "1" }
security: [{ app: [], user: [] }]
paths:
  /me:
    get: {}
  /pets:
    get:
      responses:
        "200": { content: { application/json: { schema: { items: { $ref: "#/components/schemas/Pet" } } } } }
    post: &pet
      requestBody: &petBody { content: { application/json: { schema: { $ref: "#/components/schemas/Pet" } } } }
      responses: { "200": *petBody }
  /pets/{id}: { get: *pet, put: *pet, delete: {} }
  /pets/{id}/star: { get: { responses: { "204": {} } }, put: {}, delete: {} }
  /keys:
    post: &key
      requestBody: &keyBody { content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } } }
      responses: { "200": *keyBody }
  /keys/{key}:
    servers: [{ url: "https://auth.shop.test" }]
    get: *key
    delete: {}
  /tokens: { post: *key }
  /tokens/{key}:
    parameters: [{ name: key, in: path, description: The uid or key. }]
    get: *key
    delete: {}
components:
  securitySchemes:
    app: { type: apiKey, in: header, name: X-App }
    user: { type: http, scheme: basic }
  schemas:
    Pet:
      required: [name, vets, chip]
      properties:
        id: { type: integer, readOnly: true }
        name: { type: string }
        vets: { type: array, items: { type: integer } }
        chip: { type: string, nullable: true, example: A1 }
        tame: { type: boolean, default: true }
        tags: { type: array, uniqueItems: true, items: { type: string } }
        size: { type: string, enum: [1, small] }
        dotted.name: { type: string }
        food: { $ref: "#/components/schemas/Food" }
    Food:
      properties: { kind: { type: string } }
      discriminator: { propertyName: kind }
    Seeds:
      allOf: [{ $ref: "#/components/schemas/Food" }, { properties: { grain: { type: string } } }]
    Key:
      properties:
        uid: { type: string, readOnly: true }
        key: { type: string, format: password, readOnly: true }
        scope: { type: string }
