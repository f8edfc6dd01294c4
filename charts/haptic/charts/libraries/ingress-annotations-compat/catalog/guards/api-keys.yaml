# Checks a request's API key against a Secret, which api-key-lists.yaml reads.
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
        doc: Requires an API key from this Secret, whose entry `keys` has one `KEY` or `KEY:CONSUMER` per line.
      api-key-header:
        feature: api-keys
        type: header
        security: true
        needs: api-key-secret
        field: authentication.apiKey.header
        doc: Request header that carries the API key.
        defaultDoc: "`X-API-Key`"
      api-key-query:
        feature: api-keys
        type: token
        security: true
        needs: api-key-secret
        field: authentication.apiKey.queryParameter
        doc: Query parameter that may carry the API key instead of the header.
      api-key-consumer-header:
        feature: api-keys
        type: header
        security: true
        needs: api-key-secret
        field: authentication.apiKey.consumerHeader
        doc: Sends the name of the API key's consumer to pods in this header.

_policySchema:
  authentication.apiKey: {description: API keys., required: [secretRef]}
  authentication.apiKey.secretRef:
    description: "An immutable Secret in the policy's namespace. Its entry keys has one KEY or KEY:CONSUMER per line."
    required: [name]
  authentication.apiKey.consumerHeader:
    description: Sends the consumer's name to pods in place of the client's header.

templateSnippets:
  # Prints the step that requires an API key.
  # Inherits: guard, s
  route-guard-auth-200-api-key:
    template: |
      {%- import "util-annotations" for Once -%}
      {%- import "util-api-key-secret" for UseAPIKeys -%}
      {%- import "util-route-credentials" for APIKey, APIKeyStep -%}
      {%%-
        if not s["api-key-secret"] {
          return
        }
        listID := Once(guard.Context, "api-key-secret", func() string {
          return UseAPIKeys(guard.Context, s["api-key-secret"])
        })
        show APIKeyStep(APIKey{
          List: listID,
          Header: s["api-key-header"] | fallback("X-API-Key"),
          QueryParameter: s["api-key-query"],
          ConsumerHeader: s["api-key-consumer-header"],
        })
      -%%}

  util-api-key-secret:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for UnusableSecret -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-api-key-records" for APIKeySummary -%}
      {%%
        var listLines = func(numbers []int) string {
          return abbreviate(join(toStringSlice(numbers), ", "), 100)
        }

        // Returns the id of the key list in the Secret NAMESPACE/NAME. It closes the route if no key is usable, and
        // warns if only some are not.
        var UseAPIKeys = func(annotations Annotations, secret string) string {
          var list APIKeySummary = shared.Call("route-data-200-api-keys", map[string]any{"secret": secret})
          subject := "Secret " + secret
          if list.excess {
            Unresolved(annotations, "api-key-secret", subject + " " + list.excess)
          } else if list.isEmpty {
            UnusableSecret(annotations, "api-key-secret", `API key under the key "keys"`)
          } else if list.skipped {
            problem := subject + " has unusable API keys in these lines: " + listLines(list.skipped)
            advice := ". Use KEY or KEY:CONSUMER, with no space in the key and up to 256 ASCII characters as consumer."
            recordEvent(annotations.object, "UnsupportedAPIKey", problem + advice)
          }
          if list.ambiguous {
            problem := subject + " repeats a key with another consumer in these lines: " + listLines(list.ambiguous)
            advice := ". The first counts. Give each consumer its own key."
            recordEvent(annotations.object, "UnsupportedAPIKey", problem + advice)
          }
          return list.id
        }
      %%}
