# Finds out which Service a DNS name stands for, and where a chain of ExternalName Services leads.
templateSnippets:
  util-service-names:
    template: |
      {%- import "util-object-records" for ObjectMeta -%}
      {%%
        // Namespace is "" for a host outside the cluster, and Name is "" for a pod.
        type ServiceName record { Namespace, Name string }

        // The Services that a chain of ExternalNames passes. OutsideHost is set if the chain leaves the cluster.
        type AliasChain record {
          Services []ServiceName
          OutsideHost string
          IsEndless bool
        }

        // An object that names a Service.
        type ReferringObject record { apiVersion, kind string; metadata ObjectMeta }

        // Such an object, as the `from` of a ReferenceGrant describes it.
        type Referrer record { Group, Kind, Namespace string }

        var FollowAliases = func(service ServiceName) AliasChain {
          return shared.Call("route-data-012-aliases", map[string]any{"service": service})
        }

        var ServiceOfHost = func(host string) ServiceName {
          return shared.Call("route-data-011-service-of-host", map[string]any{"host": host})
        }
      %%}

  # The Service or pod that `host` names. The cluster's domain is unknown, so under an unusual one, it must exist.
  route-data-011-service-of-host:
    incremental: {mode: function}
    template: |
      {%- import "util-service-names" for ServiceName -%}
      {%%-
        // NAME.NAMESPACE.svc.DOMAIN, and ADDRESS.NAMESPACE.pod.DOMAIN
        const ofService, ofPod = `^(?:.*\.)?([^.]+)\.([^.]+)\.svc(\..*)?$`, `^[\da-f]*-[-\da-f]+\.([^.]+)\.pod\.`
        host, found := tostring(props.host), ServiceName{}
        if labels := regexp(ofService).FindSubmatch(host); labels {
          name, namespace := labels[1], labels[2]
          isUsualDomain := regex_search(host, `\.svc(\.cluster(set)?\.local)?$`)
          if isUsualDomain or not isNil(resources.services.GetSingle(namespace, name)) {
            found = ServiceName{Namespace: namespace, Name: name}
          }
        } else if labels := regexp(ofPod).FindSubmatch(host); labels {
          found.Namespace = labels[1]
        }
        shared.Return(found)
      -%%}

  # The AliasChain that starts after `service`. The cluster's DNS server follows it too.
  route-data-012-aliases:
    incremental: {mode: function}
    template: |
      {%- import "util-service-names" for AliasChain, ServiceName, ServiceOfHost -%}
      {%%-
        const maxAliases = 10
        var current ServiceName = props.service
        chain := AliasChain{}
        for current.Name != "" and not chain.IsEndless {
          service := resources.services.GetSingle(current.Namespace, current.Name)
          if dig(service, "spec", "type") != "ExternalName" {
            break
          }
          host := toLower(trimSuffix(service.spec.externalName, "."))
          current = ServiceOfHost(host)
          if current.Namespace == "" {
            chain.OutsideHost = host
          } else {
            chain.Services = append(chain.Services, current)
          }
          chain.IsEndless = len(chain.Services) > maxAliases
        }
        shared.Return(chain)
      -%%}
