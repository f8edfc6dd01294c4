# The resources that the ingress library watches, and its general settings.
watchedResources:
  ingresses:
    apiVersion: networking.k8s.io/v1
    resources: ingresses
    indexBy: [metadata.namespace, metadata.name]
    ignoreFields: [status]
    enableValidationWebhook: true
  ingressClasses:
    apiVersion: networking.k8s.io/v1
    resources: ingressclasses
    indexBy: [metadata.name]
  loadBalancerServices:
    apiVersion: v1
    resources: services
    indexBy: [metadata.namespace, metadata.name]
    labelSelector: app.kubernetes.io/component=loadbalancer

templatingSettings:
  extraContext:
    # Ingresses are served if their IngressClass names this controller.
    ingressController: haproxy-haptic.org/ingress
    # Ingresses without a class: serve, ignore, or auto (serve unless only another controller has a default class).
    classlessIngresses: auto
    # The load balancer Service in controllerNamespace whose address Ingresses report. "" takes all of them.
    publishService: ""
    # IP addresses or host names to report instead.
    statusAddresses: []
    # Reported while no Service has an address.
    fallbackAddresses: []
    settingRules:
      classlessIngresses: {values: [auto, serve, ignore]}
