# The resources that the kubernetes-backends library watches, and its general settings.
watchedResources:
  services:
    apiVersion: v1
    resources: services
    indexBy: [metadata.namespace, metadata.name]
  endpointSlices:
    apiVersion: discovery.k8s.io/v1
    resources: endpointslices
    indexBy: [metadata.namespace, metadata.labels.kubernetes\.io/service-name]
    ignoreFields: [metadata.annotations, "endpoints[*].nodeName", "endpoints[*].zone", "endpoints[*].hints"]
    # Any delay sends requests to pods that are gone.
    debounceInterval: "0"

templatingSettings:
  extraContext:
    # ExternalName Services and FQDN endpoints let their author route to anything that HAProxy can reach.
    # allowLoopback lets their names resolve to 127.0.0.0/8 and ::1, which are the ports of the HAProxy pod itself.
    externalName: {enabled: true, allowLoopback: false}
    # ADDRESS:PORT of the DNS servers for those names. The default is the pod's /etc/resolv.conf.
    nameservers: []
    # Lets the check of users' snippets find a misspelled backend option.
    argumentRules:
      use-service:
        call: UseService
        argument: 3
        keys: &options
          [mode, protocol, defaultProtocol, websocketProtocol, flags, maxconn, serverCookies, balance, hashType,
           clusterIP, keepTerminating, retry, buffersRequests, profile, body, settings, owner, guid, shape]
      backend-directives: {prefix: backend-directives-, variable: serverOpts, keys: *options}
      annotation-backend: {prefix: annotation-backend-, variable: serverOpts, keys: *options}
