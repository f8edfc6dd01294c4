# Events for routes and Gateways that get no traffic, although no status condition of theirs says so.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # The Fault if the Gateway or its class does not exist. Routes of other controllers depend only on this.
  route-data-050-missing-gateway:
    incremental: {mode: function}
    template: |
      {%- import "util-gateway" for IsOurs, Problem -%}
      {%%-
        var gateway any = resources.gateways.GetSingle(props.namespace, props.name)
        subject := sprintf("Gateway %s/%s", props.namespace, props.name)
        class := tostring(gateway.spec.gatewayClassName)
        if isNil(gateway) {
          shared.Return(Problem("ParentNotFound", subject + " does not exist. Create it or correct spec.parentRefs."))
        } else if isNil(resources.gatewayClasses.GetSingle(class)) and not IsOurs(gateway) {
          const format = "GatewayClass %q of %s does not exist. Create it or correct spec.gatewayClassName."
          shared.Return(Problem("GatewayClassNotFound", sprintf(format, class, subject)))
        }
      -%%}

  util-gateway-unserved:
    template: |
      {%- import "util-certificates" for NamesCover -%}
      {%- import "util-gateway" for Group, ReadReference, ReferenceKey -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-listener-index" for IsOurParent -%}
      {%- import "util-gateway-records" -%}
      {%%
        var warnOfGateway = func(object KubeObject, namespace string, name string) {
          props := map[string]any{"namespace": namespace, "name": name}
          if problem := Fault(shared.Call("route-data-050-missing-gateway", props)); problem {
            recordEvent(object, problem.reason, problem.message)
          }
        }

        // Records an Event on `object` if the Gateway's class does not exist.
        var WarnOfMissingClass = func(object KubeObject, gateway GatewayObject) {
          warnOfGateway(object, gateway.metadata.namespace, gateway.metadata.name)
        }

        // Records an Event for each parentRef whose Gateway, or that Gateway's class, does not exist.
        var WarnOfMissingParents = func(route RouteObject) {
          for _, ref := range route.spec.parentRefs {
            target := ReadReference(route, ref, Group, "Gateway")
            if target.Group == Group and target.Kind == "Gateway" and not IsOurParent(ReferenceKey(target)) {
              warnOfGateway(route, target.Namespace, target.Name)
            }
          }
        }

        // Warns of a listener that does not run, or whose certificates lack one of the route's hosts.
        var WarnOfListener = func(attachment Attachment) {
          listener := attachment.Listener
          if IsValid(listener) and not listener.certificates {
            return
          }
          subject := sprintf("Listener %s of %s", listener.name, replace(listener.parent, "Gateway/", "Gateway "))
          if not IsValid(listener) {
            problem := Fault(listener.rejected | fallback(attachment.Gateway.rejected) | fallback(listener.unresolved))
            recordEvent(attachment.Route, problem.reason, subject + " is not running: " + problem.message + ".")
            return
          }
          for _, host := range attachment.Hostnames {
            isExact := host != "" and not hasPrefix(host, "*")
            if isExact and not NamesCover(listener.certificateNames, host) {
              secret := listener.certificates[0]
              message := sprintf("%s has no certificate for %q, so clients reject it.", subject, host)
              fix := sprintf(" Add one, or reissue Secret %s/%s with this name.", secret.namespace, secret.name)
              recordEvent(attachment.Route, "CertificateHostMismatch", message + fix)
            }
          }
        }
      %%}

  # Warns a Gateway whose class does not exist.
  routes-519-gateway-class:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [recordEvent]}
    template: |
      {%- import "util-gateway-unserved" for WarnOfMissingClass -%}
      {%- WarnOfMissingClass(item, item) -%}
