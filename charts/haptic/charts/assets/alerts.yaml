# RELEASE becomes the selector of the release's pods. Followers report 0 for the leader's gauges, hence max().
- alert: HAProxyControllerNoLeader
  expr: absent(haptic_leader_election_is_leader{RELEASE} == 1)
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: No controller is the leader, so changes do not reach HAProxy, and the endpoints of Gateways in other namespaces are not updated.
    description: Check the controller pods and their access to the Lease. Until a leader is back, do not restart HAProxy pods or drain their nodes.
- alert: HAProxyControllerMultipleLeaders
  expr: count(max by (pod) (haptic_leader_election_is_leader{RELEASE}) == 1) > 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: More than one controller acts as the leader.
    description: Enable leader election, or run one replica.
- alert: HAProxyControllerNoHAProxyPods
  expr: max(haptic_haproxy_fleet_size{RELEASE}) == 0 and max(haptic_leader_election_is_leader{RELEASE}) == 1
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: The leader finds no HAProxy pod.
    description: Check the pods, the podSelector and the agent certificates.
- alert: HAProxyFleetDiverged
  expr: max(haptic_haproxy_fleet_size{RELEASE} - haptic_haproxy_fleet_converged{RELEASE}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Some HAProxy pods lack the current configuration.
    description: Read status.deployedToPods of the HAProxyCfg.
- alert: HAProxyControllerDeploymentFailures
  expr: max(haptic_deployment_consecutive_failures{RELEASE}) > 3
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Deployments keep failing.
    description: Read status.deployedToPods of the HAProxyCfg.
- alert: HAProxyControllerReconciliationErrors
  expr: sum(rate(haptic_reconciliation_errors_total{RELEASE}[5m])) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: Renders keep failing.
    description: Read the Events and the log of the leader.
- alert: HAProxyControllerWatchStale
  expr: max by (type) (haptic_watch_stale{RELEASE}) == 1
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: A controller cannot watch a kind, so its changes do not reach HAProxy.
    description: Run haptic doctor, and check the API server and the controller's permissions.
- alert: HAProxyControllerKindMissing
  expr: max by (type) (haptic_watch_kind_missing{RELEASE}) == 1
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A kind that the configuration needs is not installed, or API discovery omits it.
    description: Run haptic doctor, and install the kind's CRD.
- alert: HAProxyControllerDeploymentsPaused
  expr: max(haptic_deployments_paused{RELEASE}) == 1
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: The leader cannot load its configuration or a watched kind, so endpoints and revocations wait.
    description: Run haptic doctor, or read the leader's log.
- alert: HAProxyControllerConfigNotLoaded
  expr: >-
    max(haptic_config_load_failed{RELEASE}) == 1
    or (max(haptic_faults{RELEASE,reason="WatchFailed"}) > 0 unless max(haptic_watch_stale{RELEASE}) == 1)
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: The newest configuration is invalid, missing or waits for a watch, so edits and new or upgraded CRDs have no effect.
    description: Run haptic doctor, and correct what it reports.
- alert: HAProxyControllerConfigPinned
  expr: max(haptic_config_pinned{RELEASE}) == 1
  for: 5m
  labels: {severity: critical}
  annotations:
    summary: HAProxy rejects every new render, so changes are not deployed.
    description: Read the conditions of the HAProxyCfg.
- alert: HAProxyRetainedConfigurationActive
  expr: max(haptic_retained_config_active{RELEASE}) == 1
  for: 2m
  labels: {severity: warning}
  annotations:
    summary: An older configuration serves because the current one was rejected.
    description: Read the Validated condition of the HAProxyTemplateConfig.
- alert: HAProxyControllerPublishingLag
  expr: max(haptic_publish_lag_seconds{RELEASE}) > 60
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: The deployed configuration is not published.
    description: Read the Synced condition of the HAProxyCfg.
- alert: HAProxyAgentNotReady
  expr: max by (pod) (haptic_agent_ready{RELEASE}) == 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: An agent accepts no changes.
    description: Check whether the HAProxy container of the pod runs.
- alert: HAProxyAgentApplyRejected
  expr: sum by (pod) (increase(haptic_agent_rollbacks_total{RELEASE}[15m])) > 0
  labels: {severity: warning}
  annotations:
    summary: A reload failed and the agent restored the previous files.
    description: Read the log of the agent.
- alert: HAProxyAgentInvariantViolated
  expr: sum by (pod) (haptic_agent_invariant_violations_total{RELEASE}) > 0
  labels: {severity: warning}
  annotations:
    summary: An agent detected an internal error.
    description: Report it with the log of the agent, then delete the pod.
- alert: HAProxyAgentReloadsDelayed
  expr: max by (pod) (haptic_agent_reload_pending{RELEASE} * haptic_agent_reload_interval_seconds{RELEASE}) > 60
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: Old workers with long connections delay a reload.
    description: Lower hardStopAfter, or raise haproxy.agent.oldWorkersMemory.
- alert: HAProxyAgentCertificateExpiring
  expr: min(haptic_transport_certificate_expiry_timestamp_seconds{RELEASE}) - time() < 7 * 86400
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: A controller or agent certificate expires within a week.
    description: Run helm upgrade, or renew the certificate at its source.
- alert: HAProxyWebhookCertificateExpiring
  expr: min(haptic_webhook_cert_expiry_timestamp_seconds{RELEASE}) - time() < 7 * 86400
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: The webhook's certificate expires within a week. After that, writes of routes fail.
    description: Run helm upgrade, or renew the certificate at its source.
- alert: HAProxyControllerObjectUnreadable
  expr: max(haptic_faults{RELEASE,reason="ObjectUnreadable"}) > 0
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: A controller cannot read a Secret or ConfigMap, so its routes fail closed or use earlier content.
    description: Run haptic doctor, and check the API server and the controller's permissions.
- alert: HAProxyControllerMemoryLow
  expr: max(haptic_faults{RELEASE,reason="MemoryLow"}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A controller's heap is nearly full, so more routes or an edit of the configuration may not fit.
    description: Raise controller.resources.limits.memory.
- alert: HAProxyClassDeleted
  expr: max by (reason) (haptic_faults{RELEASE,reason=~"(Ingress|Gateway)ClassDeleted"}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A class in use was deleted, so its new Ingresses or Gateways are not served.
    description: Run haptic doctor, and create the class again.
- alert: HAProxyGatewayParametersInvalid
  expr: max(haptic_faults{RELEASE,reason="InvalidParameters"}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A Gateway or its class has invalid parameters, so its Service is not created or keeps its settings.
    description: Read the Events of the Gateway, and correct the ConfigMap.
- alert: HAProxyGatewayNotProgrammed
  expr: max by (kind, reason) (haptic_false_conditions{RELEASE,kind=~"Gateway|ListenerSet",type="Programmed"}) > 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: A Gateway, a ListenerSet or one of their listeners is not served.
    description: Read the conditions of the Gateways and ListenerSets. The label reason names the cause.
- alert: HAProxyPolicyNotInEffect
  expr: max by (kind, reason) (haptic_false_conditions{RELEASE,kind=~"HAProxyRoutePolicy|BackendTLSPolicy",type="Accepted"}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A policy is invalid or lacks its target. With the reason TargetNotFound, a route may be open.
    description: Run haptic doctor, and read the status of the policy.
# Without the reason, a route that fails in changing ways keeps its alert.
- alert: HAProxyRouteFailing
  expr: max by (resource_kind, resource_namespace, resource_name) (haptic_failing_routes{RELEASE}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A route has been failing for five minutes.
    description: Read the Events of the object that the labels name, or run haptic live.
- alert: HAProxyClientListStale
  expr: max by (list) (haptic_client_list_stale_seconds{RELEASE}) > 0
  for: 10m
  labels: {severity: warning}
  annotations:
    summary: The source of a client list fails, so the list is {{ $value | humanizeDuration }} old.
    description: Read the HTTPFetchFailed Event of the HAProxyTemplateConfig.
- alert: HAProxyClientListUnavailable
  expr: max(haptic_faults{RELEASE,reason=~"ClientListUnavailable|ClientListOutdated"}) > 0
  for: 2m
  labels: {severity: critical}
  annotations:
    summary: The ConfigMap of a client list is missing or unreadable, so routes answer 503 or miss its bans.
    description: Run haptic doctor, which names it.
- alert: HAProxyCertificateExpiring
  expr: max by (resource_namespace, resource_name) (haptic_expiring_certificates{RELEASE,reason="CertificateExpiring"} or haptic_expiring_tls_inputs{RELEASE,reason=~".*Expiring"}) > 0
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A certificate, CA or revocation list expires within 14 days, and within a quarter of its lifetime.
    description: Renew it in the object that the labels name. That object's Events name the part.
- alert: HAProxyCertificateExpired
  expr: max by (resource_namespace, resource_name) (haptic_expiring_certificates{RELEASE,reason="CertificateExpired"} or haptic_expiring_tls_inputs{RELEASE,reason=~".*(Expired|Missing)"}) > 0
  labels: {severity: warning}
  annotations:
    summary: A certificate, CA or revocation list has expired or is missing, so handshakes fail.
    description: Renew it in the object that the labels name. That object's Events name the part.
# Internal frontends are left out. A relay passes a client from one frontend to another, so it is subtracted.
- alert: HAProxyConnectionsNearLimit
  expr: sum by (pod) (haproxy_frontend_current_sessions{RELEASE,proxy!~"status|annotation-subrequests|route-(checks|mirror)|error-page(s|-reply)|body-limit|cache-(lookup|direct|fetch|origin)|gateway-(closed|relay-.*)|haptic-decrypt"} or -haproxy_backend_current_sessions{RELEASE,proxy=~"ssl-loopback|gateway-(https|terminate)-[0-9]+|haptic-optional-proxy-[0-9]+-(keep|add)"}) / max by (pod) (haproxy_frontend_limit_sessions{RELEASE,proxy!~"status|annotation-subrequests|route-(checks|mirror)|error-page(s|-reply)|body-limit|cache-(lookup|direct|fetch|origin)|gateway-(closed|relay-.*)|haptic-decrypt"}) > 0.8
  for: 5m
  labels: {severity: warning}
  annotations:
    summary: A pod uses more than 80% of its connections.
    description: Add replicas, or raise the memory limit or haproxy.maxconn.
# Hops and relays are left out. A counted upload weighs BodyHopWeight, 3, and its own backend has one of those.
- alert: HAProxyRequestsNearLimit
  expr: sum by (pod) (haproxy_backend_current_sessions{RELEASE,proxy!~"error_pages|body_limit|cache|cache_fetch|ssl-loopback|gateway-(https|terminate)-[0-9]+|haptic-optional-proxy-[0-9]+-(keep|add)"} or 2 * haproxy_backend_current_sessions{RELEASE,proxy="body_limit"}) / max by (pod) (haproxy_backend_limit_sessions{RELEASE,proxy="haptic-requests"}) > 0.8
  for: 1m
  labels: {severity: warning}
  annotations:
    summary: A pod's running requests exceed 80% of maxconn. From 90%, its busiest routes get 503.
    description: Look for a hanging backend. Otherwise add replicas, or raise the memory limit.
- alert: HAProxyLogLinesLost
  expr: sum by (pod) (increase(haproxy_process_dropped_logs_total{RELEASE}[15m])) > 0
  labels: {severity: warning}
  annotations:
    summary: HAProxy dropped access log lines because its threads wrote at once, or the log was not read in time.
    description: Give HAProxy more CPU or fewer threads. If it is not short of CPU, check the node's disk and container runtime.
# One brief failure, such as a failover, stays in the rate for 5m. Only a lasting or repeated one outlasts `for`.
- alert: HAProxyRateLimitsPerPod
  expr: sum(rate(haptic_degraded_requests_total{RELEASE,feature="rate-limit",mode="open"}[5m])) > 0
  for: 6m
  labels: {severity: warning}
  annotations:
    summary: Shared rate limits count in each pod, so clients get a multiple of the limit.
    description: Check the Valkey pods, and read the log of the rate-limiter container.
- alert: HAProxyCacheBypassed
  expr: sum(rate(haptic_degraded_requests_total{RELEASE,feature="cache",mode="open"}[5m])) > 0
  for: 6m
  labels: {severity: warning}
  annotations:
    summary: Requests bypass the shared cache, so applications get more load.
    description: Check the Varnish pods. If they are ready, raise cache.varnish.malloc.
- alert: HAProxyWAFFailingOpen
  expr: sum(rate(haptic_degraded_requests_total{RELEASE,feature="waf",mode="open"}[5m])) > 0
  labels: {severity: warning}
  annotations:
    summary: Requests passed without an answer from the WAF.
    description: Check the SPOP agent and spoaHub.timeout.
- alert: HAProxyFailingClosed
  expr: sum by (feature) (rate(haptic_degraded_requests_total{RELEASE,mode="closed"}[5m])) > 0
  for: 6m
  labels: {severity: critical}
  annotations:
    summary: Requests get 503 because the rate limit store or the WAF is unavailable.
    description: Run haptic doctor. The label feature names the service.
