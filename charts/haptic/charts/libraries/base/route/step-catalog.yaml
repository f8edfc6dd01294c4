# The steps that a route can have. Each has a handler of its name in lua/.
#   doc, label    its description and short name in `haptic explain` and the live page; label "" hides it there
#   fields        in their encoded order, as NAME for any text or NAME:TYPE; docs/reference/route-steps.md has the types
#   public        the text fields that may be shown; others could hold a credential and are masked
#   guard         it runs with access control, and closes a passthrough, TLS or TCP route that cannot run it
#   skipsStreams  it protects nothing on such a route, which therefore stays open
#   prepares      it also runs in the prepare phase
#   condition     it is a condition of a candidate
templatingSettings:
  extraContext:
    settingRules:
      routeSteps: {open: true}
      routeSteps.*:
        fields:
          {doc: "", label: "", fields: "", public: "", guard: false, skipsStreams: false, prepares: false,
           condition: false}
    routeSteps:
      backend: {doc: Chooses the backend, label: "", fields: name, public: name}
      split:
        doc: Chooses among weighted backends that have their own filters
        label: traffic split
        fields: total:int choices:rest
      split_backends: {doc: Chooses among weighted backends, label: traffic split, fields: "total:int choices:rest"}
      session:
        doc: Keeps a client on one pod
        fields: key name is_header:bool timeout:int path is_permanent:bool total:int choices:rest
        public: name path
        prepares: true
      canary:
        doc: Sends some requests to the canary
        fields: backend header value pattern cookie weight:int total:int sticky_cookie
        public: backend header pattern cookie
      fallback:
        doc: Uses another backend while the route's own has no endpoints
        fields: backend service
        public: backend
      require_endpoints: {doc: Answers 503 while the backend has no endpoints, label: ""}
      hash_key: {doc: Chooses the pod by a hash of the request, fields: key}
      mirror:
        doc: Sends a copy of the request to another backend
        fields: backend numerator:int denominator:int
        public: backend
      cache:
        doc: Serves and stores responses in the shared cache
        fields: ttl:int negative:int grace:int error:int keep:int size:int strip:bool key paths types
          version deadline:bool
        public: types
      respond:
        doc: Answers with a fixed response
        label: fixed response
        fields: status:int body content_type
        public: content_type
        guard: true
      document: {doc: Answers one path with a fixed document, fields: path body content_type, public: path content_type}
      error_pages:
        doc: Replaces error responses with a Service's pages
        fields: backend statuses service
        public: backend statuses service
      set_request_header: {doc: Sets a request header, label: headers, fields: "name:token value", public: name}
      add_request_header: {doc: Adds a request header, label: headers, fields: "name:token value", public: name}
      remove_request_header: {doc: Removes a request header, label: headers, fields: "name:token", public: name}
      set_response_header: {doc: Sets a response header, label: headers, fields: "name:token value:line", public: name}
      add_response_header: {doc: Adds a response header, label: headers, fields: "name:token value:line", public: name}
      remove_response_header: {doc: Removes a response header, label: headers, fields: "name:token", public: name}
      header:
        doc: "Changes a header, with variables"
        label: headers
        fields: operation name value
        public: operation name
      request_id: {doc: Sends a request id to the pod, fields: "name keep_inbound:bool", public: name}
      forwarded_for: {doc: Sets how X-Forwarded-For is sent, fields: mode, public: mode, prepares: true}
      capture: {doc: Records parts of the request for the access log, fields: "length:int samples", prepares: true}
      cookie_domain: {doc: Rewrites the domain of the pod's cookies, fields: from to, public: from to}
      cookie_path: {doc: Rewrites the path of the pod's cookies, fields: from to, public: from to}
      location: {doc: Rewrites the pod's redirects, fields: from to, public: from to}
      cors:
        doc: Answers CORS preflights and adds CORS headers for allowed origins
        label: CORS
        fields: origins methods headers exposed credentials:bool max_age pattern
        public: origins methods max_age pattern
      static_cors:
        doc: Adds fixed CORS headers
        label: CORS
        fields: origins methods headers exposed credentials:bool max_age
        public: origins methods max_age
      set_path: {doc: Replaces the path, label: rewrite, fields: path, public: path}
      replace_prefix:
        doc: Replaces the matched prefix of the path
        label: rewrite
        fields: matched replacement
        public: matched replacement
      rewrite:
        doc: Rewrites the path with a regular expression
        fields: pattern target keep_rest:bool
        public: pattern target
      redirect: {doc: Redirects to a changed URL, fields: "status:int scheme host port", public: scheme host port}
      redirect_url: {doc: Redirects to a fixed URL, label: redirect, fields: "status:int location", public: location}
      redirect_parts:
        doc: "Redirects to a changed URL, unless the request has that URL"
        label: redirect
        fields: status:int scheme host port path prefixes drop_query:bool only_plain_http:bool
        public: scheme host port path
      root_redirect: {doc: Redirects requests for /, label: redirect, fields: location, public: location}
      https_redirect:
        doc: Redirects HTTP to HTTPS
        label: HTTPS redirect
        fields: status:int port
        public: port
        guard: true
        skipsStreams: true
      service: {doc: Provides the Service's name and port as variables, label: "", fields: name port, public: name port}
      groups:
        doc: Provides the groups of the path's regular expression as variables
        label: ""
        fields: pattern
        public: pattern
      client_header: {doc: Takes the client's address from a header, fields: name, public: name, prepares: true}
      deny: {doc: Rejects clients on an address list, label: deny list, fields: "list:addresses", guard: true}
      body_size:
        doc: Rejects a Content-Length above the limit
        label: body size limit
        fields: limit:int
        guard: true
        skipsStreams: true
      count_body:
        doc: Ends a request whose body grows beyond the limit
        label: ""
        fields: limit:int
        guard: true
        skipsStreams: true
      allowed_methods: {doc: Rejects other methods, fields: methods, public: methods, guard: true}
      require_headers: {doc: Rejects requests without these headers, fields: names, public: names, guard: true}
      require_content_type: {doc: Rejects bodies of other types, fields: types, public: types, guard: true}
      client_certificate:
        doc: Checks the client's certificate
        fields: ca mode subject error_page forward:bool
        public: mode
        guard: true
      passthrough:
        doc: Rejects a connection that was opened for another host
        label: TLS passthrough
        guard: true
        skipsStreams: true
      require_sni: {doc: Rejects a TLS connection that was opened for another host, label: SNI check, guard: true}
      connection_limit:
        doc: Limits a client's concurrent requests
        fields: key exempt limit:int status:int scope
        guard: true
        prepares: true
      rate_limit:
        doc: Limits a client's request rate in each HAProxy pod
        fields: name table period:int key exempt limit:int status:int scope
        public: name
        guard: true
      shared_rate_limit:
        doc: Limits a client's request rate across all HAProxy pods
        fields: name table period:int key exempt limit:int status:int method burst:int strict:bool scope
        public: name method
        guard: true
      allow: {doc: Accepts clients on an address list, label: allow list, fields: "list:addresses", guard: true}
      basic_auth: {doc: Checks a user name and password, fields: "list:credentials realm", public: realm, guard: true}
      api_key:
        doc: Checks an API key
        label: API key
        fields: list:credentials header parameter identity
        public: header parameter
        guard: true
      jwt:
        doc: Checks a bearer token
        label: JWT
        fields: algorithm keys source issuer audience early:int late:int required scopes forwarded identity metadata
          claim groups:rest
        public: algorithm source issuer audience scopes
        guard: true
      sign_in:
        doc: "Checks an OpenID Connect session, and sends browsers without one to the provider"
        label: sign-in
        fields: client identity groups:rest
        guard: true
      sign_in_callback: {doc: Completes a sign-in, label: sign-in, guard: true}
      sign_out: {doc: Ends the host's OpenID Connect sessions, label: sign-out, guard: true}
      external_auth:
        doc: Asks an auth service
        fields: backend method authority path signin forwarded identity relayed headers:rest
        public: backend method authority path
        guard: true
      strict_auth:
        doc: "Asks an auth service, which must answer 200"
        label: external auth
        fields: backend method authority path signin forwarded identity relayed headers:rest
        public: backend method authority path
        guard: true
      body_auth:
        doc: Sends the request with its body to an auth service
        label: external auth
        fields: backend max_body:int is_strict:bool method authority path signin forwarded identity relayed headers:rest
        public: backend method authority path
        guard: true
        prepares: true
      grpc_auth:
        doc: Asks an auth service over gRPC
        label: external auth
        fields: backend max_body:int authority signin forwarded identity headers:rest
        public: backend authority
        guard: true
        prepares: true
      authorize:
        doc: Requires all or any of the checks above to pass
        label: ""
        fields: satisfy
        public: satisfy
        guard: true
        skipsStreams: true
      nginx_server:
        doc: Runs the host's NGINX server snippet
        label: nginx rules
        fields: program:rest
        guard: true
        skipsStreams: true
      nginx_location:
        doc: Runs the route's NGINX configuration snippet
        label: nginx rules
        fields: match path pattern access rewrite target program:rest
        public: path pattern target
        guard: true
        skipsStreams: true
      nginx_access:
        doc: Applies the result and the access rules of the NGINX snippets
        label: ""
        fields: defers:bool
        guard: true
        skipsStreams: true
      nginx_allow: {doc: Accepts clients that the NGINX snippets allow, label: "", guard: true, skipsStreams: true}
      nginx_proxy: {doc: Applies the header and proxy directives of the NGINX snippets, label: ""}
      if_method: {doc: Matches the method, fields: value, public: value, condition: true}
      if_path:
        doc: Matches the path with a regular expression
        fields: pattern start length:int
        public: pattern
        condition: true
      if_header: {doc: Matches a header, fields: "name value is_pattern:bool", public: name, condition: true}
      if_query: {doc: Matches a query parameter, fields: "name value is_pattern:bool", public: name, condition: true}
      if_unclaimed_host:
        doc: Matches a host that no other rule names
        fields: pattern
        public: pattern
        condition: true
