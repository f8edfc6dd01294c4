# Each port of each Gateway gets its own port on the HAProxy pods. A hash proposes candidates, and the Gateway's Service
# records the choice, so it survives restarts and changes to other Gateways.
templateSnippets:
  util-gateway-ports:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-proxy-ports" for ProxyPort -%}
      {%%
        // The CRD's limit of spec.addresses.
        const MaxAddresses = 16

        // A Gateway's Services are numbered. A number stays with its address when other addresses come and go.
        var ServiceName = func(gateway resources.gateways.T, number int) string {
          name := replace(gateway.metadata.name, ".", "-")
          hash := sha256(gateway.metadata.name + " " + extraContext.gatewayClass.controllerName + " " + number)
          return "gateway-" + name[:min(len(name), 40)] + "-" + hash[:8]
        }

        // The Service in the cluster, or nil.
        var NumberedService = func(gateway resources.gateways.T, number int) any {
          return resources.services.GetSingle(gateway.metadata.namespace, ServiceName(gateway, number))
        }

        // The existing Service with the lowest number, or nil.
        var FirstService = func(gateway resources.gateways.T) any {
          for number := 0; number < MaxAddresses; number++ {
            if service := NumberedService(gateway, number); service {
              return service
            }
          }
          return nil
        }

        // The pod port that the Gateway's Service has for a listener port, or 0.
        var recordedPort = func(gateway resources.gateways.T, port int) int {
          for _, each := range FirstService(gateway).spec.ports {
            if each.port == PublicPort(port) and isdigit(tostring(each.targetPort)) {
              return toint(each.targetPort)
            }
          }
          return 0
        }

        // Binding one of these would fail every reload, or take the connections of another frontend.
        var reservedPorts = func() []int {
          reserved := []int{}
          for _, each := range extraContext.ports {
            reserved = append(reserved, toint(each))
          }
          for _, each := range extraContext.gateway.sidecarPorts {
            reserved = append(reserved, toint(each))
          }
          for _, each := range extraContext.gateway.excludedPodPorts {
            reserved = append(reserved, toint(each))
          }
          if proxied := extraContext.proxyProtocol; proxied.enabled and (proxied.httpPort or proxied.httpsPort) {
            reserved = append(reserved, ProxyPort("httpPort"), ProxyPort("httpsPort"))
          }
          if extraContext.sharedCache.enabled {
            reserved = append(reserved, toint(extraContext.sharedCache.originPort))
          }
          waf := extraContext | dig_string("", "spoaHub", "address")
          if local := regexp(`^127\.[\d.]+:(\d+)$`).FindSubmatch(waf); local {
            reserved = append(reserved, toint(local[1]))
          }
          return reserved
        }

        // The pod ports that a listener port may use, best first.
        var candidates = func(gateway resources.gateways.T, port int, recorded int) []int {
          first, last := toint(extraContext.gateway.podPorts.first), toint(extraContext.gateway.podPorts.last)
          proposed := []int{port}
          if extraContext.gateway.service.enabled {
            proposed = []int{}
            hash := sha256(ObjectKey(gateway) + ":" + port)
            for at := 0; at < len(hash); at += 8 {
              number, _ := parseInt(hash[at:at+8], 16)
              proposed = append(proposed, first + number % (last - first + 1))
            }
            if proposed contains recorded {
              proposed = append([]int{recorded}, proposed...)
            }
          }
          reserved := reservedPorts()
          return proposed | filter(each => each >= first and each <= last and reserved not contains each)
        }

        var claimant = func(gateway resources.gateways.T, port int) string {
          return ObjectKey(gateway) + ":" + port
        }

        // Claims all candidates for a listener port. A recorded port wins, then the earlier candidate, then the older
        // Gateway.
        var ClaimPodPort = func(gateway resources.gateways.T, port int) {
          recorded := recordedPort(gateway, port)
          for i, candidate := range candidates(gateway, port, recorded) {
            preference := i + 1
            if candidate == recorded {
              preference = 0
            }
            rank := preference + " " + AgeRank(gateway)
            shared.PublishRanked("ports", tostring(candidate), rank, claimant(gateway, port))
          }
        }

        // The best candidate that this Gateway won, or 0.
        var PodPort = func(gateway resources.gateways.T, port int) int {
          for _, candidate := range candidates(gateway, port, recordedPort(gateway, port)) {
            winner, _ := shared.Select("gateway-listeners", "ports", tostring(candidate))
            if winner == claimant(gateway, port) {
              return candidate
            }
          }
          return 0
        }
      %%}

  # For kubernetes-backends/own-ports.yaml. The sockets of the shared address have a name instead of a number.
  listener-ports-500-gateway:
    template: |
      {%%-
        for frontend in []string{"http", "tls", "tcp", "closed"} {
          for bind in incremental_values("routes", "gateway-binds/" + frontend) | filter(each => isdigit(each.port)) {
            show bind.port + " "
          }
        }
      -%%}
