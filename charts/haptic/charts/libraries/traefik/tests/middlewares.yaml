validationTests:
  traefik-middlewares:
    description: The Middlewares of an Ingress become its steps
    requires: [ingresses, traefikMiddlewares]
    extraContext: {classlessIngresses: serve}
    fixtures:
      services:
        - metadata: {namespace: haptic-test, name: web}
          spec: {ports: [{port: 80}]}
      traefikMiddlewares:
        - metadata: {namespace: haptic-test, name: all}
          spec: {chain: {middlewares: [{name: pages}, {name: office}, {name: strip}, {name: auth}, {name: compress}]}}
        - metadata: {namespace: haptic-test, name: pages}
          spec: {errors: {status: [500-504], query: "/{status}", service: {name: web, port: 80}}}
        - metadata: {namespace: haptic-test, name: office}
          spec: {ipAllowList: {sourceRange: [192.0.2.0/24]}}
        - metadata: {namespace: haptic-test, name: strip}
          spec: {stripPrefix: {prefixes: [/api]}}
        - metadata: {namespace: haptic-test, name: auth}
          spec: {forwardAuth: {address: "http://web.haptic-test.svc/check"}}
        - metadata: {namespace: haptic-test, name: compress}
          spec: {compress: {}}
      ingresses:
        - metadata:
            namespace: haptic-test
            name: web
            annotations: {traefik.ingress.kubernetes.io/router.middlewares: haptic-test-all@kubernetescrd}
          spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
    assertions:
      - {type: haproxy_valid}
      - {type: contains, target: haproxy.cfg, pattern: compression algo gzip}
      - {type: contains, target: "map:address-lists.map", pattern: 8-C00002 1}
