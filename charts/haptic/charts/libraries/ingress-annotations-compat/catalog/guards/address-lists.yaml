# Admits or rejects clients by their address. The allow list is applied in ../../guards.yaml, because with
# `satisfy: any` it is an alternative to authentication.
templatingSettings:
  extraContext:
    routeFeatures:
      address-lists:
        title: Address lists
        doc: Admits or rejects clients by their address.
        kinds: [Ingress, HTTPRoute, GRPCRoute, TLSRoute, TCPRoute]
    annotationSettings:
      allowlist-source-range:
        feature: address-lists
        type: networks
        security: true
        guard: true
        field: sourceAddress.allow
        doc: Admits only clients from these addresses, and others get 403. `!` marks an exception.
      denylist-source-range:
        feature: address-lists
        type: networks
        security: true
        guard: true
        field: sourceAddress.deny
        doc: Blocks clients from these addresses with 403. `!` marks an exception.
      client-lists:
        feature: address-lists
        type: tokens
        security: true
        guard: true
        field: sourceAddress.lists
        doc: Applies the operator's [client lists](../guides/client-lists.md) of these names. `satisfy` does not
          affect them.
      src-ip-header:
        feature: address-lists
        type: header
        security: true
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        doc: Takes the client address from this header. Clients can forge it unless a proxy sets it.
      satisfy:
        feature: address-lists
        values: [all, any]
        security: true
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        field: authentication.satisfy
        enabledBy:
          [allowlist-source-range, auth-secret, api-key-secret, jwt-secret, jwt-jwks-url, jwt-providers, sso-auth,
           auth-url, oauth]
        doc: Whether the allow list and every authentication must pass or just one.
        defaultDoc: "`all`"

_policySchema:
  sourceAddress: {description: Rejected clients get 403., minProperties: 1}
  sourceAddress.allow: {description: The only addresses or CIDRs that are admitted., maxItems: 128}
  sourceAddress.deny: {description: "Addresses or CIDRs that are rejected, even if allowed.", maxItems: 128}
  sourceAddress.configMapRef:
    type: object
    description: "An immutable ConfigMap in the policy's namespace. It has the lists allow and deny as YAML, in place
      of these fields."
    required: [name]
    properties:
      name: {type: string, minLength: 1, maxLength: 253}
      key: {type: string, description: The default is source-address.yaml., minLength: 1, maxLength: 253}
  authentication.satisfy:
    description: "Whether this policy's allow list and methods must all pass, which is the default, or just one."

templateSnippets:
  # Prints the steps that find the client's address, and that reject the denied ones.
  # Inherits: guard, s
  route-guard-request-100-deny-list:
    template: |
      {%- import "util-annotations" for Networks -%}
      {%- import "util-route-access" for ClientHeaderStep, DenyStep -%}
      {%%-
        if s["src-ip-header"] {
          show ClientHeaderStep(s["src-ip-header"])
        }
        if s["denylist-source-range"] {
          show DenyStep(Networks(guard.Context, "denylist-source-range"))
        }
      -%%}

  # Prints the step of each named list. The library client-lists provides it in a hook, which sees the list's `name`.
  # Inherits: guard, s
  route-guard-request-110-client-lists:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%%-
        for name in toStringSlice(s["client-lists"]) {
          if not extraContext.clientLists[name] {
            advice := ". Correct the name, or ask the operator to add it to extraContext.clientLists"
            Unresolved(guard.Context, "client-lists", "there is no client list " + toJSON(name) + advice)
            return
          }
          show render_glob "client-list-step-*" inherit_context
        }
      -%%}

  # Rejects a policy that has its lists in two places.
  # Inherits: report, spec
  route-policy-check-100-address-lists:
    template: |
      {%%-
        if lists := spec.sourceAddress; lists.configMapRef and (lists.allow or lists.deny) {
          report("spec.sourceAddress has both lists and a configMapRef. Remove one")
        }
      -%%}
