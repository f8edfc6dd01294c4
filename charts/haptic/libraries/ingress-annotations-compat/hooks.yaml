# Connects the features to the ingress library. An Ingress without annotations skips all of them.
templateSnippets:
  # Canaries and client CAs also concern other Ingresses, so they are published one stage early.
  route-inputs-600-annotations:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      whenAnyPathExists: [metadata.annotations]
      effects: [publishValue, recordEvent, registerFile]
    template: |
      {%%-
        if keys(item.metadata.annotations) | filter(key => hasSuffix(key, "/canary") or hasSuffix(key, "/auth-tls-secret")) {
          _ = render "annotation-inputs"
        }
      -%%}

  annotation-inputs:
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-read-annotations" for ReadAnnotations -%}
      {%%-
        if IsOurs(item) {
          a := ReadAnnotations(item, false)
          s, rank := a.settings, AgeRank(item)
          _ = render_glob "annotation-input-*" inherit_context
        }
      -%%}

  ingress-options-500-annotations:
    template: |
      {%%-
        if ingress.metadata.annotations {
          _ = render "annotation-options" inherit_context
        }
      -%%}

  annotation-options:
    template: |
      {%- import "util-read-annotations" for ReadAnnotations -%}
      {%%-
        if a := ReadAnnotations(ingress, false); a.settings or a.closed {
          options["annotations"] = a
        }
      -%%}

  backend-directives-500-annotations:
    template: |
      {%%-
        service := resources.services.GetSingle(ingress.metadata.namespace, svcName)
        options["backendClosed"] = false
        if options.annotations or dig(service, "metadata", "annotations") {
          _ = render "annotation-backend" inherit_context
        }
      -%%}

  # The annotations of a Service override those of the Ingress.
  annotation-backend:
    template: |
      {%- import "util-read-annotations" for ReadAnnotations -%}
      {%%-
        own := ReadAnnotations(service, true)
        s := merge(options.annotations.settings, own.settings)
        a := map[string]any{"object": ingress, "settings": s, "sources": merge(options.annotations.sources, own.sources)}
        add := func(option string, text string) {
          serverOpts[option] = append(toSlice(serverOpts[option]), text)
        }
        if s {
          _ = render_glob "annotation-backend-*" inherit_context
        }
        options["backendClosed"] = a.closed or own.closed
      -%%}

  ingress-route-500-annotations:
    template: |
      {%%-
        canaryKey := join_key(" ", ingress.metadata.namespace, route.host, path.path)
        canary, _ := shared.Select("route-inputs", "canaries", canaryKey)
        if options.annotations.settings.canary {
          route["skip"] = true
        } else if options.annotations or options.backendClosed or canary {
          _ = render "annotation-route" inherit_context
        }
      -%%}

  # Each annotation-policy-* snippet prints steps for haproxy/*.lua, which run in this order.
  annotation-route:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        const chunkSize = 7000
        var a map[string]any = options.annotations | fallback(map[string]any{"object": ingress, "settings": map[string]any{}})
        var s map[string]any = a.settings
        route["closed"] = options.backendClosed
        policy := render_glob "annotation-policy-*" inherit_context
        if policy contains "service_" {
          policy = Filter("service", path.backend.service.name, coalesce(dig(path, "backend", "service", "port", "name"), path.backend.service.port.number)) + policy
        }
        if a.closed or route.closed {
          route["backend"], route["closed"], policy = "service_unavailable", true, Filter("respond", 503, "", "")
        } else if len(policy) > chunkSize {
          // A map entry is limited to 12 KiB.
          id, count := sha256(policy)[:32], 0
          for ; count * chunkSize < len(policy); count++ {
            MapEntry("annotation-data.map", id + "/" + count, policy[count * chunkSize:min(len(policy), (count + 1) * chunkSize)], rank)
          }
          policy = "@" + id + "/" + count
        }
        route["policy"] = policy
        _ = render_glob "annotation-hosts-*" inherit_context
      -%%}
