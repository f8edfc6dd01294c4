# Declares and loads the steps in base/lua/middleware/. docs/reference/route-steps.md explains the properties.
templatingSettings:
  extraContext:
    routeSteps:
      port_guards:
        doc: Runs the access checks and filters of an entry point for the requests of its port
        label: entry point guards
        fields: "choices:rest"
        choice: port steps:steps
        guard: true
        prepares: true
        comparedByResult: true
      port_filters:
        doc: Runs the filters of an entry point for the requests of its port
        label: entry point filters
        fields: "choices:rest"
        choice: port steps:steps
      add_prefix: {doc: Adds a prefix to the path, label: rewrite, fields: prefix, public: prefix}
      strip_prefix:
        doc: Removes the first prefix that the path starts with
        label: rewrite
        fields: prefixes keeps_slash:bool
        public: prefixes
      strip_pattern:
        doc: Removes the start of the path that the first of several regular expressions matches
        label: rewrite
        fields: "patterns:rest"
        public: patterns
      replace_path:
        doc: "Replaces the path, or each match of a regular expression in it"
        label: rewrite
        fields: pattern replacement
        public: pattern replacement
      pattern_redirect:
        doc: Redirects the URLs that match a regular expression
        label: redirect
        fields: pattern replacement is_permanent:bool
        public: pattern replacement
      scheme_redirect:
        doc: Redirects requests with another scheme or port
        label: HTTPS redirect
        fields: scheme port is_permanent:bool
        public: scheme port
        guard: true
        looser: port:never is_permanent:never
        skipsStreams: true
        comparedByResult: true
      https_header:
        doc: Sets a response header for HTTPS requests
        label: headers
        fields: name:token value:line signs:rest
        public: name
      preflight:
        doc: Answers CORS preflights
        label: CORS
        fields: origins pattern methods headers credentials:bool max_age
        public: origins pattern methods headers max_age
      allow_origin:
        doc: Lets the listed origins read the response
        label: CORS
        fields: origins pattern
        public: origins pattern
      allowed_hosts:
        doc: Rejects other hosts
        fields: hosts headers
        public: hosts headers
        guard: true
        looser: hosts:more
      allow_hop:
        doc: "Accepts requests whose connection, or an address in X-Forwarded-For, is on an address list"
        label: allow list
        fields: list:addresses depth:int skipped:addresses status:int
        guard: true
        looser: list:wider status:never
      user_header:
        doc: Sends the verified user's name in a header
        label: user header
        fields: identity
        public: identity
        affectsGuards: true
        forPods: true
      forward_auth:
        doc: Asks an auth service
        label: external auth
        fields: backend:backend method scheme authority path max_body:int signin trusts_headers:bool forwarded withheld
          identity cookies user_header max_response
        public: backend method scheme authority forwarded withheld identity cookies user_header max_response
        guard: true
        looser: signin:never scheme:never cookies:never user_header:never max_response:never
        prepares: true
        check: true
        callsService: true
      status_pages:
        doc: Replaces error responses with a Service's pages
        label: error pages
        fields: backend:backend statuses target rewrites forwarded
        public: backend statuses target rewrites forwarded
        editsResponse: true

templateSnippets:
  global-settings-420-middleware-steps:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%%-
        show LoadLua("middleware-ports.lua", render "middleware-ports.lua")
        show LoadLua("middleware-paths.lua", render "middleware-paths.lua")
        show LoadLua("middleware-headers.lua", render "middleware-headers.lua")
        show LoadLua("middleware-access.lua", render "middleware-access.lua")
        show LoadLua("middleware-auth.lua", render "middleware-auth.lua")
        show LoadLua("middleware-pages.lua", render "middleware-pages.lua")
      -%%}

  # After the other scripts, so that it replaces the handlers in a user's older copy of middleware-access.lua.
  global-settings-421-middleware-hops:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("middleware-hops.lua", render "middleware-hops.lua") -}}
