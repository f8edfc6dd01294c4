# Snippets and functions of earlier releases, with their successors.
# docs/reference/configuration.md has the format.
templatingSettings:
  extraContext:
    removedSnippets:
      "gateway-backend-*": "gateway-rule-backend-*"
      annotation-access.lua: route-access.lua
      annotation-backend-zzz-passthrough: passthrough-check-300-backend
      annotation-credentials.lua: route-passwords.lua
      annotation-hosts-300-nginx-server-snippet: ingress-host-610-nginx-server-snippet
      annotation-policy-005-nginx-regex: annotation-match-100-nginx
      annotation-policy-010-path-type: annotation-match-500-path-type
      annotation-policy-155-nginx-snippet: annotation-policy-215-nginx-snippets
      annotation-policy.lua: route-policy.lua
      annotation-subrequests.lua: route-subrequests.lua
      annotation-traffic.lua: route-backends.lua
      annotation-variables.lua: route-variables.lua
      backends-200-annotations: backends-200-routes
      body-hop-error-backend: error-hop-backend-500-body-limit
      body-hop-error-frontend: error-hop-frontend-500-body-limit
      body-hop-native-rules: route-native-access
      body-hop-proxies: frontends-510-routes-body-limit
      body-hop-switch: frontend-switching-900-body-hop
      body-hop-wait: frontend-filters-900-body-hop
      defaults-settings-800-annotations: defaults-settings-800-routes
      features-500-gateway-matches: features-000-route-lists
      features-501-gateway-http-matches: features-501-gateway-http-lists
      features-502-gateway-grpc-matches: features-502-gateway-grpc-lists
      forwarded-for-mode-500-annotations: forwarded-for-mode-500-routes
      frontend-extra-010-nginx-client-address: frontend-extra-010-nginx-client-header
      frontend-filters-200-annotations: frontend-filters-200-routes
      frontend-matchers-advanced-100-annotations: frontend-routing
      frontend-routing-owner-500-annotations: frontend-routing-owner-500-routes
      frontend-switching-000-annotations: frontend-switching-000-routes
      frontends-400-route-mirror: frontends-502-route-mirror
      frontends-500-annotation-subrequests: frontends-500-route-subrequests
      frontends-510-nginx-body-limit: frontends-510-routes-body-limit
      gateway-route-400-policies: rule-policies-500-apply
      gateway-route-600-policy-error-pages: annotation-policy-560-default-backend
      global-settings-600-annotations: global-settings-600-routes
      log-fields-500-annotations: log-fields-500-routes
      map-hostaliasregex-500-annotations: util-other-hosts
      publish-hop-values: util-publish-hop-values
      route-filters.lua: route-core.lua
      route-native-form: util-route-native
      route-policy-guards: util-route-policy-guards
      route-policy-rule: rule-policies-500-apply
      sign-in-publish-hosts: util-sign-in-hosts
      uses-route-filters-annotations: global-settings-400-route-filters
      uses-route-filters-gateway: global-settings-400-route-filters
      util-annotation-networks: util-address-lists
      util-forwarded-address: util-forwarded-entries
      # Users may have chosen these plain names for snippets of their own. Controllers of 0.8.0 need `protects`.
      backend-profile: {to: "backend-profile-*", protects: true}
      routing: {to: "frontend-filters-*", protects: true}

    replacedFunctions:
      AwaitsRoutePolicies: use ConfirmRoutePolicies from util-gateway-waits
      ClassProblem: use GatewayProblem from util-gateway-acceptance
      ExistingService: use GatewayServices from util-gateway-service-names
      KeySetting: use KeySettings from util-jwt-keys
      MarkOverlaps: use Overlaps from util-gateway-served
      MaxChainLength: the snippet route-encode-steps handles long chains
      NginxClass: use ClassName from util-annotation-class
      NumberMatches: the snippet features-501-gateway-http-lists orders the matches
      OwnSettings: read the setting's entry in extraContext.annotationSettings
      PublishClaim: use PublishListenerEntries from util-gateway-sockets
      PublishSockets: use PublishBinds from util-gateway-sockets
      ReadTarget: the snippet frontend-routing reads the matched route
      RequestedAddresses: use GatewayServices from util-gateway-service-names
      SchemeRules: use SchemeRule from util-backend-protocols
      ServiceObjects: use ServiceObject and EndpointSlices from util-gateway-services
      SignInStep: use RestrictedSignInStep from util-route-sign-in
      StepTable: render the snippet route-step-table
      StepTraits: use StepDefinition from util-route-filters
      TranslateSnippet: use ParseSnippet and CompileSnippet from util-nginx-snippet
      VerificationKeys: use the function jwt_keys
