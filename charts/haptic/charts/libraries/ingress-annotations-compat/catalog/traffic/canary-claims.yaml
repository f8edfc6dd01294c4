# The canary's side of canaries.yaml: a canary Ingress publishes a claim for each of its paths, and gets an Event if no
# main Ingress takes one up.
templateSnippets:
  util-publish-canary:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-ingress-records" for IngressPath -%}
      {%%
        // `name` and `age` are those of the canary Ingress. With `pins`, a client stays on the side that a header or
        // cookie has chosen.
        type CanaryClaim record { name, age string; path IngressPath; settings map[string]any; pins bool }

        // Returns the claim's key, "NAMESPACE HOST PATH".
        var publishClaim = func(context IngressContext, host string, path IngressPath) string {
          metadata := context.ingress.metadata
          key := join_key(" ", metadata.namespace, host, path.path)
          pins := context.annotations.pinsClients == true
          claim := CanaryClaim{
            name: metadata.name, age: context.rank, path: path, settings: context.settings, pins: pins,
          }
          shared.PublishRanked("canaries/" + key, metadata.name, context.rank, claim)
          return key
        }

        // Publishes the claims of an Ingress, if it is a canary.
        var PublishCanary = func(context IngressContext) {
          annotations, ingress := context.annotations, context.ingress
          // Without a source, it is the canary of a library that is off.
          if not context.settings.canary or annotations.closed or isNil(annotations.sources.canary) {
            return
          }
          claimed := []string{}
          for _, rule := range ingress.spec.rules {
            for _, path := range rule.http.paths {
              claimed = append(claimed, publishClaim(context, rule.host, path))
            }
          }
          if not claimed and ingress.spec.defaultBackend {
            claimed = append(claimed, publishClaim(context, "", IngressPath{backend: ingress.spec.defaultBackend}))
          }
          shared.Publish("canary-claims", ingress.metadata.namespace + "/" + ingress.metadata.name, claimed)
        }

        // Warns if the weight leaves no requests for the main Ingress.
        var CheckCanaryWeight = func(context IngressContext) {
          s := context.settings
          weight, total := toint(s["canary-weight"]), toint(s["canary-weight-total"] | fallback(100))
          if s.canary and weight > total {
            const format = "%s: %d exceeds the total weight of %d, so the canary gets all requests. Lower it."
            key := context.annotations.sources["canary-weight"].key
            recordEvent(context.ingress, "CanaryWeightExceeded", sprintf(format, key, weight, total))
          }
        }
      %%}

  # A canary declares no backends, because the main Ingress requests them. One without the main Ingress's settings,
  # such as affinity, would stand in for the real one while a reload is pending.
  # Inherits: options
  ingress-options-510-canary:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%%-
        options.isCanary = options.annotations.settings.canary
        options.skipsBackends = options.isCanary
      -%%}

  # Warns of a canary that gets no traffic.
  status-patches-600-canaries:
    requires: [ingresses]
    incremental:
      source: ingresses
      whenAnyPathExists: [metadata.annotations]
      consumes: [route-inputs, routes]
      effects: [recordEvent]
    template: |
      {%%-
        claimed, _ := shared.Select("route-inputs", "canary-claims", item.metadata.namespace + "/" + item.metadata.name)
        // The main Ingress lists a claim in "repeated-paths" if it names the same Service, and else in "used-canaries".
        isListed := func(cell string, key string) bool {
          _, found := shared.Select("routes", cell, key + " " + item.metadata.name)
          return found
        }
        changed := toStringSlice(claimed) | reject(key => isListed("repeated-paths", key))
        if claimed and not changed {
          problem := "Each path names the Service of the main Ingress."
          recordEvent(item, "CanaryUnused", problem + " Name the canary's Service in at least one.")
        }
        for key in changed | reject(key => isListed("used-canaries", key)) {
          hostAndPath := join(split(key, " ")[1:], "")
          advice := "It needs a main Ingress with this host and path in its namespace, and no older canary."
          recordEvent(item, "CanaryUnused", "The canary for " + toJSON(hostAndPath) + " gets no traffic. " + advice)
        }
      -%%}
