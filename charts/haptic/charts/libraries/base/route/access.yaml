# Builds the steps that can reject a request: address lists, request checks, client certificates and external auth.
# A template is a text that may contain $variables.
templateSnippets:
  util-route-access:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%
        // Takes the client's address from a header.
        var ClientHeaderStep = func(name string) string {
          return Filter("client_header", name)
        }

        // The list is an id from AddressList.
        var DenyStep = func(list string) string {
          return Filter("deny", list)
        }

        // An access check, like the authentication steps.
        var AllowStep = func(list string) string {
          return Filter("allow", list)
        }

        // Runs the access checks before it. With "any", one of them must pass, otherwise all.
        var AuthorizeStep = func(satisfy string) string {
          return Filter("authorize", satisfy)
        }

        // Zero values are not checked.
        type RequestShape struct {
          MaxBodySize int
          Methods, RequiredHeaders, ContentTypes []string
        }

        var RequestShapeSteps = func(shape RequestShape) string {
          steps := ""
          if shape.MaxBodySize > 0 {
            steps += Filter("body_size", shape.MaxBodySize)
          }
          if shape.Methods {
            steps += Filter("allowed_methods", toUpper(join(shape.Methods, " ")))
          }
          if shape.RequiredHeaders {
            steps += Filter("require_headers", toLower(join(shape.RequiredHeaders, " ")))
          }
          if shape.ContentTypes {
            steps += Filter("require_content_type", toLower(join(shape.ContentTypes, " ")))
          }
          return steps
        }

        type ClientCertificate struct {
          // The id under which the handshake's CA was published.
          CA string
          // "required", "optional", or "optional_no_ca", which also passes on a certificate of an unknown issuer.
          Mode string
          SubjectPattern string
          // A template.
          ErrorPage string
          // Sends the whole certificate to the pod.
          Forward bool
        }

        var ClientCertificateStep = func(check ClientCertificate) string {
          return Filter(
            "client_certificate", check.CA, check.Mode, check.SubjectPattern, check.ErrorPage, check.Forward,
          )
        }

        type ExternalAuth struct {
          // Without a backend, the request is routed by its host and path.
          Backend string
          // "*" repeats the client's.
          Method string
          // Templates.
          Authority, Path, SignIn string
          // Header names with wildcards: from the client to the auth service, from there to the pod, and from a
          // rejection to the client. A rejection is relayed only if the last is set.
          Forwarded, Identity, Relayed []string
          // Further request headers by lower-case name. The values are templates.
          Headers map[string]string
          // Gateway API's rules. Only 200 allows a request, instead of any 2xx. The Identity "*" copies no header, and
          // removes those of the response from the request.
          Strict bool
          // Sends the client's body. A larger one gets 413.
          MaxBodySize int
          // Calls Envoy's authorization API. Method, Path, Relayed and Strict do not apply, and Authority is literal.
          GRPC bool
        }

        var ExternalAuthStep = func(auth ExternalAuth) string {
          step, fields := "external_auth", []any{auth.Backend}
          forwarded, identity, relayed := join(auth.Forwarded, " "), join(auth.Identity, " "), join(auth.Relayed, " ")
          http := []any{auth.Method, auth.Authority, auth.Path, auth.SignIn, forwarded, identity, relayed}
          switch {
          case auth.GRPC:
            step = "grpc_auth"
            fields = append(fields, auth.MaxBodySize, auth.Authority, auth.SignIn, forwarded, identity)
          case auth.MaxBodySize > 0:
            step = "body_auth"
            fields = append(append(fields, auth.MaxBodySize, auth.Strict), http...)
          case auth.Strict:
            step = "strict_auth"
            fields = append(fields, http...)
          default:
            fields = append(fields, http...)
          }
          for name, value := range auth.Headers {
            fields = append(fields, name, value)
          }
          return Filter(step, fields...)
        }

        // Why an auth service cannot get bodies of this size, or "".
        var BodySizeWarning = func(size int) string {
          room := toint(extraContext.buffers.size) - toint(extraContext.buffers.reserve)
          if size <= room {
            return ""
          }
          problem := sprintf("a request gets 413 once its headers and body exceed HAProxy's buffer of %d bytes", room)
          return problem + ". Lower the limit, or raise extraContext.buffers.size"
        }
      %%}
