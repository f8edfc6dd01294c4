# The names that users can rely on. `npm run generate interface` lists them in the reference.
_public:
  snippets:
    annotation-policy-211-common-name: Sends the common name of a client certificate in a header
    ingress-finish-500-passthrough: Chooses the hosts with TLS passthrough
    route-guard-auth-100-basic: Prints the step for basic authentication
    route-guard-auth-200-api-key: Prints the step for API keys
    route-guard-auth-300-jwt: Prints the step for JSON Web Tokens
    route-guard-limit-500-rates: Prints the steps for rate and connection limits
  exports:
    util-custom-route:
      CustomRoute: A host and path, their Service, and their [settings](libraries.md#routing-your-own-resource)
      PublishCustomRoute: Serves a route of your own resource, with the operator's defaults
