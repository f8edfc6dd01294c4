# Validates a route's rules. It checks what the CRD schemas cannot, or what older ones do not.
templateSnippets:
  util-gateway-auth-warnings:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-route-spec" -%}
      {%%
        // Warns of ExternalAuth filters that pass nothing to the pods. `location` names their rule or listener.
        var WarnOfEmptyHeaderList = func(object KubeObject, location string, filters []RouteFilter) {
          for each in filters {
            if auth := AuthFilter(each.externalAuth); auth.protocol == "HTTP" and not auth.http.allowedResponseHeaders {
              problem := ": the ExternalAuth filter copies no header of the auth response to the request. "
              advice := "List those that the pods need in http.allowedResponseHeaders."
              recordEvent(object, "NoAuthResponseHeaders", location + problem + advice)
            }
          }
        }
      %%}

  util-gateway-validate:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-backends" for BackendProblem -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-retries" for RetryCodes -%}
      {%- import "util-gateway-route-spec" -%}
      {%- import "util-route-access" for BodySizeWarning -%}
      {%- import "util-route-filters" for IsHeaderValue, IsModifiableHeader -%}
      {%%
        // The library traefik checks and translates these among a rule's own filters.
        var isMiddleware = func(each RouteFilter) bool {
          if each["type"] != "ExtensionRef" {
            return false
          }
          kinds := render "traefik-extension-kinds" default ""
          return split(kinds, " ") contains each.extensionRef.group + "/" + each.extensionRef.kind
        }

        // The filters of the rule and of its backendRefs.
        var allFilters = func(rule RouteRule) []RouteFilter {
          filters := rule.filters | reject(each => isMiddleware(each))
          for _, ref := range rule.backendRefs {
            filters = append(filters, ref.filters...)
          }
          return filters
        }

        var isPolicyFilter = func(each RouteFilter) bool {
          isOurs := each.extensionRef.group == "haproxy-haptic.org" and each.extensionRef.kind == "HAProxyRoutePolicy"
          return each["type"] == "ExtensionRef" and isOurs
        }

        // The name of the rule's HAProxyRoutePolicy, or "", and why the rule cannot use it, or "".
        var PolicyReference = func(rule RouteRule) (string, string) {
          references := allFilters(rule) | filter(each => isPolicyFilter(each))
          if not references {
            return "", ""
          }
          if len(references) > 1 or not (rule.filters | filter(each => isPolicyFilter(each))) {
            return "", "a rule takes one HAProxyRoutePolicy, in its own filters and not in those of a backendRef"
          }
          if not references[0].extensionRef.name {
            return "", "the reference to an HAProxyRoutePolicy needs a name"
          }
          return references[0].extensionRef.name, ""
        }

        var headersError = func(modifier HeaderModifier) string {
          headers := append(modifier.set, modifier.add...)
          for _, name := range append(headers | map(header => header.name), modifier.remove...) {
            if not IsModifiableHeader(name) {
              return "the header " + toJSON(name) + " cannot be modified"
            }
          }
          for _, header := range headers {
            if not IsHeaderValue(header.value) {
              return "the value of the header " + header.name + " contains a control character"
            }
          }
          return ""
        }

        // Gateway API forbids copying these from an auth response, because that could smuggle requests.
        var isControlHeader = func(name string) bool {
          const framing = `content-length|transfer-encoding|te|trailer|expect|host|:?authority`
          const connection = `connection|keep-alive|upgrade|http2-settings`
          const proxy = `proxy-(connection|authenticate|authorization)`
          // Lists of headers read "_" and "." as "-".
          canonical := regexp(`[_.]`).ReplaceAll(toLower(name), "-")
          return regex_search(canonical, sprintf(`^(%s|%s|%s)$`, framing, connection, proxy))
        }

        var externalAuthError = func(auth AuthFilter) string {
          headers := append(auth.http.allowedHeaders, auth.http.allowedResponseHeaders...)
          invalid := append(headers, auth.grpc.allowedHeaders...) | reject(name => regex_search(name, `^[-.\w]+$`))
          control := auth.http.allowedResponseHeaders | filter(isControlHeader)
          switch {
          case auth.protocol != "HTTP" and auth.protocol != "GRPC":
            return "the protocol of the ExternalAuth filter must be HTTP or GRPC"
          case not regex_search(tostring(fallback(auth.forwardBody.maxSize, 0)), `^\d{1,6}$`):
            return "forwardBody.maxSize of the ExternalAuth filter must be a number of bytes, such as 8192"
          case not regex_search(auth.http.path, `^(/[-.~\w/%@:+=!$&'()*,;]*)?$`):
            return "http.path of the ExternalAuth filter must be a plain path that starts with /"
          case len(control) > 0:
            return "http.allowedResponseHeaders of the ExternalAuth filter must not list " + control[0] + ". Remove it"
          case len(invalid) > 0:
            name := toJSON(abbreviate(invalid[0], 60))
            return "the ExternalAuth filter has the invalid header name " + name + ". List each one, without wildcards"
          }
          return ""
        }

        var filterError = func(each RouteFilter) string {
          // The filter's values, if they can end up in headers.
          text := ""
          pathType := fallback(each.urlRewrite.path["type"], each.requestRedirect.path["type"])
          if pathType and pathType != "ReplaceFullPath" and pathType != "ReplacePrefixMatch" {
            return "the type of a new path must be ReplaceFullPath or ReplacePrefixMatch"
          }
          switch each["type"] {
          case "RequestHeaderModifier":
            return headersError(each.requestHeaderModifier)
          case "ResponseHeaderModifier":
            return headersError(each.responseHeaderModifier)
          case "RequestRedirect":
            if []int{301, 302, 303, 307, 308} not contains toint(fallback(each.requestRedirect.statusCode, 302)) {
              return "the statusCode of a redirect must be 301, 302, 303, 307 or 308"
            }
            text = sprint(each.requestRedirect)
          case "ExternalAuth":
            return externalAuthError(each.externalAuth)
          case "ExtensionRef":
            return "an ExtensionRef needs the group haproxy-haptic.org and the kind HAProxyRoutePolicy"
          case "URLRewrite", "CORS", "RequestMirror":
            text = sprint(each)
          default:
            return "the filter type " + toJSON(each["type"]) + " is not supported"
          }
          if not IsHeaderValue(text) {
            return "the " + each["type"] + " filter contains a control character"
          }
          return ""
        }

        // Why a rule is unsupported, or "".
        var RuleError = func(rule RouteRule) string {
          for _, each := range allFilters(rule) | reject(each => isPolicyFilter(each)) {
            if message := filterError(each); message != "" {
              return message
            }
          }
          for _, ref := range rule.backendRefs {
            if map_extract(ref.filters, "type") contains "ExternalAuth" {
              return "the ExternalAuth filter is not supported on a backendRef. Move it to the rule"
            }
          }
          for name in []string{"backendRequest", "request"} {
            value := rule.timeouts[name]
            if not isNil(value) and not regex_search(tostring(value), `^(\d{1,5}(h|m|s|ms)){1,4}$`) {
              return "timeouts." + name + " must be a duration such as 30s"
            }
          }
          return ""
        }

        // The first reference of a rule that does not resolve.
        var ReferenceProblem = func(route KubeObject, rule RouteRule) Fault {
          var problem Fault
          for _, ref := range rule.backendRefs {
            problem = fallback(problem, BackendProblem(route, ref))
          }
          for _, each := range allFilters(rule) {
            if each["type"] == "RequestMirror" {
              problem = fallback(problem, BackendProblem(route, each.requestMirror.backendRef))
            } else if each["type"] == "ExternalAuth" and each.externalAuth.backendRef {
              problem = fallback(problem, BackendProblem(route, each.externalAuth.backendRef))
            } else if each["type"] == "ExtensionRef" and not isPolicyFilter(each) {
              problem = fallback(problem, Problem("InvalidKind", "An ExtensionRef must name an HAProxyRoutePolicy"))
            }
          }
          return problem
        }

        // Why the rule is served with a lower forwardBody.maxSize than it has, or "".
        var ForwardBodyWarning = func(rule RouteRule) string {
          for _, each := range rule.filters {
            if size := each.externalAuth.forwardBody.maxSize; size and BodySizeWarning(toint(size)) != "" {
              return sprintf("forwardBody.maxSize is %d, but %s", toint(size), BodySizeWarning(toint(size)))
            }
          }
          return ""
        }

        // Experimental fields that have no effect. The rule is served without them.
        var IgnoredFields = func(rule RouteRule) []string {
          fields := []string{}
          if rule.sessionPersistence.idleTimeout {
            fields = append(fields, "sessionPersistence.idleTimeout")
          }
          var retry Retry = rule.retry
          if retry.backoff {
            fields = append(fields, "retry.backoff")
          }
          for _, code := range retry.codes {
            if RetryCodes not contains code {
              fields = append(fields, "retry.codes " + code)
            }
          }
          return fields
        }
      %%}
