# What clients get from a worker that is about to be replaced or stopped.
templateSnippets:
  # While a reload is deferred, the controller points a route here if the running worker cannot enforce its guards.
  backends-900-reload-pending:
    template: |
      backend haptic-reload-pending from haptic-base
          http-request return status 503 default-errorfiles
