# The step that verifies JSON Web Tokens, and its keys. route-tokens.lua sends a token and a key's id to the frontend
# route-checks, which answers with the result of HAProxy's converter, or without one if the key is not loaded.
templateSnippets:
  util-route-token-keys:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-rules" for Rule -%}
      {%%
        // Makes a PEM public key available to route-tokens.lua, and returns its id.
        var publishKey = func(algorithm string, pem string) string {
          id := algorithm + "-" + sha256(pem)[:32]
          if capabilities.supports_runtime_jwt_keys {
            // The agent loads the key into a running worker, so only the next worker needs the line.
            Rule("token-keys", "load crt " + fileRegistry.Register("jwt-key", id, pem) + " jwt on # haptic:deferred")
            return id
          }
          // jwt_verify knows only the files that a rule names, so adding a key reloads.
          file := fileRegistry.Register("sensitive-file", "jwt-" + id + ".pem", pem, false)
          verify := sprintf("set-var(txn.verified) http_auth_bearer,jwt_verify(%s,%s)", algorithm, file)
          Rule("checks", sprintf("http-request %s if { req.fhdr(x-key) -m str %s } # haptic:removable", verify, id))
          return id
        }

        type JWT struct {
          Algorithm string
          // From jwt_keys. Without any, the check answers 503.
          Keys []map[string]string
          // Where the keys come from, for `haptic explain`.
          Source string
          Issuer, Audience string
          // In seconds: how long before nbf and after exp a token is accepted.
          Early, Late int
          // Each is a claim's name, or else several names separated by spaces or commas.
          RequiredClaims []string
          Scopes []string
          // As CLAIM:HEADER.
          ForwardedClaims []string
          // If there are any, the claim must have one of them.
          Groups []string
          GroupsClaim string
          // The challenge names the OAuth resource metadata at this path.
          MetadataPath string
          // Forwards a list with commas between its items, instead of as JSON.
          JoinsLists bool
        }

        var JWTStep = func(jwt JWT) string {
          // A key is ID or ID:DIGEST OF ITS KID.
          ids, forwarded, headers := []string{}, []string{}, []string{}
          for key in jwt.Keys {
            id := publishKey(jwt.Algorithm, key["pem"])
            if key["id"] != "" {
              id += ":" + sha256(key["id"])[:8]
            }
            ids = append(ids, id)
          }
          for pair in jwt.ForwardedClaims {
            parts := regexp(`^(.+):(.+)$`).FindSubmatch(pair)
            entry := queryEscape(parts[1]) + ":" + parts[2]
            if jwt.JoinsLists {
              entry += ","
            }
            forwarded, headers = append(forwarded, entry), append(headers, parts[2])
          }
          required := jwt.RequiredClaims | map(name => queryEscape(name))
          fields := []any{
            jwt.Algorithm, join(ids, " "), jwt.Source, jwt.Issuer, jwt.Audience, jwt.Early, jwt.Late,
            join(required, " "), join(jwt.Scopes, " "), join(forwarded, " "), join(headers, " "),
            jwt.MetadataPath, jwt.GroupsClaim,
          }
          for group in jwt.Groups {
            fields = append(fields, group)
          }
          return Filter("jwt", fields...)
        }
      %%}

  global-top-220-token-keys:
    template: |
      {% if capabilities.supports_runtime_jwt_keys %}

      crt-store
      {{ incremental_ranked_fragments("routes", "route-rules/token-keys") }}
      {% end %}

  route-checks-tokens:
    template: |
      {{ incremental_ranked_fragments("routes", "route-rules/checks") }}
      {% if capabilities.supports_runtime_jwt_keys %}
          {% file := replace(pathResolver.GetPath("KEY_ID", "jwt-key"), "KEY_ID", "%[req.fhdr(x-key)]") %}
          acl token path /token
          http-request set-var(txn.algorithm) req.fhdr(x-key),field(1,-) if token
          http-request set-var-fmt(txn.key) {{ file }} if token
          http-request set-var(txn.verified) http_auth_bearer,jwt_verify_cert(txn.algorithm,txn.key) if token
      {% end %}
          http-request return status 204 hdr x-verified %[var(txn.verified)] if { path /token }
