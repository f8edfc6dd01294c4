# The parts of a route's spec that ../records.yaml leaves as `any`. The Gateway API reference explains their fields.
templateSnippets:
  util-gateway-route-spec:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // `method` is a string in an HTTPRoute, and a GRPCMethod in a GRPCRoute.
        type RouteMatch record { path ValueMatch; headers, queryParams []ValueMatch; method any }
        type ValueMatch record { type, name, value string }
        type GRPCMethod record { type, service, method string }

        type Timeouts record { request, backendRequest string }
        type Retry record { attempts int; backoff string; codes []int }

        // A requestRedirect or urlRewrite filter.
        type URLFilter record { scheme, hostname string; port, statusCode int; path PathModifier }
        type PathModifier record { type, replaceFullPath, replacePrefixMatch string }

        type CORSFilter record {
          allowOrigins, allowMethods, allowHeaders, exposeHeaders []string
          allowCredentials bool
          maxAge int
        }

        type MirrorFilter record { backendRef BackendRef; percent int; fraction Fraction }
        type Fraction record { numerator, denominator int }

        // validate.yaml checks forwardBody.maxSize, which may be no number.
        type AuthFilter record { protocol string; backendRef BackendRef; http, grpc AuthRequest; forwardBody any }
        type AuthRequest record { path string; allowedHeaders, allowedResponseHeaders []string }

        // A route without spec.rules has one empty rule.
        var RulesOf = func(route RouteObject) []RouteRule {
          return fallback(route.spec.rules, []any{nil})
        }
      %%}
