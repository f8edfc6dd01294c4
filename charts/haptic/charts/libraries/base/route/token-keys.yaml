# The step that verifies JSON Web Tokens, and its keys. Before 3.4, route-tokens.lua sends a token and a key's id to the
# frontend route-checks, which answers with the result of HAProxy's converter, or without one if the key is not loaded.
templateSnippets:
  util-route-token-keys:
    template: |
      {%- import "util-route-filters" for Filter, Step -%}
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

        // Publishes the keys that jwt_keys has found. Returns a word for each: ID, or ID:DIGEST OF ITS KID.
        var publishKeys = func(algorithm string, found []map[string]string) string {
          ids := []string{}
          for key in found {
            id := publishKey(algorithm, key["pem"])
            if key["id"] != "" {
              id += ":" + sha256(key["id"])[:8]
            }
            ids = append(ids, id)
          }
          return join(ids, " ")
        }

        var encodeList = func(items []string) string {
          return join(items | map(item => queryEscape(item)), " ")
        }

        // Its keys verify only the tokens of its issuers. JWT describes the other fields.
        type TokenProvider struct {
          Algorithm, Source string
          Keys []map[string]string
          Issuers []string
          Audience, AudienceClaim string
          // Addresses count whatever email_verified says.
          TrustsEmails bool
        }

        var encodeProvider = func(provider TokenProvider) string {
          return encodeList([]string{
            provider.Algorithm, publishKeys(provider.Algorithm, provider.Keys), provider.Source,
            join(provider.Issuers, " "), provider.Audience, provider.AudienceClaim, tostring(provider.TrustsEmails),
          })
        }

        type JWT struct {
          Algorithm string
          // From jwt_keys. Without any, the check answers 503.
          Keys []map[string]string
          // Where the keys come from, for `haptic explain`. An unknown kid refreshes a URL, given without its query.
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
          // They replace Algorithm, Keys and Audience.
          Providers []TokenProvider
          // As CLAIM=VALUE. Each claim needs one of its values.
          ClaimValues []string
          // Addresses, and domains as @DOMAIN. If there are any, the verified address must match one.
          Emails []string
          // Where the token is. The default is the Authorization header.
          Header, Cookie string
        }

        // Publishes the keys, and returns the step jwt, or extended_jwt if that one lacks a field.
        var JWTStep = func(jwt JWT) string {
          forwarded, headers := []string{}, []string{}
          for pair in jwt.ForwardedClaims {
            parts := regexp(`^(.+):(.+)$`).FindSubmatch(pair)
            claim, header := parts[1], parts[2]
            entry := queryEscape(claim) + ":" + header
            if jwt.JoinsLists {
              entry += ","
            }
            forwarded = append(forwarded, entry)
            headers = append(headers, header)
          }
          fields := []any{
            jwt.Algorithm, publishKeys(jwt.Algorithm, jwt.Keys), jwt.Source, jwt.Issuer, jwt.Audience,
            jwt.Early, jwt.Late,
            encodeList(jwt.RequiredClaims), join(jwt.Scopes, " "), join(forwarded, " "), join(headers, " "),
            jwt.MetadataPath, jwt.GroupsClaim,
          }
          for group in jwt.Groups {
            fields = append(fields, group)
          }
          if not (jwt.Providers or jwt.ClaimValues or jwt.Emails or jwt.Header or jwt.Cookie) {
            return Filter("jwt", fields...)
          }
          header := toLower(jwt.Header)
          if header == "" {
            header = "authorization"
          }
          providers := join(jwt.Providers | map(provider => encodeProvider(provider)), ";")
          extras := []any{header, jwt.Cookie, providers, encodeList(jwt.ClaimValues), toLower(join(jwt.Emails, " "))}
          return Filter("extended_jwt", append(extras, fields...)...)
        }

        // Whether the step passes only requests with a token in the Authorization header.
        var NeedsBearerHeader = func(step Step) bool {
          return step.Name == "jwt" or hasPrefix(step.Text, "extended_jwt,authorization,,")
        }
      %%}

  global-top-220-token-keys:
    template: |
      {% if capabilities.supports_runtime_jwt_keys %}

      crt-store
      {% if rules := incremental_ranked_fragments("routes", "route-rules/token-keys"); rules %}
      {{ rules }}
      {% end %}
      {% end %}

  route-checks-tokens:
    template: |
      {% if rules := incremental_ranked_fragments("routes", "route-rules/checks"); rules %}
      {{ rules }}
      {% end %}
          http-request return status 204 hdr x-verified %[var(txn.verified)] if { path /token }
