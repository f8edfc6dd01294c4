validationTests:
  node-addresses-external:
    description: An Ingress reports the external address of the node that runs HAProxy
    requires: [ingresses]
    extraContext: {classlessIngresses: serve}
    fixtures:
      haproxy-pods: &pods
        - metadata: {namespace: haptic-test, name: haproxy, labels: {app.kubernetes.io/component: loadbalancer}}
          spec: {nodeName: a}
          status: {conditions: [{type: Ready, status: "True"}]}
      loadBalancerPods: *pods
      loadBalancerNodes:
        - metadata: {name: a}
          status: {addresses: [{type: InternalIP, address: 10.0.0.1}, {type: ExternalIP, address: 192.0.2.1}]}
      ingresses:
        - metadata: {namespace: haptic-test, name: web}
          spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
    assertions:
      - {type: contains, target: "status:haptic-test/web:deployed", pattern: 192.0.2.1}
