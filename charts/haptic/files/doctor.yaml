# The classes that `haptic doctor` checks. A class is ours if its `field` equals the extraContext `setting`.
# A class with all `releaseLabels` was created by a release: by this one if `nameSetting` has its name. "*" is any value.
classes:
  - kind: IngressClass
    resource: ingressclasses
    field: spec.controller
    setting: ingressController
    nameSetting: classCheck.ingressClass
    releaseLabels: {helm.sh/chart: "*", app.kubernetes.io/component: configuration}
    defaultAnnotation: ingressclass.kubernetes.io/is-default-class
    usedBy: {kind: Ingress, resource: ingresses, field: spec.ingressClassName}
  - kind: GatewayClass
    resource: gatewayclasses
    field: spec.controllerName
    setting: gatewayClass.controllerName
    enabledSetting: gatewayClass.enabled
    nameSetting: gatewayClass.name
    secondNameSetting: sharedAddress.className
    releaseLabels: {haproxy-haptic.org/managed-by: "*"}
    usedBy: {kind: Gateway, resource: gateways, field: spec.gatewayClassName}
