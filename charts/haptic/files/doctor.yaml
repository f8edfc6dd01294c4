# The classes that `haptic doctor` checks. A class is ours if its `field` equals the extraContext `setting`.
classes:
  - kind: IngressClass
    resource: ingressclasses
    field: spec.controller
    setting: ingressController
    defaultAnnotation: ingressclass.kubernetes.io/is-default-class
    usedBy: {kind: Ingress, resource: ingresses, field: spec.ingressClassName}
  - kind: GatewayClass
    resource: gatewayclasses
    field: spec.controllerName
    setting: gatewayClass.controllerName
    enabledSetting: gatewayClass.enabled
    usedBy: {kind: Gateway, resource: gateways, field: spec.gatewayClassName}
