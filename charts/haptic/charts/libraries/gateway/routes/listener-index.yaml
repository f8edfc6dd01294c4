# Lets a route depend on the listeners that it can attach to, and not on the others of its Gateway or ListenerSet.
# The cells of the group "gateway-parents", where KEY is that of the parent:
#   outlines        by KEY, its ListenerOwner without listeners
#   listeners       by "KEY NAME", the listeners with that name
#   listener-names  the names of those with a port, with a hostname, or with one that a wildcard covers
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-listener-index:
    template: |
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames, IsWildcard -%}
      {%- import "util-gateway-records" -%}
      {%%
        // Publishes the three cells for one Gateway or ListenerSet.
        var IndexListeners = func(owner ListenerOwner) {
          listeners, names := map[string][]Listener{}, map[string][]string{}
          for listener in owner.listeners {
            listeners[listener.name] = append(listeners[listener.name], listener)
            below := CoveringHostnames(listener.hostname)[1:] | map(each => "below " + each)
            for term in append(below, "host " + listener.hostname, "port " + listener.port) {
              names[term] = append(names[term], listener.name)
            }
          }
          shared.Publish("outlines", owner.key, merge(owner, ListenerOwner{listeners: []Listener{}}))
          for name, value := range listeners {
            shared.Publish("listeners", owner.key + " " + name, value)
          }
          for term, value := range names {
            shared.Publish("listener-names", owner.key + " " + term, value)
          }
        }

        // The names of the listeners that a route with this parentRef and these hostnames may attach to.
        var selectNames = func(key string, ref ParentRef, hostnames []string) []string {
          if ref.sectionName {
            return []string{ref.sectionName}
          }
          names := []string{}
          add := func(term string) {
            if found, exists := shared.Select("gateway-parents", "listener-names", key + " " + term); exists {
              names = append(names, toStringSlice(found)...)
            }
          }
          for hostname in hostnames {
            for covering in CoveringHostnames(hostname) {
              add("host " + covering)
            }
            if IsWildcard(hostname) {
              add("below " + hostname)
            }
          }
          if not hostnames {
            add("port " + ref.port)
          }
          return unique(names)
        }

        // Like SelectParent, but it may leave out listeners that the reference or the hostnames do not select.
        var SelectListeners = func(key string, ref ParentRef, hostnames []string) (ListenerOwner, bool) {
          outline, isIndexed := shared.Select("gateway-parents", "outlines", key)
          // A user's copy of util-gateway-parents publishes no index.
          if not isIndexed or not (ref.sectionName or ref.port or hostnames) {
            return SelectParent(key)
          }
          listeners := []any{}
          for name in selectNames(key, ref, hostnames) {
            found, _ := shared.Select("gateway-parents", "listeners", key + " " + name)
            listeners = append(listeners, toSlice(found)...)
          }
          return merge(outline, map[string]any{"listeners": listeners}), true
        }

        // Whether this controller serves the Gateway or ListenerSet with this key.
        var IsOurParent = func(key string) bool {
          _, ours := shared.Select("gateway-parents", "outlines", key)
          if not ours {
            _, ours = SelectParent(key)
          }
          return ours
        }
      %%}
