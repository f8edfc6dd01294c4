_root: &root {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}

validationTests:
  spoa-hub-wiring:
    description: HAProxy accepts the SPOE configuration, and the agent's file is rendered
    extraContext:
      spoaHub: {policies: {test: {failOpen: true}}, routes: {ingress/haptic-test: test}, files: {test.txt: rules}}
    assertions:
      - {type: haproxy_valid}
      - {type: contains, pattern: 'str\(test\) if \{ var\(txn.route_id\) -m beg ingress/haptic-test/ \}'}
      - {type: contains, pattern: 'acl waf_fail_open var\(txn.waf_policy\) -m str test'}
      - {type: contains, target: "file:spoa-hub-test.txt", pattern: rules}

  spoa-hub-annotations:
    description: An Ingress selects a policy, and an unknown policy closes its routes
    extraContext:
      classlessIngresses: serve
      annotations: {ignore: []}
      spoaHub: {policies: {test: {}}}
    fixtures:
      services:
        - {metadata: {namespace: haptic-test, name: web}, spec: {ports: [{port: 80}]}}
      ingresses:
        - metadata:
            namespace: haptic-test
            name: known
            annotations: {haproxy-haptic.org/waf-policy: test, haproxy-haptic.org/waf-mode: detect}
          spec: {rules: [{host: known.test, http: *root}]}
        - metadata:
            namespace: haptic-test
            name: unknown
            annotations: {haproxy-haptic.org/waf-policy: no-such-policy}
          spec: {rules: [{host: unknown.test, http: *root}]}
    assertions:
      - {type: contains, target: "map:path-prefix.map", pattern: '(?m)^known.test/ .*,waf=test=,waf-detect,'}
      - {type: contains, target: "map:path-prefix.map", pattern: "unknown.test/ BACKEND:service_unavailable:"}
