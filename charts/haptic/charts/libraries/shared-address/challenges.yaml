# Decides which namespaces may answer the ACME challenges of a host, and so get a certificate for it.
templateSnippets:
  util-shared-challenges:
    template: |
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%- import "util-shared-types" -%}
      {%%
        // Whether an Ingress of the namespace that lists the host in spec.tls is as old as the wildcard's routes.
        var hasOlderName = func(namespace string, host string, wildcard string) bool {
          since, isListed := shared.Select("routes", "shared-names", join_key(" ", namespace, host))
          return isListed and tostring(since) <= FirstRoute(wildcard).since
        }

        // Whether the namespace may answer an ACME challenge through `server`. The owner of the host decides, or else
        // that of the nearest wildcard on a Gateway. Rules without a host own no name, so they do not count.
        var MayAnswerChallenge = func(namespace string, server string, host string) bool {
          for name in CoveringHostnames(host) | reject(each => each == "") {
            decision := DecideHost(name)
            if decision.Record.Server == "" or (name != host and decision.Record.Server == "Ingress") {
              continue
            } else if decision.Record.Server == server or decision.Solvers contains namespace {
              return true
            } else if name == host or server != "Ingress" or not hasOlderName(namespace, host, name) {
              return false
            }
          }
          return true
        }
      %%}
