# OpenID Connect sign-in. route-sign-in.lua checks sessions, and asks the sidecar `haptic sign-in` for everything else.
# ADR 39 has the contract. annotation-sign-in.map is sensitive:
#   ID                 KEY KEY…,SETTINGS   the session keys in hex, and the sidecar's settings as base64 of JSON
#   ID/CALLBACK PATH   1
templatingSettings:
  extraContext:
    # The Helm chart sets these from signIn.
    ssoAuth: {enabled: false, allowedIssuers: []}

templateSnippets:
  util-route-sign-in:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // A client of a provider. Routes with the same one share their sessions.
        type OIDCClient struct {
          // Such as "Secret NAMESPACE/NAME". It decides the names of the cookies.
          Name string
          Issuer, ID, Secret, Scopes, GroupsClaim, CallbackPath string
          // The first seals new sessions.
          CookieSecrets []string
          // Maps with `claim` and `header`.
          Claims []any
          PassToken bool
          LifetimeSeconds int
        }

        // If there are groups, the user must have one of them. The same holds for `emails`: addresses or @domains.
        var SignInStep = func(client OIDCClient, groups []string, emails ...string) string {
          id := sha256(client.Name)[:16]
          // A session ends when a setting changes that has decided its content.
          scope := toJSON([]any{
            "haptic-sso-1", client.Name, client.Issuer, client.ID, client.GroupsClaim, client.Claims, client.PassToken,
          })
          sessionKeys := client.CookieSecrets | map(secret => sha256(hmacSHA256(scope, secret)))
          settings := toJSON(map[string]any{
            "id": id, "name": client.Name, "issuer": client.Issuer, "clientId": client.ID,
            "clientSecret": client.Secret, "keys": sessionKeys, "scopes": client.Scopes,
            "groupsClaim": client.GroupsClaim, "claims": client.Claims, "passToken": client.PassToken,
            "callbackPath": client.CallbackPath, "lifetimeSeconds": client.LifetimeSeconds,
          })
          MapEntry("annotation-sign-in.map", id, join(sessionKeys, " ") + "," + base64(settings), id)
          MapEntry("annotation-sign-in.map", id + client.CallbackPath, "1", id)
          headers := append(toStringSlice(map_extract(client.Claims, "header")), "x-auth-request-*")
          fields := append([]any{id, join(headers, " ")}, toSlice(groups)...)
          if emails {
            fields = append(append(fields, ""), toSlice(emails | map(each => toLower(each)))...)
          }
          return Filter("sign_in", fields...)
        }
      %%}

  global-settings-410-sign-in:
    template: |
      {%%-
        if extraContext.ssoAuth.enabled {
          show render "sign-in-script"
        }
      -%%}

  sign-in-script:
    template: |
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        const name = "annotation-sign-in.map"
        clients := RegisterMap(name, incremental_ranked_text_fragment("routes", name), false)
        planRegistry.SensitiveMap(clients)
        planRegistry.MapFields(name, map[string]any{})
        show LoadLua("route-sign-in.lua", render "route-sign-in.lua", clients, InternalSocket("sign-in"))
      -%%}

  # Browsers send the cookies to all paths of the host, which may belong to other tenants. So no route gets them.
  frontend-extra-005-sign-in:
    template: |
      {% if extraContext.ssoAuth.enabled %}
          {% const withoutOwn = `regsub('(?<![^; ])(__Host-)?haptic-sso-[^;]*;? *','',g),rtrim('; ')` %}
          acl has_sign_in_cookies var(txn.sign_in_cookies) -m found
          http-request lua.join_cookies if { req.fhdr(cookie,2) -m found }
          http-request set-var(txn.sign_in_cookies) req.fhdr(cookie) if { req.fhdr(cookie) -m sub haptic-sso- }
          http-request set-header cookie "%[var(txn.sign_in_cookies),{{ withoutOwn }}]" if has_sign_in_cookies
          http-request del-header cookie if has_sign_in_cookies { req.fhdr(cookie) -m len 0 }
      {% end %}

  # These requests replace their route's steps, and need no route. An application keeps its own callback at the same
  # path, because its `state` differs.
  frontend-routing-owner-400-sign-in:
    template: |
      {% if extraContext.ssoAuth.enabled %}
          {% clients := pathResolver.GetPath("annotation-sign-in.map", "map") %}
          {% isCallback := "{ url_param(state),field(2,.),concat(,txn.path),map_str(" + clients + ") -m found }" %}
          {% set := "http-request set-var(txn.path_match) str(BACKEND:internal_error:::" %}
          {{ set }}sign_in_callback!:a) if { url_param(state) -m beg haptic-sso. } {{ isCallback }}
          {{ set }}sign_out!:a) if { var(txn.path) -m str /.haptic/sign-out }
      {% end %}
