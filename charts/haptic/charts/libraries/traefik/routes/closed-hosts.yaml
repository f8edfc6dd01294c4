# The hosts of the rules that cannot be read. An object can name more than its work budget could handle one by one, and
# would then be left out. So a long list stays one text.
#   route-inputs: traefik-closed-hosts            NAMESPACE HOST, with the object's name
#   route-inputs: traefik-closed-lists/NAMESPACE  the name and the hosts of each object with a long list
#   routes: annotation-data.map                   closed/OWNER/HOST
templateSnippets:
  util-traefik-closed-hosts:
    template: |
      {%%
        const ShortList = 50

        // The name of an IngressRoute that closes the namespace's routes for the host, or "".
        var ClosedBy = func(namespace string, host string) string {
          for list in shared.SelectValues("route-inputs", "traefik-closed-lists/" + namespace) {
            if list.hosts contains " " + host + " " {
              return list.name
            }
          }
          name, _ := shared.Select("route-inputs", "traefik-closed-hosts", namespace + " " + host)
          return tostring(name)
        }
      %%}

  util-traefik-close-hosts:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-traefik-closed-hosts" for ShortList -%}
      {%- import "util-traefik-matches" for HostCondition, RuleMatch -%}
      {%%
        var PublishClosedHosts = func(object any, hosts []string) {
          meta := object.metadata
          if len(hosts) > ShortList {
            list := map[string]any{"name": meta.name, "hosts": " " + join(hosts, " ") + " "}
            shared.Publish("traefik-closed-lists/" + meta.namespace, meta.name, list)
            return
          }
          for host in hosts {
            shared.Publish("traefik-closed-hosts", meta.namespace + " " + host, meta.name)
          }
        }

        // These matches name no host, so they take no requests from another namespace's rules.
        var MatchOfHost = func(host string) RuleMatch {
          condition, pattern := HostCondition(host)
          return RuleMatch{PathType: "prefix", Path: "/", Conditions: condition, HostPattern: pattern}
        }

        var MatchOfList = func(owner string, hosts []string) RuleMatch {
          prefix := "closed/" + sha256(owner)[:16] + "/"
          shared.PublishRanked("annotation-data.map", prefix, prefix, prefix + join(hosts, " 1\n" + prefix) + " 1\n")
          return RuleMatch{PathType: "prefix", Path: "/", Conditions: Filter("if_listed_host", prefix)}
        }
      %%}
