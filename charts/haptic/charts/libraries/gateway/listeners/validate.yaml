# Stage 1: each Gateway and ListenerSet validates its own listeners and claims pod ports.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-listeners:
    template: |
      {%- import "util-certificates" for CertificateNames -%}
      {%- import "util-ca-bundle" for CAMembers -%}
      {%- import "util-gateway" -%}
      {%- import "util-gateway-certificates" for RegisterCAs, ResolveCertificate -%}
      {%- import "util-gateway-client-headers" for ClientHeaderDetail -%}
      {%- import "util-gateway-closed" for ListenerClosure, UnknownFieldsOfListeners -%}
      {%- import "util-gateway-conflicts" for IsValid, Slot -%}
      {%- import "util-gateway-listener-options" for ListenerOption -%}
      {%- import "util-gateway-port-options" for DefaultCertificate, ListenerWithOption, Offload -%}
      {%- import "util-gateway-ports" for ClaimPodPort -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-shared-address" for SharesAddress -%}
      {%- import "util-names" for AgeRank, IsHostname -%}
      {%%
        var routeKinds = map[string][]string{
          "HTTP": {"HTTPRoute", "GRPCRoute"},
          "HTTPS": {"HTTPRoute", "GRPCRoute"},
          "TLS": {"TLSRoute"},
          "TCP": {"TCPRoute"},
        }

        // Sets the kinds of route that may attach.
        var readKinds = func(listener Listener, spec ListenerSpec) {
          supported := routeKinds[spec.protocol]
          if listener.mode == "Terminate" {
            supported = []string{"TLSRoute", "TCPRoute"}
          }
          kinds := []string{}
          for _, each := range spec.allowedRoutes.kinds {
            if fallback(each.group, Group) == Group and supported contains each.kind {
              kinds = append(kinds, each.kind)
            } else {
              message := "A " + spec.protocol + " listener supports only " + join(supported, " and ")
              listener.unresolved = Problem("InvalidRouteKinds", message)
            }
          }
          if not spec.allowedRoutes.kinds {
            kinds = supported
          }
          listener.kinds = kinds
        }

        // Sets the certificates. A single valid one is enough to serve the listener.
        var readCertificates = func(listener Listener, owner GatewayObject, spec ListenerSpec) {
          certificates, names := []ObjectRef{}, []string{}
          for _, ref := range spec.tls.certificateRefs {
            if certificate, problem := ResolveCertificate(owner, ref, "InvalidCertificateRef"); problem {
              listener.unresolved = problem
            } else {
              namespace := certificate.Secret.metadata.namespace
              certificates = append(certificates, ObjectRef{namespace: namespace, name: ref.name})
              names = append(names, CertificateNames(certificate)...)
            }
          }
          listener.certificates, listener.certificateNames = certificates, names
          if not certificates {
            listener.unusable = Problem("Invalid", "tls.certificateRefs names no valid certificate")
          }
        }

        // The entry of spec.tls.frontend for a port, or else the default, or nil.
        var validationOf = func(gateway GatewayObject, port int) any {
          validation := gateway.spec.tls.frontend["default"].validation
          for _, override := range gateway.spec.tls.frontend.perPort {
            if override.port == port {
              validation = override.tls.validation
            }
          }
          return validation
        }

        // Sets the CAs against which an HTTPS listener checks client certificates.
        var readClientValidation = func(listener Listener, gateway GatewayObject) {
          validation := validationOf(gateway, listener.port)
          if isNil(validation) {
            return
          } else if listener.mode != "HTTPS" {
            listener.skipsValidation = true
            return
          }
          caFile, bundle, problem := RegisterCAs(gateway, validation.caCertificateRefs, "InvalidCACertificateKind")
          listener.unresolved = fallback(problem, listener.unresolved)
          listener.clientCA = caFile
          listener.insecureFallback = validation.mode == "AllowInsecureFallback"
          if not listener.insecureFallback {
            listener.requiredCAs = CAMembers(bundle)
          }
          if caFile != "" and ClientHeaderDetail(gateway) != "" {
            shared.Publish("ca-members", caFile, CAMembers(bundle))
          }
          if caFile == "" {
            message := "spec.tls.frontend of the Gateway names no valid CA certificate for this port"
            listener.rejected = Problem("NoValidCACertificate", message)
          }
        }

        // Rejects a listener whose options would make another implementation reject clients.
        var checkOptions = func(listener Listener, tls ListenerTLS) {
          for key, value := range tls.options {
            isIstio := key == "gateway.istio.io/tls-terminate-mode"
            isMutual := isIstio and (value == "ISTIO_MUTUAL" or value == "MUTUAL" and not listener.requiredCAs)
            if isMutual or hasPrefix(key, "kgateway.dev/verify-") {
              message := "The listener fails closed, because the unsupported option " + key + " demands client " +
                "certificates. Replace it with spec.tls.frontend of the Gateway"
              listener.rejected = Problem("NoValidCACertificate", message)
            }
          }
        }

        // Rejects the listener unless the message is "".
        // The listener keeps its hostname, so that no wildcard listener serves it without the protection.
        var closeListener = func(listener Listener, message string) {
          problem := Problem("UnsupportedValue", "The listener fails closed, because " + message)
          if message != "" and not listener.rejected {
            listener.rejected = merge(problem, Fault{guardsHostname: true})
          }
        }

        var listenerID = func(owner GatewayObject, name string) string {
          return sha256(ObjectKey(owner) + "/" + name)[:24]
        }

        // Applies the annotations of port-options.yaml.
        var readPortOptions = func(listener Listener, gateway GatewayObject) {
          named := ListenerWithOption(gateway, DefaultCertificate, listener.port)
          if named != "" and listener.mode == "HTTPS" {
            listener.defaultListener = listenerID(gateway, named)
          }
          if ListenerWithOption(gateway, Offload, listener.port) == "" {
            return
          }
          // Otherwise it would get the decrypted traffic while the Gateway's listener is invalid.
          if listener.mode != "HTTP" {
            const message = "The load balancer ends TLS for this port. Use the protocol HTTP, or another port"
            listener.rejected = Problem("PortUnavailable", message)
            return
          }
          listener.isOffloaded = true
          validation := validationOf(gateway, listener.port)
          if not isNil(validation) and validation.mode != "AllowInsecureFallback" {
            closeListener(listener, "spec.tls.frontend requires client certificates, which HAProxy cannot check on " +
              "an offloaded port. Use HTTPS, or exempt the port in spec.tls.frontend.perPort")
          }
        }

        // Validates one listener of `owner`, which is the Gateway or one of its ListenerSets.
        var readListener = func(gateway GatewayObject, owner GatewayObject, spec ListenerSpec) Listener {
          listener := Listener{
            id: listenerID(owner, spec.name),
            name: spec.name,
            parent: ObjectKey(owner),
            port: fallback(spec.port, 0),
            hostname: fallback(spec.hostname, ""),
            namespaces: spec.allowedRoutes.namespaces,
          }
          if routeKinds not contains spec.protocol {
            message := "Use one of the protocols " + join(keys(routeKinds), ", ")
            listener.rejected = Problem("UnsupportedProtocol", message)
            return listener
          }
          listener.mode = spec.protocol
          if spec.protocol == "TLS" and spec.tls.mode == "Passthrough" {
            listener.mode = "Passthrough"
          } else if spec.protocol == "TLS" {
            listener.mode = "Terminate"
          }
          if not SharesAddress(gateway) {
            ClaimPodPort(gateway, listener.port)
          }
          readKinds(listener, spec)
          if options := spec.tls.options; options {
            listener.alpn = ListenerOption(listener.mode, options, "alpn")
            listener.starttls = ListenerOption(listener.mode, options, "starttls")
          }
          if listener.mode == "HTTPS" or listener.mode == "Terminate" {
            readCertificates(listener, owner, spec)
            readClientValidation(listener, gateway)
            checkOptions(listener, spec.tls)
          }
          if spec.hostname and not IsHostname(listener.hostname) {
            listener.rejected = Problem("UnsupportedValue", "The hostname must be a lower-case DNS name")
          }
          if spec.tls.mode and spec.tls.mode != "Terminate" and spec.tls.mode != "Passthrough" {
            closeListener(listener, "tls.mode must be Terminate or Passthrough")
          }
          readPortOptions(listener, gateway)
          return listener
        }

        // Publishes the owner with its listeners, and enters it as a contender for their ports and slots
        // (holders.yaml). A `rejected` owner has no listeners.
        var PublishListeners = func(gateway GatewayObject, owner GatewayObject, rejected Fault) {
          listeners := []Listener{}
          if not rejected {
            unknown := UnknownFieldsOfListeners(gateway, owner)
            for position, spec := range owner.spec.listeners {
              listener := readListener(gateway, owner, spec)
              if unknown {
                closeListener(listener, ListenerClosure(unknown, gateway, listener, position))
              }
              listeners = append(listeners, listener)
            }
          }
          // By kind first: the Gateway's own listeners precede those of its ListenerSets.
          contender := Contender{key: ObjectKey(owner), rank: owner.kind + " " + AgeRank(owner)}
          details := ListenerOwner{gatewayKey: ObjectKey(gateway), rejected: rejected, listeners: listeners}
          shared.Publish("owners", contender.key, merge(contender, details))
          for listener in listeners | filter(each => each.mode != "") {
            slot := Slot(listener.port, listener.hostname)
            shared.Publish("on-slot/" + ObjectKey(gateway) + " " + slot, contender.key, contender)
            if cell := "on-port/" + ObjectKey(gateway) + " " + listener.port; IsValid(listener) {
              shared.Publish(cell, contender.key, contender)
              shared.PublishRanked("first-contenders", cell, contender.rank, contender)
            }
          }
        }
      %%}

  route-inputs-510-gateway-listeners:
    incremental: {source: gateways, group: gateway-listeners, effects: [publishValue, registerFile]}
    template: |
      {%- import "util-gateway" for IsOurs -%}
      {%- import "util-gateway-listeners" for PublishListeners -%}
      {%%-
        if IsOurs(item) {
          PublishListeners(item, item, nil)
        }
      -%%}

  route-inputs-511-gateway-listener-sets:
    requires: [listenerSets]
    incremental: {source: listenerSets, group: gateway-listeners, effects: [publishValue, registerFile]}
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-listeners" for PublishListeners -%}
      {%%-
        parent := ReadReference(item, item.spec.parentRef, Group, "Gateway")
        var gateway any = resources.gateways.GetSingle(parent.Namespace, parent.Name)
        if parent.Group == Group and parent.Kind == "Gateway" and not isNil(gateway) and IsOurs(gateway) {
          var rejected any
          allowed := gateway.spec.allowedListeners.namespaces
          if not AllowsNamespace(allowed, "None", parent.Namespace, item.metadata.namespace) {
            rejected = Problem("NotAllowed", "spec.allowedListeners of the Gateway does not allow this namespace")
          }
          PublishListeners(gateway, item, rejected)
        }
      -%%}
