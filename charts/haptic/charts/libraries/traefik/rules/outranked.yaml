# Finds the rules that get no request, because a prefix of their namespace matches all of them with a higher priority.
#   route-inputs: traefik-prefixes                SCOPE PORT/PATH, with the highest priority of such a prefix
#   route-inputs: traefik-prefix-lengths/SCOPE    the lengths of those paths
templateSnippets:
  util-traefik-outranked:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-rule-summary" -%}
      {%%
        // Bounds the work for one rule. Beyond it, the rule counts as served.
        const maxLengths = 16

        // The rules that are compared with each other: those of one namespace for one host.
        var scopeOf = func(object KubeObject, host string) string {
          // The webhook sees no deletion, so deleting another object must not uncover a takeover.
          if extraContext.denyTakeovers {
            return OwnerID(object.kind, object) + " " + host
          }
          return object.metadata.namespace + " " + host
        }

        // `prefix` has no conditions. The smallest rank has the highest priority.
        var PublishPrefix = func(object KubeObject, prefix RuleSummary, rank string) {
          scope, length := scopeOf(object, prefix.host), len(prefix.start)
          shared.PublishRanked("traefik-prefix-lengths/" + scope, tostring(length), sprintf("%04d", length), length)
          for port in prefix.ports {
            shared.PublishRanked("traefik-prefixes", scope + " " + port + prefix.start, rank, prefix.priority)
          }
        }

        // Whether a prefix with a higher priority takes the rule's requests on all of its ports.
        var IsOutranked = func(object KubeObject, rule RuleSummary) bool {
          // Only an equal match could outrank it, which claims the same requests.
          if rule.isPlain and rule.start == "/" {
            return false
          }
          scope, lostPorts := scopeOf(object, rule.host), map[string]bool{}
          lengths := shared.SelectValues("route-inputs", "traefik-prefix-lengths/" + scope)
          for length in lengths[:min(len(lengths), maxLengths)] {
            path := rule.start[:min(toint(length), len(rule.start))]
            for port in rule.ports {
              priority, found := shared.Select("route-inputs", "traefik-prefixes", scope + " " + port + path)
              if found and toint(priority) > rule.priority {
                lostPorts[port] = true
              }
            }
          }
          return len(lostPorts) == len(rule.ports)
        }
      %%}
