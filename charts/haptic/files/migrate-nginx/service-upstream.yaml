# With service-upstream, ingress-nginx always sends requests to the cluster IP. See kubernetes-backends/cluster-ip.yaml.
templateSnippets:
  util-migration-service-upstream:
    template: |
      {%- import "util-nginx-ingress" for NginxPrefix -%}
      {%%
        var usesClusterIP = func(ingress any) bool {
          own := ingress.metadata.annotations
          value := coalesce(own["haproxy-haptic.org/service-upstream"], own[NginxPrefix + "service-upstream"])
          return toLower(tostring(coalesce(value, extraContext.routeDefaults["service-upstream"]))) == "true"
        }

        var hostsOf = func(ingress any) []string {
          return toSlice(ingress.spec.rules) | map(rule => ingress.metadata.namespace + " " + tostring(rule.host))
        }

        // The hosts on which a canary inherits the setting, by "NAMESPACE HOST".
        var ClusterIPHosts = func(ingresses []any) map[string]bool {
          hosts := map[string]bool{}
          for host in ingresses | filter(each => usesClusterIP(each)) | flat_map(each => hostsOf(each)) {
            hosts[host] = true
          }
          return hosts
        }

        // Changes the findings of the annotations that take over while a Service has no pod in this cluster.
        var NoteFallbacks = func(ingress any, findings []any, clusterIPHosts map[string]bool) {
          const format = "With service-upstream, %s while it has no ready pod in this cluster. " +
            "If a mesh has its pods elsewhere, set extraContext.serviceUpstreamFallback: false."
          for finding in findings | filter(each => extraContext.serviceUpstreamFallback and each.status != "lost") {
            effect, name := "", split(tostring(finding.key) + "/", "/")[1]
            isCanary := name == "canary" and toLower(tostring(ingress.metadata.annotations[finding.key])) == "true"
            if name == "default-backend" and usesClusterIP(ingress) {
              effect = "the default backend gets the Service's requests"
            } else if isCanary and hostsOf(ingress) | filter(host => clusterIPHosts[host]) {
              effect = "the canary's Service gets no requests"
            }
            if effect != "" {
              finding["status"] = "different"
              finding["message"] = strip(tostring(finding.message) + " " + sprintf(format, effect))
            }
          }
        }
      %%}
