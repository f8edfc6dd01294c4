# The steps of a route that names a client list. client-lists.lua runs them.
templatingSettings:
  extraContext:
    routeSteps:
      client_list:
        doc: Rejects clients by one of the operator's lists
        label: client list
        fields: name action
        public: name action
        guard: true
      log_client_list:
        doc: Logs the clients that one of the operator's lists would reject
        label: log-only client list
        fields: name action
        public: name action
