# An Ingress can do without the login of its host's defaults. read.yaml then reads that login into `a.skippedLogin`, a
# context of its own, so the Ingress's own guards and the cluster's apply as if the host had none.
templatingSettings:
  extraContext:
    annotationSettings:
      skip-host-login:
        feature: hosts
        type: bool
        doc: Inherits no password, API key, JWT, OIDC login or auth service from `host-defaults`. Other access checks
          stay.

templateSnippets:
  # Inherits: a
  annotation-policy-012-skipped-login:
    template: |
      {%%-
        if a.skippedLogin {
          show render "annotation-skipped-login" inherit_context
        }
      -%%}

  # The pods may trust the login's identity headers on every path, so clients still cannot send them. If their names
  # cannot be read, the route is closed.
  # Inherits: a
  annotation-skipped-login:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-oidc-client" for ReadOIDCClient -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        var login map[string]any = a.skippedLogin
        skipped := login.settings
        headers := []string{tostring(skipped["api-key-consumer-header"])}
        headers = append(headers, toStringSlice(skipped["auth-headers-succeed"])...)
        if skipped["oauth"] {
          standard := extraContext.annotationSettings["oauth"].defaults["oauth-headers"]
          headers = append(headers, toStringSlice(skipped["oauth-headers"] | fallback(standard))...)
        }
        for pair in toStringSlice(skipped["jwt-forward-claims"]) {
          headers = append(headers, regexp(`^.*:`).ReplaceAll(pair, ""))
        }
        if skipped["sso-auth"] {
          client, problem := ReadOIDCClient("", a.object.metadata.namespace, SecretData(login, "sso-auth"))
          if problem != "" {
            UnusableSecret(login, "sso-auth", "OIDC client")
          }
          headers = append(headers, "x-auth-request-*")
          headers = append(headers, toStringSlice(map_extract(client.Claims, "header"))...)
          tokenHeaders := []string{client.TokenHeader, client.IDTokenHeader}
          headers = append(headers, (tokenHeaders | reject(each => each == "authorization"))...)
        }
        a["closed"] = a.closed or login.closed
        const framing = `(?i)^(host|connection|content-length|transfer-encoding|keep-alive|upgrade|te|trailer|expect)$`
        if names := headers | reject(each => each == "" or regex_search(each, framing)); names {
          show Filter("skipped_login", toLower(join(names, " ")))
        }
      -%%}
