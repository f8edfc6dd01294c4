# Publishes who serves which requests. A claim is one host and path match of a route, with the route's guards. The
# webhook compares these cells of published values with and without a proposed object, and so finds the requests that it
# takes from another namespace. src/adapters/admission/takeovers.ts reads them.
#   routes: request-claims  each match, with the route that wins it
#   takeovers: losses       the requests of a winning match that go elsewhere
#   takeovers: handshakes   what other namespaces contribute to a host's TLS
#   takeovers: passthroughs each namespace's passthrough for a host, with isTLSOnly if it gets no connections
# These cells of the group `routes` let a route find the claims that it affects, without reading the others:
#   claim-keys/OWNER                     the keys of an object's claims
#   passthrough-claims/OWNER             an object's claim for each host that it passes through
#   conditional-claims                   for each path, the key of the oldest claim with conditions
#   guarded-listeners/ADDRESS WILDCARD   the listeners on which the wildcard has guards
#   guard-groups/SCOPE WILDCARD/PREFIX   the GuardGroups with a claim at or below the prefix
#   guarded-claims/GROUP                 the keys of a GuardGroup's claims
#   expression-lengths/SCOPE HOST        the lengths of the literal starts of the expressions that beat prefixes
#   expression-starts/SCOPE HOST/START   the keys of those expressions' claims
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
      {%- import "util-object-records" for KubeObject -%}
      {%%
        const ConsentAnnotation = "hosts.haproxy-haptic.org/allow-takeover"

        // `name` is the kind of guard. Guards with the same `id` let the same requests through.
        type ClaimedGuard record { name, id string }

        // The claims of one wildcard and listener that inherit the same `guards`, or those of one `namespace` that have
        // guards of their own.
        type GuardGroup record { key, namespace, guardOrigin string; guards []ClaimedGuard }

        type RequestClaim record {
          // As much of the object as recordEvent needs.
          owner KubeObject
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
          guards []ClaimedGuard
          // FromRoute, FromListener, or "" if all guards come from the whole Gateway or from a default.
          guardOrigin string
          // The route refuses all requests, and its guards are unknown until that ends.
          isClosed bool
          // Set with denyTakeovers. Only annotations can replace an inherited guard.
          annotationsHash string
          // The namespaces of its ConsentAnnotation.
          consents []string
          // The objects that admit it, and so may withdraw it.
          parents []string
          // Taking its requests is no takeover.
          yields bool
          isProtected bool
          // Of its listener. `secrets` is set if another namespace's ListenerSet provides them.
          listenerHost, port, secrets string
        }

        // Follows the path in the key of a prefix without conditions.
        const PlainKeyEnd = "  "

        // Claims with the same key match the same requests.
        var ClaimKey = func(claim RequestClaim) string {
          return claim.scope + " " + claim.host + claim.path + " " + claim.exactPath + " " + claim.conditions
        }

        // A route repeats its paths for each host and listener.
        var knownPrefixes = map[string][]string{}

        // The prefixes of a path, longest first: /a/b/, /a/ and /.
        var Prefixes = func(path string) []string {
          if knownPrefixes not contains path {
            for prefix := path; prefix != ""; prefix = prefix[:lastIndex(prefix[:len(prefix) - 1], "/") + 1] {
              knownPrefixes[path] = append(knownPrefixes[path], prefix)
            }
          }
          return knownPrefixes[path]
        }
      %%}

  util-publish-claim:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-claimed-guards" for IdentifyGuards -%}
      {%- import "util-guard-origins" for FromRoute -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-claim" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // The groups and prefixes that this object has published. A large route would repeat them thousands of times.
        var indexed = map[string]bool{}

        // The entries are ranked, so that a new route changes none that exists, and reruns none of their readers.
        var indexGuardedWildcard = func(claim RequestClaim, key string, guardIDs string, rank string) {
          place := claim.scope + " " + claim.host
          group := GuardGroup{guardOrigin: claim.guardOrigin}
          if claim.guardOrigin == FromRoute {
            group.key, group.namespace = place + " of " + claim.namespace, claim.namespace
          } else {
            group.key, group.guards = place + " " + claim.guardOrigin + " " + guardIDs, claim.guards
          }
          shared.Publish("guarded-claims/" + group.key, key, key)
          if not indexed[group.key + "/"] {
            listener := RequestClaim{server: claim.server, scope: claim.scope, port: claim.port}
            shared.PublishRanked("guarded-listeners/" + claim.address + " " + claim.host, place, rank, listener)
          }
          for prefix in Prefixes(claim.path) {
            if indexed[group.key + prefix] {
              break
            }
            indexed[group.key + prefix] = true
            shared.PublishRanked("guard-groups/" + place + prefix, group.key, rank, group)
          }
        }

        // A hash of the annotations that may affect routes, or "" if the object has only those of other tools.
        var hashAnnotations = func(object KubeObject) string {
          const ofTools = `^([^/]+\.)?(helm\.sh|argoproj\.io|fluxcd\.io|cattle\.io|cert-manager\.io|` +
            `(kubectl|external-dns(\.alpha)?)\.kubernetes\.io)/`
          const ownCredentials = `^[^=]+/(auth|api-key|jwt|hmac)-secret=[a-z0-9.-]+$`
          all := to_str_map(object.metadata.annotations)
          entries := []string{}
          for key in keys(all) | reject(key => key == ConsentAnnotation or regex_search(key, ofTools)) {
            entry := key + "=" + all[key]
            // A namespace can change the content of its own Secret without a review, so the name does not matter.
            if regex_search(entry, ownCredentials) {
              entry = key
            }
            entries = append(entries, entry)
          }
          if not entries {
            return ""
          }
          // The class decides which annotations are read.
          return sha256(toJSON(entries) + dig_string(object, "", "spec", "ingressClassName"))[:24]
        }

        // Fills in the fields that come from the object.
        var setOwner = func(claim RequestClaim, object KubeObject) {
          meta := object.metadata
          claim.owner = map[string]any{
            "apiVersion": dig(object, "apiVersion"), "kind": object.kind,
            "metadata": map[string]any{"namespace": meta.namespace, "name": meta.name, "uid": meta.uid},
          }
          claim.namespace = meta.namespace
          claim.isProtected = extraContext.denyTakeovers
          if text := meta.annotations[ConsentAnnotation]; text {
            claim.consents = regexp(`[^,\s]+`).FindAll(tostring(text), -1)
          }
          if claim.isProtected {
            compute := func() any { return hashAnnotations(object) }
            claim.annotationsHash, _ = shared.ComputeIfAbsent("haptic-annotations-hash " + meta.name, compute)
          }
        }

        // Like PublishClaim, for the same claim on each of these hosts.
        var PublishClaims = func(
          object KubeObject, claim RequestClaim, hosts []string, steps string, flags []string, rank string,
        ) {
          if IsChallengePath(claim.exactPath) {
            return
          }
          setOwner(claim, object)
          claim.path = trimSuffix(claim.path, "/") + "/"
          guardIDs := ""
          if steps or flags {
            identified := IdentifyGuards(steps, flags)
            claim.guards, claim.guardOrigin = identified.Guards, identified.Origin
            guardIDs = join(claim.guards | map(guard => guard.id), ",")
          }
          owner := OwnerID(object.kind, object)
          alwaysYields := claim.yields
          for host in hosts {
            isWildcard := hasPrefix(host, "*")
            claim.host = host
            claim.yields = alwaysYields or host == "" or (isWildcard and guardIDs == "")
            key := ClaimKey(claim)
            shared.PublishRanked("request-claims", key, rank, claim)
            shared.Publish("claim-keys/" + owner, key, key)
            if claim.passesThrough {
              shared.PublishRanked("passthrough-claims/" + owner, host, rank, claim)
            }
            place := claim.scope + " " + host
            if hostRank := dig(claim, "hostRank"); hostRank {
              group := sprintf("%s %s %s %t", hostRank, claim.namespace, claim.exactPath, claim.conditions == "")
              shared.PublishRanked("ranked-claims/" + place + claim.path, group, rank, key)
            }
            if claim.beatsPrefixes {
              start := trimSuffix(claim.path, "/")
              shared.PublishRanked("expression-lengths/" + place, tostring(len(start)), rank, len(start))
              shared.Publish("expression-starts/" + place + start, key, key)
            }
            if claim.yields {
              continue
            }
            if claim.conditions != "" and claim.exactPath == "" {
              shared.PublishRanked("conditional-claims", place + claim.path, rank, key)
            }
            if isWildcard {
              indexGuardedWildcard(claim, key, guardIDs, rank)
            }
          }
        }

        // Completes and publishes the claim of a route with these steps and flags. The smallest rank wins its match.
        var PublishClaim = func(object KubeObject, claim RequestClaim, steps string, flags []string, rank string) {
          PublishClaims(object, claim, []string{claim.host}, steps, flags, rank)
        }
      %%}
