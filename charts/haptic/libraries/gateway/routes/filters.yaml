# Turns a valid rule into a backend and a filter chain (base/filters).
templateSnippets:
  uses-route-filters-gateway:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: "{# The name of this snippet loads the route filters. #}"

  util-gateway-filters:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-backends" for ErrorBackend, UseBackend -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        var headerSteps = func(side string, modifier any) string {
          chain := ""
          for _, name := range modifier.remove {
            chain += Filter("remove_" + side + "_header", name)
          }
          for _, operation := range []string{"set", "add"} {
            for _, header := range toSlice(modifier[operation]) | unique_by(each => toLower(each.name)) {
              chain += Filter(operation + "_" + side + "_header", header.name, header.value)
            }
          }
          return chain
        }

        var pathStep = func(modifier any, prefix string) string {
          switch tostring(modifier["type"]) {
          case "ReplaceFullPath":
            return Filter("set_path", modifier.replaceFullPath)
          case "ReplacePrefixMatch":
            return Filter("replace_prefix", trimSuffix(prefix, "/"), trimRight(modifier.replacePrefixMatch, "/"))
          }
          return ""
        }

        var corsStep = func(cors any) string {
          list := func(values any) string {
            if toSlice(values) contains "*" {
              return "*"
            }
            return join(toSlice(values), ", ")
          }
          origins := join(toSlice(cors.allowOrigins), " ")
          return Filter("cors", origins, list(cors.allowMethods), list(cors.allowHeaders), list(cors.exposeHeaders), cors.allowCredentials, fallback(cors.maxAge, 5))
        }

        var mirrorStep = func(attachment Attachment, mirror any) string {
          backend := UseBackend(attachment, nil, mirror.backendRef)
          if backend == ErrorBackend(attachment.Route) {
            return ""
          }
          numerator := mirror.fraction.numerator | fallback(mirror.percent) | fallback(100)
          return Filter("mirror", backend, toint(numerator), max(1, toint(fallback(mirror.fraction.denominator, 100))))
        }

        // A redirect ends the chain, so it comes last.
        var filterChain = func(attachment Attachment, filters any, prefix string) string {
          chain, last := "", ""
          for _, each := range filters {
            switch tostring(each["type"]) {
            case "RequestHeaderModifier":
              chain += headerSteps("request", each.requestHeaderModifier)
            case "ResponseHeaderModifier":
              chain += headerSteps("response", each.responseHeaderModifier)
            case "CORS":
              chain += corsStep(each.cors)
            case "RequestMirror":
              chain += mirrorStep(attachment, each.requestMirror)
            case "URLRewrite":
              chain += pathStep(each.urlRewrite.path, prefix)
              if each.urlRewrite.hostname {
                chain += Filter("set_request_header", "host", each.urlRewrite.hostname)
              }
            case "RequestRedirect":
              to := each.requestRedirect
              last = pathStep(to.path, prefix) + Filter("redirect", fallback(to.statusCode, 302), to.scheme, to.hostname, to.port)
            }
          }
          return chain + last
        }

        // Returns the backend and the chain for requests that matched `prefix`. An invalid backend keeps its share of them.
        var RuleAction = func(attachment Attachment, rule any, prefix string) (string, string) {
          chain := filterChain(attachment, rule.filters, prefix)
          refs := toSlice(rule.backendRefs) | filter(ref => toint(fallback(ref.weight, 1)) > 0)
          if len(refs) == 1 {
            return UseBackend(attachment, rule, refs[0]), chain + filterChain(attachment, refs[0].filters, prefix)
          }
          total, choices := 0, []any{}
          for _, ref := range refs {
            weight := toint(fallback(ref.weight, 1))
            total += weight
            choices = append(choices, weight, Filter("backend", UseBackend(attachment, rule, ref)) + filterChain(attachment, ref.filters, prefix))
          }
          if total > 0 {
            chain += Filter("split", append([]any{total}, choices...)...)
          }
          return ErrorBackend(attachment.Route), chain
        }
      %%}
