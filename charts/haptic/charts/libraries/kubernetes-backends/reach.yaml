# Where the author of a route may send HAProxy, whose pods pass NetworkPolicies that the author's own pods do not.
# Only names are checked, because clusters often resolve outside names to Services on purpose.
templatingSettings:
  extraContext:
    # NAMESPACE/NAME or NAMESPACE/* of the Services that the ExternalNames and mirrors of every namespace may name.
    sharedServices: []
    # The addresses and DNS names that health and agent checks may use, besides the endpoints of their Service.
    checkAddresses: []

templateSnippets:
  util-service-names:
    template: |
      {%%
        // Namespace is "" for a host outside the cluster, and Name is "" for a pod.
        type ServiceName record { Namespace, Name string }

        // The Services that a chain of ExternalNames passes. OutsideHost is set if the chain leaves the cluster.
        type AliasChain record {
          Services []ServiceName
          OutsideHost string
          IsEndless bool
        }

        // The object that names a target, as the `from` of a ReferenceGrant describes it.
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
        host, found := tostring(props.host), ServiceName{}
        if labels := regexp(`^(?:.*\.)?([^.]+)\.([^.]+)\.svc(\..*)?$`).FindSubmatch(host); labels {
          isUsualDomain := regex_search(host, `\.svc(\.cluster(set)?\.local)?$`)
          if isUsualDomain or not isNil(resources.services.GetSingle(labels[2], labels[1])) {
            found = ServiceName{Namespace: labels[2], Name: labels[1]}
          }
        } else if labels := regexp(`^[\da-f]*-[-\da-f]+\.([^.]+)\.pod\.`).FindSubmatch(host); labels {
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

  # Whether `from` may reach the Service `to` in another namespace. A service-consent-* snippet prints "true" for that.
  route-data-013-service-consent:
    incremental: {mode: function}
    template: |
      {%- import "util-service-names" for Referrer, ServiceName -%}
      {%%-
        var from Referrer = props.from
        var to ServiceName = props.to
        listed := toStringSlice(extraContext.sharedServices)
        isListed := listed contains (to.Namespace + "/" + to.Name) or listed contains (to.Namespace + "/*")
        consents := render_glob "service-consent-*" inherit_context
        shared.Return(isListed or consents contains "true")
      -%%}

  # Whether `address` belongs to the Service. Its routes then rerun only when that answer changes.
  route-data-014-service-address:
    incremental: {mode: function}
    template: |
      {%%-
        service := resources.services.GetSingle(props.namespace, props.name)
        isOwn := dig(service, "spec", "clusterIP") == props.address
        for _, slice := range resources.endpointSlices.Fetch(props.namespace, props.name) {
          for _, endpoint := range slice.endpoints {
            // A check's DNS name is resolved without the tests of dns-servers.lua.
            isOwn = isOwn or slice.addressType != "FQDN" and toStringSlice(endpoint.addresses) contains props.address
          }
        }
        shared.Return(isOwn)
      -%%}

  util-reach:
    template: |
      {%- import "util-service-names" for AliasChain, FollowAliases, Referrer, ServiceName -%}
      {%%
        // The other controllers let an Ingress name anything, and so do the classes that imitate them.
        var imitatesOtherController = func(object any) bool {
          annotated := object | dig_string("", "metadata", "annotations", "kubernetes.io/ingress.class")
          class := coalesce(dig(object, "spec", "ingressClassName"), annotated)
          imitating := []string{"nginxIngress", "haproxyIngress", "haproxytech"} |
            flat_map(library => toStringSlice(dig(extraContext, library, "classes")))
          return object.kind == "Ingress" and imitating contains class
        }

        var describeRefusal = func(from Referrer, to ServiceName) string {
          subject, entry := "the Service " + to.Namespace + "/" + to.Name, to.Namespace + "/" + to.Name
          if to.Name == "" {
            subject, entry = "a pod in the namespace " + to.Namespace, to.Namespace + "/*"
          }
          const format = "leads to %s, which needs a ReferenceGrant there for the kind %s of the group %s, " +
            "or %s in extraContext.sharedServices"
          return sprintf(format, subject, from.Kind, from.Group, entry)
        }

        // Why `object` may not send traffic to `target`, or "". The text continues a sentence about the reference.
        // Each step into a further namespace needs consent. `start` is a namespace that the object may already use.
        var ReachProblem = func(object any, start string, target ServiceName) string {
          if target.Namespace == "" or imitatesOtherController(object) {
            return ""
          }
          group := split(object.apiVersion, "/")[0]
          from := Referrer{Group: group, Kind: object.kind, Namespace: object.metadata.namespace}
          chain, previous := FollowAliases(target), start
          for to in append([]ServiceName{target}, chain.Services...) {
            isForeign := to.Namespace != previous and to.Namespace != from.Namespace
            if isForeign and not shared.Call("route-data-013-service-consent", map[string]any{"from": from, "to": to}) {
              return describeRefusal(from, to)
            }
            previous = to.Namespace
          }
          if chain.IsEndless {
            return "leads through too many ExternalName Services"
          }
          return ""
        }

        var MayCheckAddress = func(namespace string, service string, address string) bool {
          props := map[string]any{"namespace": namespace, "name": service, "address": address}
          isListed := toStringSlice(extraContext.checkAddresses) contains address
          return isListed or shared.Call("route-data-014-service-address", props) == true
        }
      %%}

  # A separate snippet, so that only the routes to an ExternalName pay for its imports.
  # Inherits: name, namespace, object
  external-name-problem:
    template: |
      {%- import "util-reach" for ReachProblem -%}
      {%- import "util-service-names" for ServiceName -%}
      {%%-
        service := ServiceName{Namespace: namespace, Name: name}
        if problem := ReachProblem(object, namespace, service); problem != "" {
          show "The externalName of the Service " + toJSON(name) + " " + problem
        }
      -%%}

  util-permitted-backend:
    template: |
      {%- import "util-service-backend" for ServiceBackend, UseService -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        // Why `object` may not use the Service, or "".
        var ExternalNameProblem = func(object any, namespace string, name string, port string) string {
          if dig(ServiceForHooks(namespace, name, port), "spec", "type") != "ExternalName" {
            return ""
          }
          return render "external-name-problem" inherit_context
        }

        // UseService for a Service that `object` names.
        var UsePermittedService = func(
          object any, namespace string, name string, port string, options map[string]any,
        ) ServiceBackend {
          if problem := ExternalNameProblem(object, namespace, name, port); problem != "" {
            return ServiceBackend{"service_unavailable", "RefNotPermitted", problem}
          }
          return UseService(namespace, name, port, options)
        }
      %%}

  features-020-check-reach:
    template: |
      {%%-
        services, addresses := toJSON(extraContext.sharedServices), toJSON(extraContext.checkAddresses)
        if not regex_search(services, `^\[("[-a-z\d]+/([-a-z\d]+|\*)",?)*\]$`) {
          fail("extraContext.sharedServices is " + services + ". Use a list of NAMESPACE/NAME or NAMESPACE/*.")
        }
        if not regex_search(addresses, `^\[("[-.a-z\d]+",?)*\]$`) {
          fail("extraContext.checkAddresses is " + addresses + ". Use a list of IPv4 addresses or DNS names.")
        }
      -%%}
