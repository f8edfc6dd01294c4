# Finds the listeners of a Gateway on the shared address that cover a host. gateways.yaml publishes them.
templateSnippets:
  util-shared-listeners:
    template: |
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-gateway-records" for Listener -%}
      {%- import "util-shared-record" for NamespaceOf -%}
      {%- import "util-shared-types" for RouteClaim -%}
      {%%
        // The listeners that cover a host, and then nil. The first gets its requests. The mode is HTTP or HTTPS.
        var ListenersFor = func(gateway string, mode string, host string) []Listener {
          listeners := []Listener{}
          for hostname in CoveringHostnames(host) {
            key := join_key(" ", gateway, mode, hostname)
            if listener, found := shared.Select("routes", "shared-listeners", key); found {
              listeners = append(listeners, listener)
            }
          }
          return append(listeners, nil)
        }

        // The listener that provides the host's certificate, or nil. One that is unrelated to the Gateway and the
        // host's routes needs a certificate, and does not replace the recorded `source`.
        var CertificateListener = func(gateway string, host string, routes []RouteClaim, source string) Listener {
          listeners := ListenersFor(gateway, "HTTPS", host)
          relatedNamespaces := append(map_extract(routes, "namespace"), NamespaceOf(gateway))
          first := listeners[0]
          hasRoute := map_extract(routes, "listener") contains first.id
          if hasRoute or relatedNamespaces contains NamespaceOf(first.parent) {
            return first
          }
          if recorded := listeners | filter(each => each and each.parent == source); recorded {
            return recorded[0]
          } else if first.certificates {
            return first
          }
          return nil
        }
      %%}
