templateSnippets:
  util-route-policy-fields:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%%
        // The setting behind each field.
        var fields = map[string]string{
          "sourceAddress.allow": "allowlist-source-range",
          "sourceAddress.deny": "denylist-source-range",
          "authentication.satisfy": "satisfy",
          "authentication.basic.secretRef.name": "auth-secret",
          "authentication.basic.format": "auth-secret-type",
          "authentication.basic.realm": "auth-realm",
          "authentication.apiKey.secretRef.name": "api-key-secret",
          "authentication.apiKey.header": "api-key-header",
          "authentication.apiKey.queryParameter": "api-key-query",
          "authentication.apiKey.consumerHeader": "api-key-consumer-header",
          "authentication.jwt.secretRef.name": "jwt-secret",
          "authentication.jwt.algorithm": "jwt-algorithm",
          "authentication.jwt.issuer": "jwt-issuer",
          "authentication.jwt.audience": "jwt-audience",
          "authentication.jwt.requiredClaims": "jwt-required-claims",
          "authentication.jwt.forwardClaims": "jwt-forward-claims",
          "authentication.jwt.allowedGroups": "jwt-allowed-groups",
          "authentication.jwt.groupsClaim": "jwt-groups-claim",
          "rateLimit.requests": "rate-limit-requests",
          "rateLimit.period": "rate-limit-period",
          "rateLimit.burst": "rate-limit-burst",
          "rateLimit.algorithm": "rate-limit-algorithm",
          "rateLimit.concurrentRequests": "rate-limit-connections",
          "rateLimit.key": "rate-limit-key",
          "rateLimit.exempt": "rate-limit-allowlist",
          "rateLimit.statusCode": "rate-limit-status-code",
          "rateLimit.maxClients": "rate-limit-size",
          "request.allowedMethods": "allowed-methods",
          "request.requiredHeaders": "require-headers",
          "request.contentTypes": "require-content-type",
          "request.maxBodySize": "max-request-body-size",

          "rewrites": "path-rewrite",
          "responseRewrites.cookieDomain": "response-cookie-domain",
          "responseRewrites.cookiePath": "response-cookie-path",
          "responseRewrites.location.from": "response-location-rewrite-from",
          "responseRewrites.location.to": "response-location-rewrite-to",
          "forwardedFor": "forwardfor",
          "requestID": "request-id",
          "requestID.header": "request-id-header",
          "requestID.acceptInbound": "request-id-accept-inbound",
          "hsts": "hsts",
          "hsts.maxAgeSeconds": "hsts-max-age",
          "hsts.includeSubdomains": "hsts-include-subdomains",
          "hsts.preload": "hsts-preload",
          "accessLog.enabled": "access-log",
          "accessLog.capture": "request-capture",
          "accessLog.captureLength": "request-capture-len",
          "fixedResponse": "fixed-response",
          "fixedResponse.statusCode": "fixed-response-code",
          "fixedResponse.body": "fixed-response-body",
          "fixedResponse.contentType": "fixed-response-content-type",
          "errorPages.service": "default-backend",
          "errorPages.statusCodes": "custom-errors",
          "cache": "cache-enable",
          "cache.ttlSeconds": "cache-ttl",
          "cache.negativeTTLSeconds": "cache-negative-ttl",
          "cache.staleWhileRevalidateSeconds": "cache-stale-while-revalidate",
          "cache.staleIfErrorSeconds": "cache-stale-if-error",
          "cache.revalidateSeconds": "cache-revalidate",
          "cache.maxObjectSizeBytes": "cache-max-object-size",
          "cache.varyHeaders": "cache-key",
          "cache.excludedPaths": "cache-exclude-paths",
          "cache.excludedContentTypes": "cache-exclude-content-types",
          "cache.stripSetCookie": "cache-strip-set-cookie",

          "backend.loadBalancing": "load-balance",
          "backend.hashKey": "consistent-hash-by",
          "backend.initialWeight": "initial-weight",
          "backend.maxConnections": "maxconn-server",
          "backend.maxTotalConnections": "pod-maxconn",
          "backend.maxQueue": "maxqueue-server",
          "backend.abortOnClose": "abort-on-close",
          "backend.standalone": "standalone-backend",
          "backend.proxyProtocol": "proxy-protocol",
          "backend.websocketProtocol": "websocket-protocol",
          "backend.connectionHeader": "backend-connection-header",
          "backend.requestBuffering": "request-buffering",
          "backend.timeouts.connect": "timeout-connect",
          "backend.timeouts.server": "timeout-server",
          "backend.timeouts.queue": "timeout-queue",
          "backend.timeouts.tunnel": "timeout-tunnel",
          "backend.timeouts.check": "timeout-check",
          "backend.retry.attempts": "retries",
          "backend.retry.conditions": "retry-on",
          "backend.healthCheck.enabled": "check",
          "backend.healthCheck.path": "health-check-uri",
          "backend.healthCheck.address": "health-check-addr",
          "backend.healthCheck.port": "health-check-port",
          "backend.healthCheck.interval": "health-check-interval",
          "backend.healthCheck.rise": "health-check-rise",
          "backend.healthCheck.fall": "health-check-fall",
          "backend.agentCheck.port": "agent-check-port",
          "backend.agentCheck.address": "agent-check-addr",
          "backend.agentCheck.interval": "agent-check-interval",
          "backend.agentCheck.send": "agent-check-send",
          "backend.affinity": "affinity",
          "backend.affinity.cookieName": "session-cookie-name",
          "backend.affinity.strategy": "session-cookie-strategy",
          "backend.affinity.dynamic": "session-cookie-dynamic",
          "backend.affinity.keywords": "session-cookie-keywords",
          "backend.affinity.preserve": "session-cookie-preserve",
          "backend.affinity.domain": "session-cookie-domain",
          "backend.affinity.path": "session-cookie-path",
          "backend.affinity.maxAgeSeconds": "session-cookie-max-age",
          "backend.affinity.sameSite": "session-cookie-samesite",
          "backend.affinity.secure": "session-cookie-secure",
          "backend.tls.ciphers": "backend-ciphers",
          "backend.tls.cipherSuites": "backend-ciphersuites",
          "backend.tls.versions": "backend-ssl-protocols",
          "backend.compression.enabled": "compress-enable",
          "backend.compression.algorithm": "compress-algorithm",
          "backend.compression.types": "compress-types",
          "backend.bandwidth.download": "download-bandwidth-limit",
          "backend.bandwidth.downloadThreshold": "download-bandwidth-threshold",
          "backend.bandwidth.upload": "upload-bandwidth-limit",
        }

        // A field's value as an annotation would have it.
        var textOf = func(field string, value any) string {
          switch field {
          case "requestID", "hsts", "fixedResponse":
            return "true"
          case "cache":
            return tostring(fallback(value.enabled, true))
          case "cache.varyHeaders":
            return "header:" + join(toStringSlice(value), " header:")
          case "backend.affinity":
            return "cookie"
          case "rewrites":
            return join(toSlice(value) | map(each => tostring(each.pattern) + " " + tostring(each.replacement)), "\n")
          case "authentication.jwt.forwardClaims":
            return join(toSlice(value) | map(each => tostring(each.claim) + ":" + tostring(each.header)), ",")
          case "responseRewrites.cookieDomain", "responseRewrites.cookiePath":
            return tostring(value.from) + " " + tostring(value.to)
          case "errorPages.service":
            return trimSuffix(tostring(value.name) + ":" + tostring(value.port), ":")
          }
          if hasPrefix(toJSON(value), "[") {
            return join(toStringSlice(value), "\n")
          }
          return tostring(value)
        }

        // A section is inherited or replaced as a whole. Fields that exclude each other share one.
        var sectionOf = func(field string) string {
          switch {
          case regex_search(field, `^(sourceAddress|authentication|rateLimit|request)\.`):
            return "guards"
          case field == "backend.hashKey":
            return "backend.loadBalancing"
          case field == "backend.maxTotalConnections":
            return "backend.maxConnections"
          }
          return regexp(`^(backend\.)?\w+`).Find(field)
        }

        // Returns the settings by section, or else the problem.
        var ReadSections = func(namespace string, spec any) (map[string]any, string) {
          sections := map[string]any{}
          for field, setting := range fields {
            given := dig(spec, split(field, ".")...)
            if isNil(given) {
              continue
            }
            entry := extraContext.annotationSettings[setting]
            value, expected := ParseValue(entry, textOf(field, given))
            if entry["type"] == "reference" {
              value = namespace + "/" + tostring(given)
              if tostring(given) contains "/" {
                expected = "the name of a Secret in the policy's namespace"
              }
            }
            if expected != "" and entry["type"] == "networks" {
              for index, address := range toStringSlice(given) {
                if _, wanted := ParseValue(entry, address); wanted != "" {
                  return nil, sprintf("spec.%s[%d] is invalid. Use an IP address or a CIDR", field, index)
                }
              }
            }
            if expected != "" {
              return nil, "spec." + field + " is invalid. Use " + expected
            }
            section := sectionOf(field)
            sections[section] = entry.defaults | merge(sections[section]) | merge(map[string]any{setting: value})
          }
          if cache := sections.cache; cache {
            cache["cache-key"] = append([]any{"consumer"}, toSlice(cache["cache-key"])...)
          }
          return sections, ""
        }
      %%}

  util-route-policy-checks:
    template: |
      {%%
        // A header that carries an identity must not replace a credential or another identity.
        var identityHeaderError = func(authentication any) string {
          taken := []string{"host", "authorization", "proxy-authorization", "cookie"}
          names := toStringSlice(map_extract(toSlice(authentication.jwt.forwardClaims), "header"))
          if key := authentication.apiKey; key {
            taken = append(taken, toLower(fallback(key.header, "X-API-Key")))
            names = append(names, tostring(key.consumerHeader))
          }
          for name in names | filter(each => each != "") {
            normalized := replace(toLower(name), "_", "-")
            if taken contains normalized {
              return "spec.authentication cannot send an identity in the header " + name + ". Use a header of its own"
            }
            taken = append(taken, normalized)
          }
          return ""
        }

        var rateLimitError = func(spec any, s any) string {
          const hour = 3600000
          limit, key := spec.rateLimit, tostring(spec.rateLimit.key)
          hasConsumers := s["auth-secret"] or s["api-key-secret"] or s["jwt-secret"]
          refill := tofloat(toint(s["rate-limit-burst"])) * tofloat(toint(s["rate-limit-period"]))
          switch {
          case isNil(limit):
            return ""
          case not limit.requests and (not limit.concurrentRequests or limit.period or limit.burst or limit.algorithm):
            return "spec.rateLimit needs requests"
          case key != "" and not regex_search(key, `\$|^(ip|consumer)$`):
            return "spec.rateLimit.key is invalid. Use ip, consumer or a variable such as $http_x_tenant"
          case key == "consumer" and not hasConsumers:
            return "spec.rateLimit.key is consumer. Add spec.authentication"
          case key == "consumer" and limit.concurrentRequests:
            return "spec.rateLimit.concurrentRequests cannot be counted by consumer. Use another key"
          case limit.burst and refill > tofloat(toint(limit.requests) * hour):
            return "spec.rateLimit.burst takes more than an hour to refill. Lower it"
          }
          return ""
        }

        // Why fields that are valid on their own cannot be combined, or "". `s` has the settings of the guards.
        var CombinationError = func(spec any, s any) string {
          const unusableHeader = `^(?i)x-haptic-|[^-.\w]`
          addresses, authentication, backend := spec.sourceAddress, spec.authentication, spec.backend
          switch {
          case not (keys(spec) | filter(name => name != "targetRefs")):
            return "spec has no settings. Add one or delete the policy"
          case addresses.configMapRef and (addresses.allow or addresses.deny):
            return "spec.sourceAddress has both lists and a configMapRef. Remove one"
          case authentication and not (s["auth-secret"] or s["api-key-secret"] or s["jwt-secret"]):
            return "spec.authentication needs basic, apiKey or jwt, with a secretRef"
          case authentication.jwt.groupsClaim and not authentication.jwt.allowedGroups:
            return "spec.authentication.jwt.groupsClaim has no effect. Add allowedGroups"
          case not isNil(spec.cache) and fallback(spec.cache.enabled, true) and not extraContext.sharedCache.enabled:
            return "spec.cache needs the shared cache. Set the Helm value cache.varnish.enabled"
          case len(toStringSlice(spec.cache.varyHeaders) | filter(name => regex_search(name, unusableHeader))) > 0:
            return "spec.cache.varyHeaders is invalid. Use header names that do not start with X-Haptic-"
          case backend.hashKey and backend.loadBalancing:
            return "spec.backend has both hashKey and loadBalancing. Remove one"
          case backend.maxConnections and backend.maxTotalConnections:
            return "spec.backend has both maxConnections and maxTotalConnections. Remove one"
          }
          if message := identityHeaderError(authentication); message != "" {
            return message
          }
          return rateLimitError(spec, s)
        }
      %%}
