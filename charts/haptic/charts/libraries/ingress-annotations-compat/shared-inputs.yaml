# Canaries, TLS settings and host defaults also concern other Ingresses, so they are published one stage before routes.
templateSnippets:
  # Reads the annotations only of those Ingresses that have such a key.
  route-inputs-600-annotations:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      whenAnyPathExists: [metadata.annotations]
      effects: [publishValue, recordEvent, registerFile]
      # The other routes of a host must not lose its guards.
      runsWhenRejected: true
    template: |
      {%%-
        const sharedKeys = `(^|/)(canary|auth-tls-secret|ssl-cipher(s|-?suites)|tls-alpn|host-defaults?)$`
        for key in keys(item.metadata.annotations) {
          if regex_search(key, sharedKeys) {
            _ = render "annotation-shared-inputs"
            return
          }
        }
      -%%}

  # Publishes what the Ingress `item` shares.
  annotation-shared-inputs:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish-canary" for CheckCanaryWeight, PublishCanary -%}
      {%- import "util-publish-client-ca" for PublishClientCA -%}
      {%- import "util-publish-tls-settings" for PublishTLSSettings -%}
      {%- import "util-read-annotations" for ReadAnnotations -%}
      {%- import "util-route-layers" for Layer, PublishHostLayer -%}
      {%- import "util-unread-canary" for ReportUnreadCanary -%}
      {%%-
        if not IsOurs(item) {
          return
        }
        annotations := ReadAnnotations(item, false)
        s, rank := annotations.settings, AgeRank(item)
        // The Ingress may have meant to protect its hosts, but its host-defaults is misspelled or invalid.
        isUnreadable := annotations.closed and isNil(s["host-defaults"])
        values := to_str_map(item.metadata.annotations)
        meansDefaults := isUnreadable and keys(values) | filter(key => key contains "/host-default")
        if s["host-defaults"] or meansDefaults {
          // Values that were rejected would get the other Ingresses rejected too.
          if isUnreadable or renderSubject.rejected {
            values = map[string]string{"haproxy-haptic.org/fixed-response": "true"}
          }
          layer := Layer{"Ingress " + item.metadata.name, item.metadata.namespace, values}
          for _, rule := range item.spec.rules {
            PublishHostLayer(tostring(rule.host), layer, rank)
          }
        }
        if not renderSubject.rejected {
          context := IngressContext{annotations: annotations, settings: s, ingress: item, rank: rank}
          ReportUnreadCanary(context)
          PublishCanary(context)
          CheckCanaryWeight(context)
          PublishClientCA(context)
          PublishTLSSettings(context)
        }
      -%%}
