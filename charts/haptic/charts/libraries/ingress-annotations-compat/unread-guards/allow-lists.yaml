# Compares an allow list of a library that is off (find.yaml) with those that its route inherits.
templateSnippets:
  util-inherited-allow-lists:
    template: |
      {%- import "util-names" for IsCIDR -%}
      {%%
        type InheritedAllowList struct {
          // "!" marks an exception.
          Networks []string
          // It comes from the operator, and not from a host's defaults or a Gateway.
          IsOfCluster bool
        }

        var withoutMark = func(network string) string {
          return trimPrefix(network, "!")
        }

        // The address blocks that a list admits. `blocks` has the disjoint blocks of each network, from cidr_partition.
        var admittedBlocks = func(networks []string, blocks map[string]any) map[string]bool {
          admitted := map[string]bool{}
          exceptions := networks | filter(each => hasPrefix(each, "!"))
          for network in append(networks | reject(each => hasPrefix(each, "!")), exceptions...) {
            for block in toStringSlice(blocks[withoutMark(network)]) {
              admitted[block] = not hasPrefix(network, "!")
            }
          }
          return admitted
        }

        // Whether the annotation's `text` admits every client that passes all of the lists.
        var AdmitsAllOf = func(text string, lists []InheritedAllowList) bool {
          own := regexp(`[^,\s]+`).FindAll(text, -1) | filter(each => IsCIDR(withoutMark(each)))
          if not own or not lists {
            return false
          }
          all := append(lists | flat_map(list => list.Networks), own...)
          blocks := cidr_partition(unique(all | map(each => withoutMark(each))))
          byOwn := admittedBlocks(own, blocks)
          byLists := lists | map(list => admittedBlocks(list.Networks, blocks))
          for block in keys(byLists[0]) | reject(each => byOwn[each]) {
            passesAllLists := not (byLists | reject(admitted => admitted[block]))
            if passesAllLists {
              return false
            }
          }
          return true
        }
      %%}

  # An inherited-allow-lists-* snippet calls `addList` for each allow step among `steps` that the route only inherits.
  # Inherits: addList, route
  inherited-allow-lists-500-policies:
    template: |
      {%- import "util-inherited-allow-lists" for InheritedAllowList -%}
      {%%-
        for id in toStringSlice(route.inheritedPolicies) {
          networks, hasList := shared.Select("route-inputs", "route-policy-networks", id + " allowlist-source-range")
          if hasList {
            addList(InheritedAllowList{Networks: toStringSlice(networks)})
          }
        }
      -%%}
