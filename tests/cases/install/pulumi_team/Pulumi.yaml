name: team
runtime: yaml
resources:
  note:
    type: notes:Note
    properties: { title: hello }
  echo:
    type: denobridge:Script
    properties:
      path: ../scripts/echo.ts
      props: { a: 1 }
