# Who serves which requests. The webhook compares these cells with and without a proposed object, and so finds the
# requests that it takes from another namespace. src/adapters/admission/takeovers.ts reads them.
#   routes: request-claims  each match, with the route that wins it
#   takeovers: losses       the requests of a winning match that go elsewhere
#   takeovers: handshakes   what other namespaces contribute to a host's TLS
templatingSettings:
  extraContext:
    # The webhook denies a change that takes requests from another namespace without its consent.
    denyTakeovers: false

templateSnippets:
  # The shared-address library decides here which API serves a host.
  features-000-shared-hosts:
    incremental: {bindingsTemplate: "{}", group: shared-hosts, effects: [publishValue]}
    template: '{{- "" -}}'

  util-route-claim:
    template: |
      {%%
        const ConsentAnnotation = "hosts.haproxy-haptic.org/allow-takeover"

        type RequestClaim record {
          // As much of the object as recordEvent needs.
          owner any
          namespace string
          // `server` is the key of a Gateway, `scope` the id of its listener, and `address` the key of a Gateway with
          // an address of its own. Ingresses have none of them.
          server, scope, address string
          // `path` ends with a slash. For an expression, it is the literal start.
          host, path string
          // `exactPath` is set for an exact match, and `conditions` if the path alone does not decide.
          exactPath, conditions string
          // Among the claims of one path, the smallest wins.
          precedence string
          // It wins over every prefix, or takes whole TLS connections.
          beatsPrefixes, passesThrough bool
          // The kinds of its guards, and the namespaces of its ConsentAnnotation.
          guards, consents []string
          // The objects that admit it, and so may withdraw it.
          parents []string
          // Taking its requests is no takeover.
          yields bool
          isProtected bool
          // Of its listener. `secrets` is set if another namespace's ListenerSet provides them.
          listenerHost, port, secrets string
        }

        var ClaimKey = func(claim RequestClaim) string {
          return claim.scope + " " + claim.host + claim.path + " " + claim.exactPath + " " + claim.conditions
        }
      %%}

  util-guard-names:
    template: |
      {%%
        // The kinds of a route's guards, without their values.
        var GuardNames = func(steps string, flags []string) []string {
          names := []string{}
          for name in split(steps, "!") | map(step => split(step, ",")[0]) {
            if entry := extraContext.routeSteps[name]; entry.guard or entry.check or entry.limit {
              names = append(names, tostring(fallback(entry.label, replace(name, "_", " "))))
            }
          }
          if flags | filter(flag => hasPrefix(flag, "waf=")) {
            names = append(names, "WAF")
          }
          return toStringSlice(unique(names)) | reject(name => name == "")
        }
      %%}

  util-publish-claim:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-guard-names" for GuardNames -%}
      {%- import "util-route-claim" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // Completes and publishes the claim of a route with these steps and flags. The smallest rank wins its match.
        var PublishClaim = func(object any, claim RequestClaim, steps string, flags []string, rank string) {
          if IsChallengePath(claim.exactPath) {
            return
          }
          meta, isWildcard := object.metadata, hasPrefix(claim.host, "*")
          claim.owner = map[string]any{
            "apiVersion": object.apiVersion, "kind": object.kind,
            "metadata": map[string]any{"namespace": meta.namespace, "name": meta.name, "uid": meta.uid},
          }
          claim.namespace, claim.path = meta.namespace, trimSuffix(claim.path, "/") + "/"
          claim.isProtected = extraContext.denyTakeovers
          if text := meta.annotations[ConsentAnnotation]; text {
            claim.consents = regexp(`[^,\s]+`).FindAll(tostring(text), -1)
          }
          if steps or flags {
            others := []string{extraContext.routeSteps.https_redirect.label, extraContext.routeSteps.passthrough.label}
            claim.guards = GuardNames(steps, flags) | reject(name => others contains name)
          }
          claim.yields = claim.yields or claim.host == "" or isWildcard and not claim.guards
          key := ClaimKey(claim)
          shared.PublishRanked("request-claims", key, rank, claim)
          shared.Publish("claim-keys/" + OwnerID(object.kind, object), key, key)
          if claim.yields {
            return
          }
          if claim.conditions != "" and claim.exactPath == "" {
            shared.PublishRanked("conditional-claims", claim.scope + " " + claim.host + claim.path, rank, key)
          }
          if isWildcard {
            shared.Publish("guarded-claims/" + claim.address + " " + claim.host, key, key)
          }
          if claim.scope != "" and claim.exactPath == "" {
            shared.Publish("prefix-claims/" + claim.scope + " " + claim.host, key, key)
          }
        }
      %%}
