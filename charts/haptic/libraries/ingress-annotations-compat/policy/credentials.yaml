templateSnippets:
  annotation-auth-100-basic:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Rule -%}
      {%- import "util-escape" for MapValue, Quote -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if not s["auth-secret"] {
          return
        }
        users := SecretData(a, "auth-secret")
        if s["auth-secret-type"] != "auth-map" {
          file := users["auth"]
          users = map[string]string{}
          for _, line := range regexp(`(?m)^([^#:\n][^:\n]*):(?::(.+)|([^:\n]*))`).FindAllSubmatch(file, -1) {
            users[line[1]] = line[3]
            if line[2] != "" {
              users[line[1]] = "{PLAIN}" + line[2]
            }
          }
        }

        // Lua verifies the first group. The second needs crypt(3), which blocks a thread, so its cost is bounded.
        inLua := regexp(`^(\$(apr)?1\$[^$\s]{1,8}\$[./\w]{22}|\{S?SHA\}[\w+/=]{28,99}|\{PLAIN\}.{1,256})$`)
        inUserlist := regexp(`^(\$2[aby]\$(0[4-9]|1[0-2])\$[./A-Za-z\d]{53}|\$[56]\$(rounds=[1-9]\d{3,4}\$)?[./A-Za-z\d]{1,16}\$[./A-Za-z\d]{43,86}|[./A-Za-z\d]{13})$`)
        id := "users-" + sha256(join_key(" ", s["auth-secret"], s["auth-secret-type"]))[:24]
        userlist, usable := []string{"userlist " + id}, 0
        for user, stored := range users {
          hash := strip(stored)
          if len(user) > 256 or not (inLua.Match(hash) or inUserlist.Match(hash)) {
            continue
          }
          if inUserlist.Match(hash) {
            userlist = append(userlist, "user " + Quote(user) + " password " + Quote(hash))
          }
          MapEntry("annotation-credentials.map", id + "/" + sha256(user), MapValue(hash), rank)
          usable++
        }
        if len(userlist) > 1 {
          Rule("sections", userlist...)
          shared.Publish("userlists", "used", true)
        }
        formats := "password hash (MD5, SHA-1, SHA-crypt, or bcrypt up to cost 12)"
        if usable == 0 {
          UnusableSecret(a, "auth-secret", formats)
        } else if usable < len(users) {
          recordEvent(ingress, "UnsupportedPasswordHash", sprintf("%d of the users in Secret %s cannot sign in. Use a supported %s.", len(users) - usable, s["auth-secret"], formats))
        }
        show Filter("basic_auth", id, s["auth-realm"] | fallback("Authentication Required"))
      -%%}

  annotation-auth-200-api-key:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-escape" for MapValue -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if not s["api-key-secret"] {
          return
        }
        id := "keys-" + sha256(s["api-key-secret"])[:24]
        lines := regexp(`(?m)^[ \t]*([^#:\s][^:\s]*)(?::([ -~]{0,256}))?\s*$`).FindAllSubmatch(SecretData(a, "api-key-secret")["keys"], -1)
        if not lines {
          UnusableSecret(a, "api-key-secret", "keys")
        }
        for _, line := range lines {
          MapEntry("annotation-credentials.map", id + "/" + sha256(line[1]), "=" + MapValue(strip(line[2])), rank)
        }
        show Filter("api_key", id, s["api-key-header"] | fallback("X-API-Key"), s["api-key-query"], s["api-key-consumer-header"])
        show Filter("identity_headers", s["api-key-consumer-header"])
      -%%}

  annotation-auth-300-jwt:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Rule -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if not s["jwt-secret"] {
          return
        }
        algorithm := tostring(s["jwt-algorithm"])
        key, err := public_key_info(SecretData(a, "jwt-secret")["pubkey.pem"])
        if err != nil or key.algorithm != map[bool]string{true: "ECDSA", false: "RSA"}[hasPrefix(algorithm, "ES")] {
          UnusableSecret(a, "jwt-secret", "pubkey.pem for " + algorithm)
          return
        }
        id := algorithm + "-" + sha256(key.pem)[:32]
        file := fileRegistry.Register("sensitive-file", "jwt-" + id + ".pem", key.pem)
        Rule("prepared", "http-request set-var(txn.jwt_signature) var(txn.jwt),jwt_verify(" + algorithm + "," + file + ") if { var(txn.jwt_key) -m str " + id + " }")
        forwarded := join(s["jwt-forward-claims"], " ")
        show Filter("jwt", id, s["jwt-issuer"], s["jwt-audience"], join(s["jwt-required-claims"], " "), forwarded)
        show Filter("identity_headers", regexp(`\S+:`).ReplaceAll(forwarded, ""))
      -%%}
