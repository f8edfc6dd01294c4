# The bundled template libraries, in merge order. Read by the Helm chart and by src/config/bundled.ts.
#
# name       folder that holds the library's files
# valuesKey  key below controller.templateLibraries
# enabled    whether it is on by default
# requires   earlier libraries that it turns on
# rbac       permissions beyond reading the resources it watches
libraries:
  - name: base
    valuesKey: base
    enabled: true
  - name: kubernetes-backends
    valuesKey: kubernetesBackends
    enabled: true
    requires: [base]
  - name: ssl
    valuesKey: ssl
    enabled: true
    requires: [base]
  - name: ingress
    valuesKey: ingress
    enabled: true
    requires: [kubernetes-backends, ssl]
    rbac:
      - apiGroups: [networking.k8s.io]
        resources: [ingresses/status]
        verbs: [patch]
