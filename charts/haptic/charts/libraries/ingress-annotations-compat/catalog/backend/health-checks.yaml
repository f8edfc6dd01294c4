# Active checks of pods: health checks, and agent checks, which ask a program for a pod's state and weight.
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
        // Whether the setting names an address that this namespace may not check, which also records an Event.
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

        // `keywords` maps settings to HAProxy's server keywords.
        var addKeywords = func(context BackendContext, keywords map[string]string) {
          for setting, keyword := range keywords {
            if value := context.settings[setting]; value {
              AddLine(context.backend, "flags", keyword + " " + value)
            }
          }
        }

        // `request` is "[METHOD ]PATH[ VERSION]".
        var addHTTPCheck = func(context BackendContext, request string) {
          backend := context.backend
          AddLine(backend, "body", "option httpchk")
          if context.settings["backend-verify"] and backend.mode != "tcp" {
            // Without this rule, HAProxy 3.3 and newer send the check's Host as the SNI name and verify against it.
            AddLine(backend, "body", "http-check connect default")
          }
          words := split(regexp(`^/`).ReplaceAll(request, "GET /"), " ")
          method, path := words[0], words[1]
          const send = "http-check send meth %s uri %s ver HTTP/1.1 hdr Host %s"
          AddLine(backend, "body", sprintf(send, method, Quote(path), Quote(context.serviceName)))
          if backend.mode == "tcp" {
            AddLine(backend, "flags", "check-ssl verify none")
          }
        }

        var addHealthCheck = func(context BackendContext) {
          AddLine(context.backend, "flags", "check")
          addKeywords(context, map[string]string{
            "health-check-addr": "addr", "health-check-port": "port", "health-check-interval": "inter",
            "health-check-rise": "rise", "health-check-fall": "fall",
          })
          if request := tostring(context.settings["health-check-uri"]); request != "" {
            addHTTPCheck(context, request)
          }
        }

        var addAgentCheck = func(context BackendContext) {
          AddLine(context.backend, "flags", "agent-check")
          addKeywords(context, map[string]string{
            "agent-check-addr": "agent-addr", "agent-check-port": "agent-port", "agent-check-interval": "agent-inter",
          })
          if text := context.settings["agent-check-send"]; text {
            // Each byte is written as \xNN, so the text cannot end the keyword.
            digits := hex(replace(text, `\n`, "\n"))
            AddLine(context.backend, "flags", "agent-send " + regexp(`..`).ReplaceAll(digits, `\x$0`))
          }
        }

        // Adds the checks that the settings turn on.
        var ApplyHealthChecks = func(context BackendContext) {
          s := context.settings
          if s.check and not isRefused(context, "health-check-addr") {
            addHealthCheck(context)
          }
          if s["agent-check-port"] and not isRefused(context, "agent-check-addr") {
            addAgentCheck(context)
          }
        }
      %%}
