# Keeps the author of a route from sending traffic into another namespace without its consent. HAProxy's pods pass
# NetworkPolicies that the author's own pods do not.
# Only names are checked, because clusters often resolve outside names to Services on purpose.
templatingSettings:
  extraContext:
    # NAMESPACE/NAME or NAMESPACE/* of the Services that the ExternalNames and mirrors of every namespace may name.
    sharedServices: []
    # The addresses and DNS names that health and agent checks may use, besides the endpoints of their Service.
    checkAddresses: []

templateSnippets:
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
        for slice in resources.endpointSlices.Fetch(props.namespace, props.name) {
          for endpoint in slice.endpoints {
            // A check's DNS name is resolved without the tests of dns-servers.lua.
            if slice.addressType != "FQDN" and toStringSlice(endpoint.addresses) contains props.address {
              isOwn = true
            }
          }
        }
        shared.Return(isOwn)
      -%%}

  util-reach:
    template: |
      {%- import "util-service-names" for AliasChain, FollowAliases, Referrer, ReferringObject, ServiceName -%}
      {%%
        // The other controllers let an Ingress name anything, and so do the classes that imitate them.
        var imitatesOtherController = func(object ReferringObject) bool {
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
        var ReachProblem = func(object ReferringObject, start string, target ServiceName) string {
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

        // Whether the health or agent checks of a Service may go to the address.
        var MayCheckAddress = func(namespace string, service string, address string) bool {
          props := map[string]any{"namespace": namespace, "name": service, "address": address}
          isListed := toStringSlice(extraContext.checkAddresses) contains address
          return isListed or shared.Call("route-data-014-service-address", props) == true
        }
      %%}

  util-permitted-backend:
    template: |
      {%- import "util-reach" for ReachProblem -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-service-backend" for ServiceBackend, UseService -%}
      {%- import "util-service-names" for ReferringObject, ServiceName -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        // Why `object` may not use the Service, or "".
        var ExternalNameProblem = func(object ReferringObject, namespace string, name string, port string) string {
          if dig(ServiceForHooks(namespace, name, port), "spec", "type") != "ExternalName" {
            return ""
          }
          problem := ReachProblem(object, namespace, ServiceName{Namespace: namespace, Name: name})
          if problem == "" {
            return ""
          }
          return "The externalName of the Service " + toJSON(name) + " " + problem
        }

        // UseService for a Service that `object` names.
        var UsePermittedService = func(
          object ReferringObject, namespace string, name string, port string, options BackendSpec,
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
