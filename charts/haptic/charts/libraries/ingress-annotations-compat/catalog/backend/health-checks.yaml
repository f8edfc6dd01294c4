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
        doc: Active health checks. Any other health check annotation turns them on.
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
      health-check-rise:
        feature: health-checks
        type: positive
        defaults: {check: true}
        field: backend.healthCheck.rise
        doc: Successes until a pod is used.
      health-check-fall:
        feature: health-checks
        type: positive
        defaults: {check: true}
        field: backend.healthCheck.fall
        doc: Failures until a pod is left out.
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
