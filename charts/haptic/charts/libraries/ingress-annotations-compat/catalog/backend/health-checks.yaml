templatingSettings:
  extraContext:
    routeFeatures:
      health-checks:
        title: Health checks
        doc: Checks pods actively.
        kinds: [Ingress]
    annotationSettings:
      check:
        feature: health-checks
        type: bool
        field: backend.healthCheck.enabled
        doc: Checks each pod at intervals, and sends no requests to one that fails.
        defaultDoc: "`true` beside another health check annotation"
      health-check-uri:
        feature: health-checks
        type: health-check
        defaults: {check: true}
        field: backend.healthCheck.path
        doc: Checks pods with an HTTP request for this path, instead of only connecting.
      health-check-addr:
        feature: health-checks
        type: address
        defaults: {check: true}
        field: backend.healthCheck.address
        doc: Address to check instead of the pod's. One outside the Service must be in the operator's `checkAddresses`.
      health-check-port:
        feature: health-checks
        type: port
        defaults: {check: true}
        field: backend.healthCheck.port
        doc: Sends health checks to this port, without TLS.
      health-check-interval:
        feature: health-checks
        type: duration
        defaults: {check: true}
        field: backend.healthCheck.interval
        doc: Time between two health checks of a pod.
        defaultDoc: "`2s`"
      health-check-rise:
        feature: health-checks
        type: positive
        defaults: {check: true}
        field: backend.healthCheck.rise
        doc: Health checks that must pass in a row before a pod gets requests again.
        defaultDoc: "`2`"
      health-check-fall:
        feature: health-checks
        type: positive
        defaults: {check: true}
        field: backend.healthCheck.fall
        doc: Health checks that must fail in a row before a pod gets no more requests.
        defaultDoc: "`3`"
      agent-check-port:
        feature: health-checks
        type: port
        field: backend.agentCheck.port
        doc: Asks a program on this port for the pod's state and weight, with HAProxy's agent checks.
      agent-check-addr:
        feature: health-checks
        type: address
        needs: agent-check-port
        field: backend.agentCheck.address
        doc: Address to ask instead of the pod's. One outside the Service must be in the operator's `checkAddresses`.
      agent-check-interval:
        feature: health-checks
        type: duration
        needs: agent-check-port
        field: backend.agentCheck.interval
        doc: Time between agent checks.
        defaultDoc: "`2s`"
      agent-check-send:
        feature: health-checks
        type: lines
        needs: agent-check-port
        field: backend.agentCheck.send
        doc: Text that HAProxy sends at the start of each agent check.

_policySchema:
  backend.healthCheck: {description: Active health checks., minProperties: 1}
  backend.healthCheck.enabled: {description: Any other field turns the checks on.}
  backend.healthCheck.address: {description: IPv4 address to check instead of the pod's.}
  backend.agentCheck: {description: HAProxy agent checks., required: [port]}
  backend.agentCheck.address: {description: IPv4 address of the agent. The default is the pod's.}

templateSnippets:
  # Inherits: backendContext
  annotation-backend-400-health-check-options:
    template: |
      {%- import "util-health-check-options" for ApplyHealthChecks -%}
      {%- ApplyHealthChecks(backendContext) -%}

  util-health-check-options:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-escape" for Quote -%}
      {%- import "util-reach" for MayCheckAddress -%}
      {%%
        // The pods may not answer a check that is meant for another address, so a refused one does not run at all.
        var isRefused = func(context BackendContext, setting string) bool {
          address := tostring(context.settings[setting])
          if address == "" or extraContext.routeDefaults[setting] == address {
            return false
          }
          if MayCheckAddress(context.ingress.metadata.namespace, context.serviceName, address) {
            return false
          }
          const format = "%s: %s is no endpoint of the Service %s, so the check does not run. " +
            "Remove it, or ask the operator to list it in extraContext.checkAddresses."
          message := sprintf(format, setting, address, toJSON(context.serviceName))
          recordEvent(context.ingress, "CheckAddressNotAllowed", message)
          return true
        }

        var ApplyHealthChecks = func(context BackendContext) {
          s, backend := context.settings, context.backend
          enable := func(keyword string, prefix string, keywords map[string]string) {
            AddLine(backend, "flags", keyword)
            for name, word := range keywords {
              if s[prefix + name] {
                AddLine(backend, "flags", word + " " + s[prefix + name])
              }
            }
          }
          if s.check and not isRefused(context, "health-check-addr") {
            enable("check", "health-check-", map[string]string{
              "addr": "addr", "port": "port", "interval": "inter", "rise": "rise", "fall": "fall",
            })
            if request := tostring(s["health-check-uri"]); request != "" {
              words := split(regexp(`^/`).ReplaceAll(request, "GET /"), " ")
              AddLine(backend, "body", "option httpchk")
              if s["backend-verify"] and backend.mode != "tcp" {
                // Without this rule, HAProxy 3.3 and newer send the check's Host as the SNI name and verify against it.
                AddLine(backend, "body", "http-check connect default")
              }
              const send = "http-check send meth %s uri %s ver HTTP/1.1 hdr Host %s"
              AddLine(backend, "body", sprintf(send, words[0], Quote(words[1]), Quote(context.serviceName)))
              if backend.mode == "tcp" {
                AddLine(backend, "flags", "check-ssl verify none")
              }
            }
          }
          if s["agent-check-port"] and not isRefused(context, "agent-check-addr") {
            enable("agent-check", "agent-check-", map[string]string{
              "addr": "agent-addr", "port": "agent-port", "interval": "agent-inter",
            })
            if text := s["agent-check-send"]; text {
              AddLine(backend, "flags", "agent-send " + regexp(`..`).ReplaceAll(hex(replace(text, `\n`, "\n")), `\x$0`))
            }
          }
        }
      %%}
