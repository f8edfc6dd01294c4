# Lets an Ingress do without the login of its host's defaults. ../../read.yaml then reads that login into
# `skippedLogin`, a separate set of annotations, so the Ingress's own guards and the cluster's apply as if the host had
# none.
templatingSettings:
  extraContext:
    annotationSettings:
      skip-host-login:
        feature: hosts
        type: bool
        doc: Inherits no password, API key, JWT, OIDC login or auth service from `host-defaults`. Other access checks
          stay.

templateSnippets:
  # The pods may trust the login's identity headers on every path, so clients still must not send them.
  # Inherits: routeContext
  annotation-policy-012-skipped-login:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-skipped-login" for BuildSkippedLogin -%}
      {%%-
        if routeContext.annotations.skippedLogin {
          show BuildSkippedLogin(routeContext.annotations)
        }
      -%%}

  util-skipped-login:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-oidc-client" for ReadOIDCClient -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // HTTP itself needs these.
        const framing = `(?i)^(host|connection|content-length|transfer-encoding|keep-alive|upgrade|te|trailer|expect)$`

        // The headers that an OIDC login sets. Clients may still send their own Authorization header.
        var oidcHeaders = func(login Annotations, namespace string) []string {
          client, problem := ReadOIDCClient("", namespace, SecretData(login, "sso-auth"))
          if problem != "" {
            UnusableSecret(login, "sso-auth", "OIDC client")
          }
          headers := append([]string{"x-auth-request-*"}, toStringSlice(map_extract(client.Claims, "header"))...)
          tokenHeaders := []string{client.TokenHeader, client.IDTokenHeader} | reject(name => name == "authorization")
          return append(headers, tokenHeaders...)
        }

        // The headers in which the login would tell pods who the client is.
        var identityHeaders = func(login Annotations, namespace string) []string {
          skipped := login.settings
          headers := []string{tostring(skipped["api-key-consumer-header"])}
          headers = append(headers, toStringSlice(skipped["auth-headers-succeed"])...)
          if skipped["oauth"] {
            defaults := extraContext.annotationSettings["oauth"].defaults["oauth-headers"]
            headers = append(headers, toStringSlice(skipped["oauth-headers"] | fallback(defaults))...)
          }
          for claimAndHeader in toStringSlice(skipped["jwt-forward-claims"]) {
            headers = append(headers, regexp(`^.*:`).ReplaceAll(claimAndHeader, ""))
          }
          if skipped["sso-auth"] {
            headers = append(headers, oidcHeaders(login, namespace)...)
          }
          return headers
        }

        // Returns the step that removes those headers. If their names cannot be read, the route is closed.
        var BuildSkippedLogin = func(annotations Annotations) string {
          var login Annotations = annotations.skippedLogin
          headers := identityHeaders(login, annotations.object.metadata.namespace)
          annotations.closed = annotations.closed or login.closed
          removable := headers | reject(name => name == "" or regex_search(name, framing))
          if not removable {
            return ""
          }
          return Filter("skipped_login", toLower(join(removable, " ")))
        }
      %%}
