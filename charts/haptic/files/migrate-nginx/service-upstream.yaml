# With service-upstream, ingress-nginx always sends requests to the cluster IP. See kubernetes-backends/cluster-ip.yaml.
templateSnippets:
  util-migration-service-upstream:
    template: |
      {%- import "util-nginx-ingress" for NginxPrefix -%}
      {%%
        var isTrue = func(value any) bool {
          return regex_search(tostring(value), `^(?i)(t|true|on|1)$`)
        }

        var usesClusterIP = func(ingress any) bool {
          own := ingress.metadata.annotations
          value := coalesce(own["haproxy-haptic.org/service-upstream"], own[NginxPrefix + "service-upstream"])
          return isTrue(coalesce(value, extraContext.routeDefaults["service-upstream"]))
        }

        var hostsOf = func(ingress any) []string {
          return toSlice(ingress.spec.rules) | map(rule => ingress.metadata.namespace + " " + tostring(rule.host))
        }

        // The hosts on which a canary inherits the setting, by "NAMESPACE HOST". The value says whether every Ingress does.
        var ClusterIPHosts = func(ingresses []any) map[string]bool {
          hosts := map[string]bool{}
          for ingress in ingresses | filter(each => usesClusterIP(each)) {
            for host in hostsOf(ingress) {
              hosts[host] = hosts[host] or isTrue(ingress.metadata.annotations["haproxy-haptic.org/host-defaults"])
            }
          }
          return hosts
        }

        // Changes the findings of the annotations that take over while a Service has no pod in this cluster.
        var NoteFallbacks = func(ingress any, findings []any, clusterIPHosts map[string]bool) {
          const format = "With service-upstream, %s while it has no ready pod in this cluster. " +
            "If a mesh has its pods elsewhere, set extraContext.serviceUpstreamFallback: false."
          for finding in findings | filter(each => extraContext.serviceUpstreamFallback and each.status != "lost") {
            effect, name := "", split(tostring(finding.key) + "/", "/")[1]
            isCanary := name == "canary" and isTrue(ingress.metadata.annotations[finding.key])
            inherits := len(hostsOf(ingress) | filter(host => clusterIPHosts[host])) > 0
            if name == "default-backend" and (usesClusterIP(ingress) or inherits) {
              effect = "the default backend gets the Service's requests"
            } else if isCanary and hostsOf(ingress) | filter(host => clusterIPHosts contains host) {
              effect = "the canary's Service gets no requests"
            }
            if effect != "" {
              finding["status"] = "different"
              finding["message"] = strip(tostring(finding.message) + " " + sprintf(format, effect))
            }
          }
        }
      %%}
