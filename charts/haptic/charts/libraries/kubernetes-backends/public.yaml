# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  exports:
    util-backend-servers:
      BackendServers: The servers of a `ServicePort`, with [options](libraries.md#backend-options). It also takes
        [Go HAPTIC's arguments](../guides/migrate-from-go-haptic.md#snippets)
    util-service-backend:
      ServiceBackend: The backend's name. `Reason` and `Message` are empty if the Service can be used
      UseService: Requests the backend of a Service's port, with [options](libraries.md#backend-options)
    util-services:
      ResolveService: Finds a Service's port by its name or number
      ServicePort: That port. `Reason` and `Message` are empty if it can be used
