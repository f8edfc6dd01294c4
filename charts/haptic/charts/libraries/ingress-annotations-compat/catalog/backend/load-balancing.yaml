# Load balancing: how a backend chooses a pod, and how many requests each pod gets at once.
templatingSettings:
  extraContext:
    routeFeatures:
      load-balancing:
        title: Load balancing
        doc: "Distributes requests among pods, and limits their load."
        kinds: [Ingress]
    annotationSettings:
      load-balance:
        feature: load-balancing
        type: balance
        field: backend.loadBalancing
        doc: Algorithm that chooses the pod for each request.
        defaultDoc: "`roundrobin`"
      consistent-hash-by:
        feature: load-balancing
        type: template
        field: backend.hashKey
        section: backend.loadBalancing
        doc: "Sends requests with the same key to the same pod: `source`, `uri`, or text such as `$http_x_user`."
      initial-weight:
        feature: load-balancing
        type: weight
        field: backend.initialWeight
        doc: "Weight of each pod, which agent checks scale."
      slow-start:
        feature: load-balancing
        type: duration
        field: backend.slowStart
        doc: Time in which a pod that becomes ready ramps up to its full share of requests.
      maxconn-server:
        feature: load-balancing
        type: number
        field: backend.maxConnections
        doc: Limits the concurrent requests that each HAProxy sends to a pod. Further requests wait.
      pod-maxconn:
        feature: load-balancing
        type: number
        field: backend.maxTotalConnections
        section: backend.maxConnections
        doc: Limits a pod's concurrent requests. The limit is divided among the HAProxy pods.
      maxqueue-server:
        feature: load-balancing
        type: number
        field: backend.maxQueue
        doc: Limits the requests that wait for one pod.
      fullconn:
        feature: load-balancing
        type: positive
        doc: Sets HAProxy's `fullconn`, the backend's load at which servers with `minconn` reach their `maxconn`.
      abort-on-close:
        feature: load-balancing
        type: bool
        field: backend.abortOnClose
        doc: Drops a queued request when its client leaves.
      standalone-backend:
        feature: load-balancing
        type: bool
        field: backend.standalone
        doc: Gives this Ingress its own HAProxy backend, instead of sharing one with other Ingresses.
      service-upstream:
        feature: load-balancing
        type: bool
        field: backend.serviceUpstream
        doc: "Sends requests to the Service's cluster IP, if it has one, not to its pods."

_policySchema:
  backend.loadBalancing: {description: "An algorithm such as roundrobin, leastconn, source or hdr(NAME)."}
  backend.maxConnections: {description: Concurrent requests per pod from each HAProxy. Further requests wait.}
  backend.hashKey:
    description: "Balances by a consistent hash of text such as $cookie_user, in place of loadBalancing."
  backend.maxTotalConnections:
    description: "Concurrent requests per pod, divided among the HAProxy pods, in place of maxConnections."
  backend.standalone: {description: "Gives each rule a backend of its own, so that rules share no connection limit."}

templateSnippets:
  # Rejects a policy whose fields contradict each other.
  # Inherits: report, spec
  route-policy-check-600-load-balancing:
    template: |
      {%%-
        if spec.backend.hashKey and spec.backend.loadBalancing {
          report("spec.backend has both hashKey and loadBalancing. Remove one")
        }
        if spec.backend.maxConnections and spec.backend.maxTotalConnections {
          report("spec.backend has both maxConnections and maxTotalConnections. Remove one")
        }
      -%%}

  # Inherits: backendContext
  annotation-backend-300-balance-options:
    template: |
      {%- import "util-balance-options" for ApplyBalancing -%}
      {%- ApplyBalancing(backendContext) -%}

  util-balance-options:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%%
        // Sets the backend's algorithm, and the limits and weights of its servers.
        var ApplyBalancing = func(context BackendContext) {
          s, backend := context.settings, context.backend
          balance := tostring(s["load-balance"])
          if s["consistent-hash-by"] {
            balance = "hash var(txn.hash_key)"
          }
          const hashingAlgorithms = `^(hash|source|uri|url_param|hdr)`
          if regex_search(balance, hashingAlgorithms) {
            backend.hashType = "consistent"
            // A TCP backend cannot read the request.
            if backend.mode == "tcp" {
              balance = "source"
            }
          }
          if balance != "" {
            backend.balance = balance
          }
          if s["maxconn-server"] {
            backend.maxconn = s["maxconn-server"]
          } else if s["pod-maxconn"] {
            proxyCount := max(1, len(controller.haproxy_pods.List()))
            backend.maxconn = max(1, toint(s["pod-maxconn"]) / proxyCount)
          }
          if s["maxqueue-server"] {
            AddLine(backend, "flags", "maxqueue " + s["maxqueue-server"])
          }
          if not isNil(s["initial-weight"]) {
            AddLine(backend, "flags", "weight " + s["initial-weight"])
          }
          if s["slow-start"] {
            AddLine(backend, "flags", "slowstart " + s["slow-start"])
          }
          if s["service-upstream"] {
            backend.clusterIP = true
          }
          if s.fullconn {
            AddLine(backend, "profile", "fullconn " + s.fullconn)
          }
          if s["proxy-protocol"] {
            AddLine(backend, "flags", s["proxy-protocol"])
          }
        }
      %%}

  util-hash-key-step:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-route-backends" for HashKeyStep -%}
      {%%
        // Returns the step that computes txn.hash_key from the value of consistent-hash-by.
        var BuildHashKey = func(annotations Annotations, key string) string {
          origin := annotations.sources["consistent-hash-by"]
          shorthands := map[string]string{"source": "$remote_addr", "uri": "$uri"}
          // To ingress-nginx, these words are constant text.
          if shorthands contains key and origin.library != "nginx-ingress" {
            return HashKeyStep(shorthands[key])
          }
          if key not contains "$" {
            problem := ": the key has no variable, so one pod gets all requests. Use one such as $remote_addr."
            // A policy's settings have the key of their section.
            field := replace(origin.key, "loadBalancing", "hashKey")
            recordEvent(annotations.object, "ConstantHashKey", field + problem)
          }
          return HashKeyStep(key)
        }
      %%}
