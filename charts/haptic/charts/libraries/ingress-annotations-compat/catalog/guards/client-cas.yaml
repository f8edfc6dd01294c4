# The CAs and revocation lists that verify client certificates. An Ingress publishes them for its hosts, and
# ../traffic/handshakes.yaml adds them to the handshake.
templateSnippets:
  util-client-cas:
    template: |
      {%%
        // The name of a CA's file. Until a reload has brought a file with such a name, the controller keeps the
        // previous one: in the crt-list, and in the map entries whose value is the name.
        var ClientCAFile = func(id string) string {
          return "haptic-client-ca-" + id + ".pem"
        }

        // Writes the bundle to a file, and returns its path.
        var RegisterClientCA = func(bundle string) string {
          path := fileRegistry.Register("ca-file", ClientCAFile(sha256(bundle)[:32]), bundle)
          return path
        }

        // The CA's id in a result of CAOptions. It does not depend on the revocation list, so that handshakes use
        // the previous list until a reload has brought the new one.
        var ClientCAID = func(options string) string {
          return regexp(`^.*haptic-client-ca-|\.pem.*`).ReplaceAll(options, "")
        }

        // The id, followed by "-" and the file name of the revocation list if there is one.
        var ClientCAField = func(options string) string {
          if options not contains " crl-file " {
            return ClientCAID(options)
          }
          return ClientCAID(options) + "-" + options[lastIndex(options, "/") + 1:]
        }
      %%}

  util-client-revocations:
    template: |
      {%- import "util-pem" for PemBlocks -%}
      {%%
        // Describes a Secret's revocation lists for route-client-cas.lua, in one of two forms:
        // - One short list becomes map `entries` whose keys start with its `id`. It changes without a reload.
        // - Anything else `needsReload`. Its `id` names a variable that only a worker with these lists has.
        // Several lists may revoke an intermediate CA, whose serial number HAProxy does not reveal for a lookup.
        var Revocations = func(secret string, text string) map[string]any {
          const maxMapEntries = 2000
          lists := PemBlocks(text, "X509 CRL")
          content := secret
          for _, list := range lists {
            serials, err := crl_serials(list)
            if err != nil {
              content += "\n" + list
            } else if len(lists) > 1 or len(serials) > maxMapEntries {
              content += "\n" + join(serials, " ")
            } else {
              id := "revoked/" + sha256(secret)[:32] + "/"
              lines := serials | unique() | map(serial => id + serial + " 1\n")
              return map[string]any{"id": id, "entries": join(lines, "")}
            }
          }
          return map[string]any{"id": "proc.client_crl_" + sha256(content)[:32], "needsReload": true}
        }
      %%}

  # Returns the Revocations of the Secret `props.secret`, once for all Ingresses that use it.
  route-data-410-revocations:
    incremental: {mode: function}
    template: |
      {%- import "util-client-revocations" for Revocations -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- shared.Return(Revocations(props.secret, ReadSecret(props.secret)["ca.crl"])) -%}

  util-publish-client-ca:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-annotation-references" for CAOptions, ReadCA -%}
      {%- import "util-client-cas" for RegisterClientCA -%}
      {%- import "util-tls-wildcards" for IsForWildcard -%}
      {%%
        // For each host, the namespace's oldest Ingress wins.
        var offerToHosts = func(context IngressContext, ca string) {
          ingress := context.ingress
          ruleHosts := ingress.spec.rules | map(rule => tostring(rule.host))
          tlsHosts := ingress.spec.tls | flat_map(entry => toStringSlice(entry.hosts))
          for host in append(ruleHosts, tlsHosts...) {
            rank := context.rank
            // An Ingress that lists a wildcard only for its certificate ranks last.
            if hasPrefix(host, "*") and not IsForWildcard(ingress, context.settings, host) {
              rank = "~" + rank
            }
            shared.PublishRanked("client-cas", ingress.metadata.namespace + " " + host, rank, ca)
          }
        }

        // Publishes the CA of an Ingress that verifies clients, as crt-list keywords, with its members and revocations.
        var PublishClientCA = func(context IngressContext) {
          s, annotations := context.settings, context.annotations
          verifiesClients := s["auth-tls-secret"] and fallback(s["auth-tls-verify-client"], true)
          if not verifiesClients or s.canary {
            return
          }
          ca := CAOptions(annotations, "auth-tls-secret", "", RegisterClientCA)
          if ca == "" {
            return
          }
          shared.PublishRanked("client-ca-members", ca, ca, ReadCA(annotations, "auth-tls-secret", "").members)
          if ca contains " crl-file " {
            revocations := shared.Call("route-data-410-revocations", map[string]any{"secret": s["auth-tls-secret"]})
            key := context.ingress.metadata.namespace + " " + ca
            shared.PublishRanked("client-revocations", key, context.rank, revocations)
          }
          offerToHosts(context, ca)
        }
      %%}

  # A resumed session is not verified again, even under another SNI name. The reload for a new CA discards all sessions.
  # The variables tell route-client-cas.lua which CAs and revocations this worker has loaded.
  global-settings-610-client-certificates:
    template: |
      {% cas := incremental_values("routes", "client-cas") %}
      {% for ca in sort_strings(cas) %}
          set-var {{ ca }}
      {% end %}
      {% for name in sort_strings(incremental_values("routes", "client-crls")) %}
          set-var {{ name }} int(1)
      {% end %}
      {% if len(cas) > 1 %}
          ssl-default-bind-options no-tls-tickets
          tune.ssl.cachesize 0
      {% end %}
