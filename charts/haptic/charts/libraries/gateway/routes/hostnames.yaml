# Compares the hostnames of listeners and routes, and publishes the map entries for them.
templateSnippets:
  # A hostname is exact, a wildcard for one or more labels, or "" for all.
  util-gateway-hostnames:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%
        var IsWildcard = func(hostname string) bool {
          return hostname == "" or hasPrefix(hostname, "*")
        }

        // Whether `wide` matches every host that `narrow` matches.
        var Covers = func(wide string, narrow string) bool {
          return wide == narrow or IsWildcard(wide) and hasSuffix(narrow, trimPrefix(wide, "*"))
        }

        // The hostnames that cover this one, most specific first, starting with itself.
        var CoveringHostnames = func(hostname string) []string {
          covering := []string{hostname}
          for rest := hostname; rest contains "."; {
            rest = rest[index(rest, ".") + 1:]
            covering = append(covering, "*." + rest)
          }
          return toStringSlice(unique(append(covering, "")))
        }

        // The map key of a hostname below its `parent`, which is a pod port or the id of a listener.
        var HostKey = func(hostname string, parent string) string {
          return trimPrefix(hostname, "*") + "|" + parent
        }

        // Publishes a hostname's entry. HAProxy takes the first wildcard that matches, so longer ones come first.
        var HostEntry = func(hostname string, parent string, value string, rank string) {
          if IsWildcard(hostname) {
            key := HostKey(hostname, parent)
            MapEntry("gateway-wildcards.map", key, value, (999 - len(hostname)) + key + " " + rank)
          } else {
            MapEntry("gateway-hosts.map", HostKey(hostname, parent), value, rank)
          }
        }
      %%}
