# The Services that proxy_pass may name: those of the snippet's own namespace, and those that the operator lists.
templatingSettings:
  extraContext:
    nginxIngress:
      # NAMESPACE/NAME of each Service that the snippets of all namespaces may expose.
      allowedServices: []

templateSnippets:
  util-nginx-services:
    template: |
      {%- import "util-annotation-urls" for ParseURL -%}
      {%%
        // Name is "" unless the URL is a Service's, without TLS, a query or variables.
        type Service struct { Namespace, Name string; IsAllowed bool }

        var ProxiedService = func(text string, ownNamespace string) Service {
          labels := regexp(`^([-\w]+)\.([-\w]+)(\.svc(\.cluster\.local)?)?$`).FindSubmatch(ParseURL(text).Host)
          if not labels or not hasPrefix(text, "http://") or indexAny(text, "$?") >= 0 {
            return Service{}
          }
          name, namespace := labels[1], labels[2]
          isListed := toStringSlice(extraContext.nginxIngress.allowedServices) contains namespace + "/" + name
          return Service{Namespace: namespace, Name: name, IsAllowed: namespace == ownNamespace or isListed}
        }
      %%}

  features-030-check-nginx-services:
    template: |
      {%%-
        services := extraContext.nginxIngress.allowedServices
        items, isList := services.([]any)
        if not isList or items | reject(each => regex_search(tostring(each), `^[-a-z\d]+/[-a-z\d]+$`)) {
          fail("extraContext.nginxIngress.allowedServices is " + toJSON(services) + ". Use a list of NAMESPACE/NAME.")
        }
      -%%}
