# A helper for users' snippets, which no bundled snippet calls.
templateSnippets:
  util-ingress-helpers:
    template: |
      {%- import "util-escape" for Quote -%}
      {%%
        // An ACL condition that is true for a request to any of the hosts. A wildcard covers one label.
        var HostMatchCondition = func(hosts any) string {
          conditions := []string{}
          for host in toStringSlice(hosts) {
            if hasPrefix(host, "*.") {
              conditions = append(conditions, "{ var(txn.host),regsub(^[^.]+,*) -m str " + Quote(host) + " }")
            } else {
              conditions = append(conditions, "{ var(txn.host) -m str -- " + Quote(host) + " }")
            }
          }
          if not conditions {
            return "{ always_false }"
          }
          return join(conditions, " || ")
        }
      %%}
