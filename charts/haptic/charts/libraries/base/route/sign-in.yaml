# OpenID Connect sign-in. route-sign-in.lua checks sessions, and asks the sidecar `haptic sign-in` for everything else.
# docs/development/formats.md has the contract. annotation-sign-in.map is sensitive:
#   ID                 KEY…;SHARED KEY…;COOKIE DOMAIN,SETTINGS   keys in hex; the sidecar's settings as base64 of JSON
#   ID/CALLBACK PATH   1
#   session/SESSION    ID                                        one of the clients that share this session
#   session/SESSION/N  ID                                        each of them, from 1, if they have a cookie domain
#   host/HOST          ID                                        the client of the host's oldest route with sign-in
#   host/HOST/ID       1                                         each client of the host, which may be *.DOMAIN or *
templatingSettings:
  extraContext:
    # The Helm chart sets these from signIn.
    ssoAuth: {enabled: false, allowedIssuers: [], cookieDomains: []}

templateSnippets:
  util-route-sign-in:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // A client of a provider.
        type OIDCClient struct {
          // Such as "Secret NAMESPACE/NAME". It stays the same when the secrets change.
          Name string
          // Equal clients of one namespace share their sessions. Without a namespace, the client shares none.
          Namespace string
          Issuer, ID, Secret, Scopes, GroupsClaim, CallbackPath string
          // The first seals new sessions.
          CookieSecrets []string
          // Maps with `claim` and `header`.
          Claims []any
          PassToken bool
          LifetimeSeconds int
          AuthMethod, CookieDomain string
          // In lower case.
          TokenHeader, IDTokenHeader string
          // A named provider's settings for the sidecar, and keepsCommaItems for the lists among Claims.
          Provider map[string]any
        }

        // The user needs an entry of each list that has any, and a value of each claim.
        type AllowedUsers struct {
          Groups []string
          // Addresses or @domains.
          Emails []string
          // "HEADER CLAIM VALUE", with the lower-case header of an extracted claim.
          ClaimValues []string
        }

        var sealingKeys = func(client OIDCClient, scope string) []string {
          return client.CookieSecrets | map(secret => sha256(hmacSHA256(scope, secret)))
        }

        // Clients with the same text share their sessions.
        var sharedScopeOf = func(client OIDCClient, tokenHeader string) string {
          owner, provider := client.Namespace, client.Provider
          if owner == "" {
            owner = client.Name
          }
          scope := toJSON([]any{
            "haptic-sso-2", owner, client.Issuer, client.ID, sort_strings(toSlice(split(client.Scopes, " "))),
            client.GroupsClaim, client.Claims, client.PassToken, tokenHeader, client.IDTokenHeader,
            client.LifetimeSeconds, client.CookieDomain, provider.tenants, provider.trustEmails, provider.parameters,
          })
          if provider.keepsCommaItems {
            scope += " keep-comma-items"
          }
          return scope
        }

        // Publishes the client's entries of the map, and returns its ID.
        var publishClient = func(client OIDCClient) string {
          id, provider := sha256(client.Name)[:16], client.Provider
          // A session ends when a setting changes that has decided its content.
          sessionKeys := sealingKeys(client, toJSON([]any{
            "haptic-sso-1", client.Name, client.Issuer, client.ID, client.GroupsClaim, client.Claims, client.PassToken,
          }))
          tokenHeader := "x-auth-request-access-token"
          if client.TokenHeader != "" {
            tokenHeader = client.TokenHeader
          }
          sharedKeys := sealingKeys(client, sharedScopeOf(client, tokenHeader))
          for i, key := range sharedKeys {
            session := sha256(key)[:16]
            MapEntry("annotation-sign-in.map", "session/" + session, id, sprintf("%d %s", i, id))
            if client.CookieDomain != "" {
              member := session + " " + id
              shared.PublishRanked("domain-sessions", member, member, member)
            }
          }
          settings := toJSON(map[string]any{
            "id": id, "name": client.Name, "issuer": client.Issuer, "clientId": client.ID,
            "clientSecret": client.Secret, "keys": sessionKeys, "scopes": client.Scopes,
            "groupsClaim": client.GroupsClaim, "claims": client.Claims, "passToken": client.PassToken,
            "callbackPath": client.CallbackPath, "lifetimeSeconds": client.LifetimeSeconds, "sharedKeys": sharedKeys,
            "cookieDomain": client.CookieDomain, "tokenHeader": tokenHeader, "idTokenHeader": client.IDTokenHeader,
            "authMethod": client.AuthMethod, "provider": provider, "keepsCommaItems": provider.keepsCommaItems == true,
          })
          slots := sprintf("%s;%s;%s", join(sessionKeys, " "), join(sharedKeys, " "), client.CookieDomain)
          MapEntry("annotation-sign-in.map", id, slots + "," + base64(settings), id)
          MapEntry("annotation-sign-in.map", id + client.CallbackPath, "1", id)
          return id
        }

        // Publishes the client, and returns the step that requires a session of an allowed user.
        var RestrictedSignInStep = func(client OIDCClient, allowed AllowedUsers) string {
          headers := append(toStringSlice(map_extract(client.Claims, "header")), "x-auth-request-*")
          // A session overwrites Authorization. A client that passes with its own bearer token keeps that.
          tokenHeaders := []string{client.TokenHeader, client.IDTokenHeader}
          headers = append(headers, (tokenHeaders | reject(each => each == "" or each == "authorization"))...)
          fields := append([]any{publishClient(client), join(headers, " ")}, toSlice(allowed.Groups)...)
          // An empty field separates the lists.
          if allowed.Emails or allowed.ClaimValues {
            fields = append(append(fields, ""), toSlice(allowed.Emails | map(each => toLower(each)))...)
          }
          if allowed.ClaimValues {
            fields = append(append(fields, ""), toSlice(allowed.ClaimValues)...)
          }
          return Filter("sign_in", fields...)
        }
      %%}

  util-sign-in-hosts:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%
        // Tells sign-out which clients a host's routes use.
        var PublishSignInHosts = func(hosts []string, steps string, rank string) {
          for step in regexp(`(?:^|!)sign_in,(\w+)`).FindAllSubmatch(steps, -1) {
            for host in hosts {
              key := "host/" + host
              if host == "" {
                key = "host/*"
              }
              MapEntry("annotation-sign-in.map", key, step[1], rank + " " + step[1])
              MapEntry("annotation-sign-in.map", key + "/" + step[1], "1", step[1])
            }
          }
        }
      %%}

  global-settings-410-sign-in:
    template: |
      {%%-
        if extraContext.ssoAuth.enabled {
          show render "sign-in-script"
        }
      -%%}

  # Writes annotation-sign-in.map, and loads the script.
  sign-in-script:
    template: |
      {%- import "util-internal-socket" for InternalSocket -%}
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        const name = "annotation-sign-in.map"
        members, counts := "", map[string]int{}
        for member in sort_strings(incremental_values("routes", "domain-sessions")) {
          session, id := member[:16], member[17:]
          counts[session] += 1
          members += sprintf("session/%s/%d %s\n", session, counts[session], id)
        }
        clients := RegisterMap(name, incremental_ranked_text_fragment("routes", name) + members, false)
        planRegistry.SensitiveMap(clients)
        planRegistry.MapFields(name, map[string]any{})
        show LoadLua("route-sign-in.lua", render "route-sign-in.lua", clients, InternalSocket("sign-in"))
      -%%}

  # Browsers send the cookies to all paths of the host, which may belong to other tenants. So no route gets them.
  frontend-extra-005-sign-in:
    template: |
      {% if extraContext.ssoAuth.enabled %}
          {% const withoutOwn = `regsub('(?<![^; ])(__Host-|__Secure-)?haptic-sso-[^;]*;? *','',g),rtrim('; ')` %}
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
