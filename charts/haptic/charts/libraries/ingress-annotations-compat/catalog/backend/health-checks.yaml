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
        doc: Active health checks.
        defaultDoc: "`true` beside another health check annotation"
      health-check-uri:
        feature: health-checks
        type: health-check
        defaults: {check: true}
        field: backend.healthCheck.path
        doc: Checks over HTTP instead of TCP.
      health-check-addr:
        feature: health-checks
        type: address
        defaults: {check: true}
        field: backend.healthCheck.address
        doc: Address to check instead of the pod's.
      health-check-port:
        feature: health-checks
        type: port
        defaults: {check: true}
        field: backend.healthCheck.port
        doc: "Port to check, without TLS."
      health-check-interval:
        feature: health-checks
        type: duration
        defaults: {check: true}
        field: backend.healthCheck.interval
        doc: Time between checks.
        defaultDoc: "`2s`"
      health-check-rise:
        feature: health-checks
        type: positive
        defaults: {check: true}
        field: backend.healthCheck.rise
        doc: Successes until a pod is used.
        defaultDoc: "`2`"
      health-check-fall:
        feature: health-checks
        type: positive
        defaults: {check: true}
        field: backend.healthCheck.fall
        doc: Failures until a pod is left out.
        defaultDoc: "`3`"
      agent-check-port:
        feature: health-checks
        type: port
        field: backend.agentCheck.port
        doc: Enables HAProxy agent checks on this port.
      agent-check-addr:
        feature: health-checks
        type: address
        needs: agent-check-port
        field: backend.agentCheck.address
        doc: Address of the agent.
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
        doc: Text sent to the agent.

_policySchema:
  backend.healthCheck: {description: Active health checks., minProperties: 1}
  backend.healthCheck.enabled: {description: Any other field turns the checks on.}
  backend.healthCheck.address: {description: IPv4 address to check instead of the pod's.}
  backend.agentCheck: {description: HAProxy agent checks., required: [port]}
  backend.agentCheck.address: {description: IPv4 address of the agent. The default is the pod's.}

templateSnippets:
  annotation-backend-400-health-checks:
    template: |
      {%- import "util-escape" for Quote -%}
      {%%-
        enable := func(keyword string, prefix string, keywords map[string]string) {
          add("flags", keyword)
          for name, word := range keywords {
            if s[prefix + name] {
              add("flags", word + " " + s[prefix + name])
            }
          }
        }
        if s.check {
          enable("check", "health-check-", map[string]string{
            "addr": "addr", "port": "port", "interval": "inter", "rise": "rise", "fall": "fall",
          })
          if request := tostring(s["health-check-uri"]); request != "" {
            words := split(regexp(`^/`).ReplaceAll(request, "GET /"), " ")
            add("body", "option httpchk")
            if s["backend-verify"] and serverOpts.mode != "tcp" {
              // Without this rule, HAProxy 3.3 and newer send the check's Host as the SNI name and verify against it.
              add("body", "http-check connect default")
            }
            const send = "http-check send meth %s uri %s ver HTTP/1.1 hdr Host %s"
            add("body", sprintf(send, words[0], Quote(words[1]), Quote(svcName)))
            if serverOpts.mode == "tcp" {
              add("flags", "check-ssl verify none")
            }
          }
        }
        if s["agent-check-port"] {
          enable("agent-check", "agent-check-", map[string]string{
            "addr": "agent-addr", "port": "agent-port", "interval": "agent-inter",
          })
          if text := s["agent-check-send"]; text {
            add("flags", "agent-send " + regexp(`..`).ReplaceAll(hex(replace(text, `\n`, "\n")), `\x$0`))
          }
        }
      -%%}
