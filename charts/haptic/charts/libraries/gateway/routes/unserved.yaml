# Events for routes and Gateways that get no traffic, although no status condition of theirs says so.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-unserved:
    template: |
      {%- import "util-certificates" for NamesCover -%}
      {%- import "util-gateway" for Group, IsOurs, ReadReference -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-records" -%}
      {%%
        // Records an Event on `object` if the Gateway's class does not exist.
        var WarnOfMissingClass = func(object KubeObject, gateway GatewayObject) {
          class := gateway.spec.gatewayClassName
          if isNil(resources.gatewayClasses.GetSingle(class)) and not IsOurs(gateway) {
            const format = "GatewayClass %q of Gateway %s/%s does not exist."
            message := sprintf(format, class, gateway.metadata.namespace, gateway.metadata.name)
            recordEvent(object, "GatewayClassNotFound", message + " Create it or correct spec.gatewayClassName.")
          }
        }

        var WarnOfMissingParents = func(route RouteObject) {
          for _, ref := range route.spec.parentRefs {
            target := ReadReference(route, ref, Group, "Gateway")
            // Reading only other Gateways keeps a change of ours from rendering all its routes again.
            _, ours := shared.Select("gateway-parents", "parents", "Gateway/" + target.Namespace + "/" + target.Name)
            if ours or target.Group != Group or target.Kind != "Gateway" {
              continue
            }
            if gateway := resources.gateways.GetSingle(target.Namespace, target.Name); not isNil(gateway) {
              WarnOfMissingClass(route, gateway)
            } else {
              message := sprintf("Gateway %s/%s does not exist.", target.Namespace, target.Name)
              recordEvent(route, "ParentNotFound", message + " Create it or correct spec.parentRefs.")
            }
          }
        }

        // Warns of a listener that does not run, or whose certificates lack one of the route's hosts.
        var WarnOfListener = func(attachment Attachment) {
          listener := attachment.Listener
          subject := sprintf("Listener %s of %s", listener.name, replace(listener.parent, "Gateway/", "Gateway "))
          if not IsValid(listener) {
            problem := Fault(listener.rejected | fallback(attachment.Gateway.rejected) | fallback(listener.unresolved))
            recordEvent(attachment.Route, problem.reason, subject + " is not running: " + problem.message + ".")
            return
          }
          for _, host := range attachment.Hostnames {
            isExact := host != "" and not hasPrefix(host, "*")
            if listener.certificates and isExact and not NamesCover(listener.certificateNames, host) {
              secret := listener.certificates[0]
              message := sprintf("%s has no certificate for %q, so clients reject it.", subject, host)
              fix := sprintf(" Add one, or reissue Secret %s/%s with this name.", secret.namespace, secret.name)
              recordEvent(attachment.Route, "CertificateHostMismatch", message + fix)
            }
          }
        }
      %%}

  routes-519-gateway-class:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [recordEvent]}
    template: |
      {%- import "util-gateway-unserved" for WarnOfMissingClass -%}
      {%- WarnOfMissingClass(item, item) -%}
