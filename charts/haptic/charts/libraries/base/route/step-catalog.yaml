# The steps that a route can have. Each needs a Lua handler of its name, unless its entry says why not.
# docs/reference/route-steps.md explains the properties and the types of the fields.
templatingSettings:
  extraContext:
    settingRules:
      routeSteps: {open: true, keptInTests: true}
      routeSteps.*:
        fields:
          {doc: "", label: "", fields: "", choice: "", public: "", backendPattern: "", feature: "", credential: "",
           guard: false, check: false, limit: false, callsService: false, affectsGuards: false, skipsStreams: false,
           prepares: false, editsResponse: false, condition: false, dataOnly: false, enforcedByRules: false,
           redirects: false, alwaysAnswers: false, splitsTraffic: false, forPods: false, comparedByResult: false,
           native: false, nativeFields: "", luaFields: "", corsHeaders: "", looser: ""}
    # The maps that follow from the routes, their steps and their pods. `haptic diff --requests` compares those instead.
    routeMaps: address-* annotation-* candidate-* expression-* gateway-headers gateway-hosts gateway-paths
      gateway-wildcards haptic-* host hsts path-* served-* shared-* ssl-* tls-names
    routeSteps:
      backend: {doc: Chooses the backend, label: "", fields: "name:backend", public: name}
      grpc_backend: {doc: Sends gRPC calls to an HTTP/2 backend, label: "", fields: "name:backend", public: name}
      split:
        doc: Chooses among weighted backends that have their own filters
        label: traffic split
        fields: total:int choices:rest
        choice: weight:int steps:steps
        splitsTraffic: true
      split_backends:
        doc: Chooses among weighted backends
        label: traffic split
        fields: "total:int choices:rest"
        choice: weight:int backend:backend steps:steps
        splitsTraffic: true
        native: true
        nativeFields: total choices
      session:
        doc: Keeps a client on one pod
        fields: key name is_header:bool timeout:int path is_permanent:bool total:int choices:rest
        public: name path
        prepares: true
        choice: weight:int backend:backend steps:steps id pod_backend:backend
      canary:
        doc: Sends some requests to the canary
        fields: backend:backend header value pattern cookie weight:int total:int sticky_cookie pin
        public: backend header pattern cookie
        splitsTraffic: true
        native: true
        nativeFields: backend header value pattern weight total
        luaFields: cookie sticky_cookie pin
      fallback:
        doc: Uses another backend while the route's own has no endpoints
        fields: backend:backend service
        public: backend
      require_endpoints: {doc: Answers 503 while the backend has no endpoints, label: ""}
      hash_key: {doc: Chooses the pod by a hash of the request, fields: key, forPods: true}
      mirror:
        doc: Sends a copy of the request to another backend
        fields: backend:backend numerator:int denominator:int
        public: backend
      cache:
        doc: Serves and stores responses in the shared cache
        fields: ttl:int negative:int grace:int error:int keep:int size:int strip:bool key paths types
          version deadline:bool
        public: types
        feature: cache
      respond:
        doc: Answers with a fixed response
        label: fixed response
        fields: status:int body content_type
        public: content_type
        guard: true
        looser: "*:never"
        alwaysAnswers: true
        comparedByResult: true
      document: {doc: Answers one path with a fixed document, fields: path body content_type, public: path content_type}
      error_pages:
        doc: Replaces error responses with a Service's pages
        fields: backend:backend statuses service
        public: backend statuses service
        editsResponse: true
      fixed_page:
        doc: Replaces the page with which a step rejects a request
        label: error pages
        fields: replaces:int status:int header_lines body
        dataOnly: true
      set_request_header:
        doc: Sets a request header
        label: headers
        fields: "name:token value"
        public: name
        forPods: true
        native: true
        nativeFields: name value
      add_request_header:
        doc: Adds a request header
        label: headers
        fields: "name:token value"
        public: name
        forPods: true
        native: true
        nativeFields: name value
      remove_request_header:
        doc: Removes a request header
        label: headers
        fields: "name:token"
        public: name
        forPods: true
        native: true
        nativeFields: name
      set_response_header:
        doc: Sets a response header
        label: headers
        fields: "name:token value:line"
        public: name
        native: true
        nativeFields: name value
      add_response_header:
        doc: Adds a response header
        label: headers
        fields: "name:token value:line"
        public: name
        native: true
        nativeFields: name value
      add_success_header:
        doc: Adds a header to a successful response or a redirect
        label: headers
        fields: "name:token value:line"
        public: name
      remove_response_header:
        doc: Removes a response header
        label: headers
        fields: "name:token"
        public: name
        native: true
        nativeFields: name
      header:
        doc: "Changes a header, with variables"
        label: headers
        fields: operation name value
        public: operation name
        forPods: true
      request_id: {doc: Sends a request id to the pod, fields: "name keep_inbound:bool", public: name, forPods: true}
      forwarded_for:
        doc: Sets how X-Forwarded-For is sent
        fields: mode
        public: mode
        prepares: true
        forPods: true
        native: true
        nativeFields: mode
      capture:
        doc: Records parts of the request for the access log
        fields: "length:int samples"
        prepares: true
        native: true
        nativeFields: length samples
      cookie_domain:
        doc: Rewrites the domain of the pod's cookies
        fields: from to
        public: from to
        editsResponse: true
        forPods: true
      cookie_path:
        doc: Rewrites the path of the pod's cookies
        fields: from to
        public: from to
        editsResponse: true
        forPods: true
      location:
        doc: Rewrites the pod's redirects
        fields: from to
        public: from to
        editsResponse: true
        forPods: true
      cors:
        doc: Answers CORS preflights and adds CORS headers for allowed origins
        label: CORS
        fields: origins methods headers exposed credentials:bool max_age pattern
        public: origins methods max_age pattern
        # static_cors sends these too.
        corsHeaders: origins:Allow-Origin credentials:Allow-Credentials methods:Allow-Methods headers:Allow-Headers
          exposed:Expose-Headers max_age:Max-Age
        native: true
        nativeFields: origins methods headers exposed credentials max_age pattern
      static_cors:
        doc: Adds fixed CORS headers
        label: CORS
        fields: origins methods headers exposed credentials:bool max_age
        public: origins methods max_age
        native: true
        nativeFields: origins methods headers exposed credentials max_age
      set_path:
        doc: Replaces the path
        label: rewrite
        fields: path
        public: path
        native: true
        nativeFields: path
      replace_prefix:
        doc: Replaces the matched prefix of the path
        label: rewrite
        fields: matched replacement
        public: matched replacement
        forPods: true
        native: true
        nativeFields: matched replacement
      rewrite:
        doc: Rewrites the path with a regular expression
        fields: pattern target keep_rest:bool
        public: pattern target
        forPods: true
        native: true
        nativeFields: pattern target keep_rest
      redirect:
        doc: Redirects to a changed URL
        fields: "status:int scheme host port"
        public: scheme host port
        redirects: true
        looser: "*:never"
        alwaysAnswers: true
        native: true
        nativeFields: status scheme
        luaFields: host port
      redirect_url:
        doc: Redirects to a fixed URL
        label: redirect
        fields: "status:int location"
        public: location
        redirects: true
        alwaysAnswers: true
        native: true
        nativeFields: status location
      redirect_parts:
        doc: "Redirects to a changed URL, unless the request has that URL"
        label: redirect
        fields: status:int scheme host port path prefixes drop_query:bool only_plain_http:bool
        public: scheme host port path
      root_redirect:
        doc: Redirects requests for /
        label: redirect
        fields: location
        public: location
        redirects: true
      https_redirect:
        doc: Redirects HTTP to HTTPS
        label: HTTPS redirect
        fields: status:int port
        public: port
        guard: true
        looser: "*:never"
        skipsStreams: true
        comparedByResult: true
      service:
        doc: Provides the Service's name and port as variables
        label: ""
        fields: name port
        public: name port
        dataOnly: true
        forPods: true
        native: true
        nativeFields: name port
      groups:
        doc: Provides the groups of the path's regular expression as variables
        label: ""
        fields: pattern
        public: pattern
        dataOnly: true
        forPods: true
        native: true
        nativeFields: pattern
      client_header:
        doc: Takes the client's address from a header
        fields: name
        public: name
        prepares: true
        affectsGuards: true
        native: true
        nativeFields: name
      deny:
        doc: Rejects clients on an address list
        label: deny list
        fields: "list:addresses"
        guard: true
        looser: list:narrower
        comparedByResult: true
        native: true
        nativeFields: list
      body_size:
        doc: Rejects a body above the limit
        label: body size limit
        fields: limit:int is_default:bool
        guard: true
        looser: limit:higher is_default:never
        skipsStreams: true
        forPods: true
        native: true
        nativeFields: limit is_default
      count_body:
        doc: Applies the body size limit to gRPC streams too
        label: ""
        fields: limit:int
        guard: true
        looser: limit:higher
        skipsStreams: true
        forPods: true
        native: true
        nativeFields: limit
      allowed_methods:
        doc: Rejects other methods
        fields: methods
        public: methods
        guard: true
        looser: methods:more
      require_headers:
        doc: Rejects requests without these headers
        fields: names
        public: names
        guard: true
        looser: names:fewer
      require_content_type:
        doc: Rejects bodies of other types
        fields: types
        public: types
        guard: true
        looser: types:more
      client_certificate:
        doc: Checks the client's certificate
        fields: ca mode subject error_page forward:bool
        public: mode
        guard: true
        looser: subject:empty error_page:never
      common_name:
        doc: Sends the common name of the client's certificate in a header
        label: headers
        fields: identity
        public: identity
        affectsGuards: true
        forPods: true
      skipped_login:
        doc: "Skips the host's login, and removes its identity headers from the request"
        label: headers
        fields: identity
        public: identity
        dataOnly: true
      passthrough:
        doc: Rejects a connection that was opened for another host
        label: TLS passthrough
        guard: true
        skipsStreams: true
      require_sni: {doc: Rejects a TLS connection that was opened for another host, label: SNI check, guard: true}
      connection_limit:
        doc: Limits a client's concurrent requests
        fields: key exempt limit:int status:int scope host_bits
        public: host_bits
        guard: true
        looser: limit:higher exempt:wider host_bits:lower status:never
        prepares: true
        limit: true
      # `extra` is at most one request and leaves the rate alone, so it does not count as looser.
      rate_limit:
        doc: Limits a client's request rate in each HAProxy pod
        fields: name table period:int key exempt limit:int status:int scope host_bits retry_after:bool extra
        public: name host_bits extra
        guard: true
        looser: limit:higher exempt:wider host_bits:lower status:never period:lower name:never retry_after:never
          extra:never
        limit: true
      shared_rate_limit:
        doc: Limits a client's request rate across all HAProxy pods
        fields: name table period:int key exempt limit:int status:int method burst:int strict:bool scope
          host_bits retry_after:bool extra
        public: name method host_bits extra
        guard: true
        looser: limit:higher exempt:wider host_bits:lower status:never period:lower name:never burst:higher
          retry_after:never extra:never
        limit: true
      allow:
        doc: Accepts clients on an address list
        label: allow list
        fields: "list:addresses"
        guard: true
        looser: list:wider
        check: true
        comparedByResult: true
        native: true
        nativeFields: list
      basic_auth:
        doc: Checks a user name and password
        fields: "list:credentials realm"
        public: realm
        guard: true
        looser: realm:never
        check: true
        credential: authorization
        native: true
        nativeFields: list realm
      api_key:
        doc: Checks an API key
        label: API key
        fields: list:credentials header parameter identity
        public: header parameter
        guard: true
        check: true
        credential: $header
      jwt:
        doc: Checks a bearer token
        label: JWT
        fields: algorithm keys source issuer audience early:int late:int required scopes forwarded identity metadata
          claim groups:rest
        public: algorithm source issuer audience scopes
        guard: true
        looser: early:higher late:higher required:fewer scopes:fewer issuer:empty audience:empty
        check: true
        credential: authorization
        native: true
        nativeFields: algorithm keys source issuer audience early late required scopes metadata claim groups
        luaFields: forwarded identity
      extended_jwt:
        doc: Checks a token
        label: JWT
        fields: header:token cookie providers values emails algorithm keys source issuer audience early:int late:int
          required scopes forwarded identity metadata claim groups:rest
        public: header cookie source issuer audience scopes
        guard: true
        looser: early:higher late:higher required:fewer scopes:fewer issuer:empty audience:empty values:empty
        check: true
        credential: $header
        native: true
        nativeFields: header providers values emails algorithm keys source issuer audience early late required scopes
          metadata claim groups
        luaFields: cookie forwarded identity
      sign_in:
        doc: "Checks an OpenID Connect session, and sends browsers without one to the provider"
        label: sign-in
        fields: client identity groups:rest
        guard: true
        check: true
        credential: cookie
        feature: sign-in
      sign_in_callback: {doc: Completes an OIDC login, label: sign-in, guard: true, feature: sign-in}
      sign_out: {doc: Ends the host's OpenID Connect sessions, label: sign-out, guard: true, feature: sign-in}
      path_as_sent: {doc: The next auth service is asked only about the path as it was sent, label: "", dataOnly: true}
      external_auth:
        doc: Asks an auth service
        fields: backend:backend method authority path signin forwarded identity relayed headers:rest
        public: backend method authority path
        guard: true
        looser: signin:never
        check: true
        callsService: true
      strict_auth:
        doc: "Asks an auth service, which must answer 200"
        label: external auth
        fields: backend:backend method authority path signin forwarded identity relayed headers:rest
        public: backend method authority path
        guard: true
        looser: signin:never
        check: true
        callsService: true
      body_auth:
        doc: Sends the request with its body to an auth service
        label: external auth
        fields: backend:backend max_body:int is_strict:bool method authority path signin forwarded identity relayed
          headers:rest
        public: backend method authority path
        guard: true
        looser: signin:never
        prepares: true
        check: true
        callsService: true
      grpc_auth:
        doc: Asks an auth service over gRPC
        label: external auth
        fields: backend:backend max_body:int authority signin forwarded identity headers:rest
        public: backend authority
        guard: true
        looser: signin:never
        prepares: true
        check: true
        callsService: true
      authorize:
        doc: Requires all or any of the checks above to pass
        label: ""
        fields: satisfy
        public: satisfy
        guard: true
        skipsStreams: true
        comparedByResult: true
        native: true
        nativeFields: satisfy
      nginx_server:
        doc: Runs the host's NGINX server snippet
        label: nginx rules
        fields: program:rest
        guard: true
        skipsStreams: true
        dataOnly: true
        backendPattern: ",proxy_pass,3,([^,]*)"
        comparedByResult: true
      nginx_location:
        doc: Runs the route's NGINX configuration snippet
        label: nginx rules
        fields: match path pattern access rewrite target program:rest
        public: path pattern target
        guard: true
        skipsStreams: true
        dataOnly: true
        backendPattern: ",proxy_pass,3,([^,]*)"
        comparedByResult: true
      nginx_access:
        doc: Applies the result and the access rules of the NGINX snippets
        label: ""
        fields: defers:bool
        guard: true
        skipsStreams: true
        feature: nginx
        comparedByResult: true
      nginx_allow:
        doc: Accepts clients that the NGINX snippets allow
        label: ""
        guard: true
        skipsStreams: true
        check: true
        feature: nginx
        comparedByResult: true
      nginx_auth:
        doc: Runs the NGINX auth snippet, which may answer in place of the auth service
        label: ""
        fields: program:rest
        guard: true
        skipsStreams: true
        feature: nginx
      nginx_proxy: {doc: Applies the header and proxy directives of the NGINX snippets, label: "", feature: nginx}
      nginx_cookie:
        doc: Rewrites the pod's cookies with an expression or variables
        label: cookie rewrite
        fields: attribute pattern from to
        public: attribute pattern from to
        editsResponse: true
        forPods: true
        feature: nginx
      nginx_redirect:
        doc: Rewrites the pod's redirects with an expression
        label: redirect rewrite
        fields: pattern to
        public: pattern to
        editsResponse: true
        forPods: true
        feature: nginx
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
