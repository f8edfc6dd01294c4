# Constructors for guards. Text fields that may contain $variables are marked as templates.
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
          // "required" or "optional".
          Mode string
          SubjectPattern string
          // A template.
          ErrorPage string
          // Sends the whole certificate to the pod.
          Forward bool
        }

        var ClientCertificateStep = func(c ClientCertificate) string {
          return Filter("client_certificate", c.CA, c.Mode, c.SubjectPattern, c.ErrorPage, c.Forward)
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
          // Only 200 allows a request, instead of any 2xx.
          Strict bool
        }

        var ExternalAuthStep = func(auth ExternalAuth) string {
          fields := []any{
            auth.Backend, auth.Method, auth.Authority, auth.Path, auth.SignIn,
            join(auth.Forwarded, " "), join(auth.Identity, " "), join(auth.Relayed, " "),
          }
          for name, value := range auth.Headers {
            fields = append(fields, name, value)
          }
          if auth.Strict {
            return Filter("strict_auth", fields...)
          }
          return Filter("external_auth", fields...)
        }
      %%}
