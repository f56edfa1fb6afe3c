name: installed
runtime: yaml
resources:
  echo:
    type: denobridge:Script
    properties:
      path: ../scripts/echo.ts
      props: { a: 1 }
outputs:
  state: ${echo.state}
