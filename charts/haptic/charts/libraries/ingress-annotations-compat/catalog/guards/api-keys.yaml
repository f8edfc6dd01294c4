templatingSettings:
  extraContext:
    routeFeatures:
      api-keys:
        title: API keys
        doc: Checks an API key against a Secret.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
    annotationSettings:
      api-key-secret:
        feature: api-keys
        type: reference
        security: true
        guard: true
        field: authentication.apiKey.secretRef.name
        doc: "Secret whose key `keys` has one `KEY` or `KEY:CONSUMER` per line."
      api-key-header:
        feature: api-keys
        type: header
        security: true
        needs: api-key-secret
        field: authentication.apiKey.header
        doc: The default is X-API-Key.
      api-key-query:
        feature: api-keys
        type: token
        security: true
        needs: api-key-secret
        field: authentication.apiKey.queryParameter
        doc: Query parameter that may carry the key instead.
      api-key-consumer-header:
        feature: api-keys
        type: header
        security: true
        needs: api-key-secret
        field: authentication.apiKey.consumerHeader
        doc: Sends the consumer's name to pods.

_policySchema:
  authentication.apiKey: {description: API keys., required: [secretRef]}
  authentication.apiKey.secretRef:
    description: "An immutable Secret in the policy's namespace. Its entry keys has one KEY or KEY:CONSUMER per line."
    required: [name]
  authentication.apiKey.consumerHeader:
    description: Sends the consumer's name to pods in place of the client's header.
