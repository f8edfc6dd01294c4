# Constructors for the steps that change, redirect or distribute requests. A template may contain $variables.
templateSnippets:
  util-route-headers:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%
        type Header struct {
          // "set", "add" or "remove".
          Operation string
          // "request" or "response".
          Side string
          Name, Value string
          IsTemplate bool
        }

        var HeaderStep = func(header Header) string {
          name := header.Operation + "_" + header.Side + "_header"
          if header.Operation == "remove" {
            return Filter(name, header.Name)
          }
          if header.IsTemplate and (header.Value contains "$" or header.Value == "") {
            return Filter("header", name, header.Name, header.Value)
          }
          return Filter(name, header.Name, header.Value)
        }

        var RequestIDStep = func(header string, keepInbound bool) string {
          return Filter("request_id", header, keepInbound)
        }

        // The mode is a value of txn.xff_mode.
        var ForwardedForStep = func(mode string) string {
          return Filter("forwarded_for", mode)
        }

        // Logs the values of HAProxy samples, up to this length.
        var CaptureStep = func(length int, samples []string) string {
          return Filter("capture", length, join(samples, " "))
        }

        // Replaces text in a response. The target is "cookie_domain", "cookie_path" or "location".
        var ResponseRewriteStep = func(target string, from string, to string) string {
          return Filter(target, from, to)
        }

        type CORS struct {
          // With * wildcards.
          Origins []string
          OriginPattern string
          Methods, Headers, ExposedHeaders []string
          Credentials bool
          MaxAge int
          // Sends all headers with every response, and "*" as it is. A wildcard in an origin is one label.
          IsStatic bool
        }

        var corsList = func(values []string) string {
          if values contains "*" {
            return "*"
          }
          return join(values, ", ")
        }

        var CORSStep = func(cors CORS) string {
          methods, headers, exposed := corsList(cors.Methods), corsList(cors.Headers), corsList(cors.ExposedHeaders)
          origins := join(cors.Origins, " ")
          if cors.IsStatic {
            methods, headers = join(cors.Methods, ", "), join(cors.Headers, ",")
            exposed = join(cors.ExposedHeaders, ",")
            return Filter("static_cors", origins, methods, headers, exposed, cors.Credentials, cors.MaxAge)
          }
          return Filter("cors", origins, methods, headers, exposed, cors.Credentials, cors.MaxAge, cors.OriginPattern)
        }
      %%}

  util-route-paths:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%
        var SetPathStep = func(path string) string {
          return Filter("set_path", path)
        }

        // The prefix is the normalized one that the route matched.
        var ReplacePrefixStep = func(prefix string, replacement string) string {
          return Filter("replace_prefix", trimSuffix(prefix, "/"), trimRight(replacement, "/"))
        }

        type Rewrite struct {
          Pattern string
          // A template that replaces the path if the pattern matches anywhere in it.
          Target string
          // Matches only at the start of the path, and keeps what follows the match.
          KeepRest bool
        }

        var RewriteStep = func(rewrite Rewrite) string {
          return Filter("rewrite", rewrite.Pattern, rewrite.Target, rewrite.KeepRest)
        }

        // Empty fields keep the request's value.
        type Redirect struct {
          Status int
          Scheme, Host, Port string
          // A template to use instead of the other fields.
          Location string
        }

        var RedirectStep = func(redirect Redirect) string {
          if redirect.Location != "" {
            return Filter("redirect_url", redirect.Status, redirect.Location)
          }
          return Filter("redirect", redirect.Status, redirect.Scheme, redirect.Host, redirect.Port)
        }

        // Redirects requests for / only.
        var RootRedirectStep = func(location string) string {
          return Filter("root_redirect", location)
        }

        var HTTPSRedirectStep = func(status int, port int) string {
          return Filter("https_redirect", status, port)
        }

        // Provides the groups $1 to $9 to the templates of the chain.
        var GroupsStep = func(pattern string) string {
          return Filter("groups", pattern)
        }

        // Provides $service_name and $service_port.
        var ServiceStep = func(name string, port string) string {
          return Filter("service", name, port)
        }
      %%}

  util-route-backends:
    template: |
      {%- import "util-error-hop-rules" for ErrorHopRules, IsErrorHopPreloaded -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-rules" for Rule -%}
      {%%
        type Response struct { Status int; Body, ContentType string }

        var RespondStep = func(response Response) string {
          return Filter("respond", response.Status, response.Body, response.ContentType)
        }

        // Serves a fixed body at one path, and lets other requests continue.
        var DocumentStep = func(path string, body string, contentType string) string {
          return Filter("document", path, body, contentType)
        }

        type Choice struct { Weight int; Backend, Steps string }

        // Chooses one backend at random, by weight, and runs its steps.
        var SplitStep = func(choices []Choice) string {
          fields, total := []any{}, 0
          for choice in choices {
            fields = append(fields, choice.Weight, choice.Backend, choice.Steps)
            total += choice.Weight
          }
          return Filter("split_backends", append([]any{total}, fields...)...)
        }

        // The header decides first, then the cookie, then the weight.
        type Canary struct {
          Backend string
          Header, HeaderValue, HeaderPattern, Cookie string
          Weight, TotalWeight int
          // Keeps a client on its side of the split.
          StickyCookie string
          // With this, a choice by header or cookie lasts too. It is the sticky cookie's value for the canary.
          Pin string
        }

        var CanaryStep = func(canary Canary) string {
          fields := []any{
            canary.Backend, canary.Header, canary.HeaderValue, canary.HeaderPattern, canary.Cookie,
            canary.Weight, canary.TotalWeight, canary.StickyCookie,
          }
          if canary.Pin != "" {
            fields = append(fields, canary.Pin)
          }
          return Filter("canary", fields...)
        }

        type Mirror struct { Backend string; Numerator, Denominator int }

        var MirrorStep = func(mirror Mirror) string {
          return Filter("mirror", mirror.Backend, mirror.Numerator, mirror.Denominator)
        }

        // The key is a template.
        var HashKeyStep = func(key string) string {
          return Filter("hash_key", key)
        }

        // Serves requests while the route's backend has no endpoint.
        // `service` is the route's own Service, for the header X-Service-Name.
        var FallbackStep = func(backend string, service ...string) string {
          return Filter("fallback", backend, join(service, ""))
        }

        type ErrorPages struct {
          // Provides the pages. Without it, they are plain ones.
          Backend string
          Statuses []string
          // The route's Service, for the header X-Service-Name.
          Service string
        }

        // Returns the steps that replace the responses with these statuses, and publishes the rules that they need.
        var ErrorPagesSteps = func(pages ErrorPages) string {
          if pages.Backend != "" {
            for rule in ErrorHopRules() {
              if not IsErrorHopPreloaded() {
                Rule(rule.Place, rule.Line)
              }
            }
          } else {
            for status in pages.Statuses {
              page := "status " + status + " content-type text/html lf-string %[var(txn.reply_body)]"
              condition := "edits_response { var(txn.route_state) -m str " + status + " }"
              Rule("response", "http-response return " + page + " if " + condition + " # haptic:no-guard")
            }
          }
          steps := Filter("error_pages", pages.Backend, join(pages.Statuses, " "), pages.Service)
          if pages.Statuses contains "503" and pages.Backend != "" and pages.Service != "" {
            steps += Filter("require_endpoints")
          }
          return steps
        }
      %%}
