# A canary has no routes of its own. The main Ingress adds a step, so its access rules cover both Services.
templatingSettings:
  extraContext:
    routeFeatures:
      canaries:
        title: Canaries
        doc: Sends a part of the requests to another Service.
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      canary:
        feature: canaries
        type: bool
        security: true
        doc: Takes part of the traffic of the Ingress with the same host and path in this namespace.
      canary-by-header:
        feature: canaries
        type: header
        doc: Sends a request to the canary if this header is `always`, and not if it is `never`. It decides first.
      canary-by-header-value:
        feature: canaries
        type: text
        doc: Sends a request to the canary if `canary-by-header` has this value.
      canary-by-header-pattern:
        feature: canaries
        type: regex
        doc: Sends a request to the canary if `canary-by-header` matches this expression.
      canary-by-cookie:
        feature: canaries
        type: token
        doc: Sends a request to the canary if this cookie is `always`, and not if it is `never`. The header wins.
      canary-weight:
        feature: canaries
        type: number
        defaultDoc: "`0`"
        doc: The canary's share of the requests that no header or cookie decides, by default in percent.
      canary-weight-total:
        feature: canaries
        type: positive
        doc: The weight that stands for all requests.
        defaultDoc: "`100`"
      canary-sticky:
        feature: canaries
        type: bool
        doc: With affinity, a cookie keeps each client on its side of the split.
        defaultDoc: "`true`"

templateSnippets:
  util-publish-canary:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%%
        var PublishCanary = func(context IngressContext) {
          s, annotations, ingress, rank := context.settings, context.annotations, context.ingress, context.rank
          // Without a source, it is the canary of a library that is off.
          if not s.canary or annotations.closed or isNil(annotations.sources.canary) {
            return
          }
          claimed := []string{}
          claim := func(host string, path any) {
            key := join_key(" ", ingress.metadata.namespace, host, path.path)
            claimed = append(claimed, key)
            canary := map[string]any{"name": ingress.metadata.name, "age": rank, "path": path, "settings": s}
            // A dialect sets this to keep a client on the side that a header or cookie has chosen.
            canary["pins"] = annotations.pinsClients == true
            shared.PublishRanked("canaries/" + key, ingress.metadata.name, rank, canary)
          }
          for _, rule := range ingress.spec.rules {
            for _, path := range rule.http.paths {
              claim(rule.host, path)
            }
          }
          if not claimed and ingress.spec.defaultBackend {
            claim("", map[string]any{"backend": ingress.spec.defaultBackend})
          }
          shared.Publish("canary-claims", ingress.metadata.namespace + "/" + ingress.metadata.name, claimed)
        }

        var CheckCanaryWeight = func(context IngressContext) {
          s, annotations, ingress := context.settings, context.annotations, context.ingress
          weight, total := toint(s["canary-weight"]), toint(s["canary-weight-total"] | fallback(100))
          if s.canary and weight > total {
            key := annotations.sources["canary-weight"].key
            problem := sprintf("%s: %d exceeds the total weight of %d", key, weight, total)
            recordEvent(ingress, "CanaryWeightExceeded", problem + ", so the canary gets all requests. Lower it.")
          }
        }
      %%}

  # The main Ingress requests the canary's backend. One without its settings, such as affinity, would stand in for that
  # while a reload is pending.
  # Inherits: options
  ingress-options-510-canary:
    template: |
      {%%-
        options["isCanary"] = options.annotations.settings.canary
        options["skipsBackends"] = options.isCanary
      -%%}

  # Inherits: a, canary, canaryKey, ingress, options, route, s
  annotation-policy-550-canary:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "util-route-backends" for Canary, CanaryStep, HashKeyStep -%}
      {%%-
        if key := tostring(s["consistent-hash-by"]); key != "" {
          origin := a.sources["consistent-hash-by"]
          variable := map[string]string{"source": "$remote_addr", "uri": "$uri"}[key]
          if variable != "" and origin.library != "nginx-ingress" {
            key = variable
          } else if key not contains "$" {
            problem := ": the key has no variable, so one pod gets all requests. Use one such as $remote_addr."
            // A policy's settings have the key of their section.
            field := replace(tostring(origin.key), "loadBalancing", "hashKey")
            recordEvent(a.object, "ConstantHashKey", field + problem)
          }
          show HashKeyStep(key)
        }
        if not canary {
          return
        }
        shared.Publish("used-canaries", canaryKey + " " + canary.name, true)
        own, inherited := canary.settings, merge(options, map[string]any{"isCanary": true})
        backend := BackendFor(ingress, inherited, canary.path)
        cookie := ""
        if s.affinity and fallback(own["canary-sticky"], true) {
          cookie = s["session-cookie-name"] + "-canary-" + sha256(canary.name)[:6]
        }
        // Only a client that knows the header's value can get the token, and a new value starts over.
        pin, selectors := "", keys(own) | filter(name => hasPrefix(name, "canary-by-"))
        if cookie != "" and canary.pins and selectors {
          pin = "c" + sha256(toJSON([]any{canary.name, selectors | map(name => own[name])}))[:16]
        }
        if not inherited.backendClosed {
          route["detour"] = "canary"
          show CanaryStep(Canary{
            Backend: backend,
            Header: own["canary-by-header"],
            HeaderValue: own["canary-by-header-value"],
            HeaderPattern: own["canary-by-header-pattern"],
            Cookie: own["canary-by-cookie"],
            Weight: own["canary-weight"],
            TotalWeight: own["canary-weight-total"] | fallback(100),
            StickyCookie: cookie,
            Pin: pin,
          })
        }
      -%%}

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
          rule := toJSON(join(split(key, " ")[1:], ""))
          advice := "It needs a main Ingress with this host and path in its namespace, and no older canary."
          recordEvent(item, "CanaryUnused", "The canary for " + rule + " gets no traffic. " + advice)
        }
      -%%}
