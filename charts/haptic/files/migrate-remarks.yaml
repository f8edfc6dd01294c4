# An annotation with the status `different` has one remark for all of its values. These values make it irrelevant.
templatingSettings:
  extraContext:
    migration:
      # By library and annotation. The remark goes if one of the named annotations of the object matches its regular
      # expression as a whole, in any letter case. `value` is the annotation itself, and an unset one is empty.
      sameIf:
        nginx-ingress:
          auth-secret: {auth-type: basic}
          auth-tls-verify-client: &verify {value: "on|off|optional"}
          auth-type: {value: basic}
          backend-protocol: {value: "https?|grpcs?"}
          canary: &off {value: "false|off"}
          connection-proxy-header: {value: "close|upgrade"}
          enable-modsecurity: *off
          enable-owasp-core-rules: *off
          limit-rate-after: {value: "0"}
          load-balance: {value: round_robin}
          proxy-body-size: {value: "0", backend-protocol: "|https?|auto_http"}
          proxy-buffer-size: &set {value: ".+"}
          proxy-cookie-domain: &literal {value: "[^~]+"}
          proxy-cookie-path: *literal
          proxy-next-upstream: *off
          proxy-next-upstream-tries: {value: '[1-9]\d*'}
          proxy-redirect-from: *off
          proxy-request-buffering: *off
          proxy-ssl-name: {value: "[^$]+"}
          proxy-ssl-protocols: {value: 'TLSv[\d.]+|TLSv1\.2 TLSv1\.3'}
          proxy-ssl-verify: *off
          satisfy: {value: all}
          ssl-passthrough: *off
          ssl-redirect: *set
          use-regex: *off
        haproxytech:
          check: *set
          cors-allow-origin: {value: '\*'}
          cors-enable: *off
          forwarded-for: *off
          load-balance: &unhashed {value: "roundrobin|static-rr|leastconn|first"}
          request-set-header: &constant {value: "[^%]+"}
          response-set-header: *constant
          server-ssl: *off
          ssl-passthrough: *off
          ssl-redirect: *set
        haproxy-ingress:
          auth-signin: *constant
          auth-tls-verify-client: *verify
          balance-algorithm: *unhashed
          headers: *constant
          oauth-headers: {value: "[^:]+"}
          request-add-headers: *constant
          request-set-headers: *constant
          response-add-headers: *constant
          response-set-headers: *constant
          ssl-redirect: *set
      # The remark goes if this other annotation has the same value.
      sameIfEqual:
        nginx-ingress: {proxy-read-timeout: proxy-send-timeout, proxy-send-timeout: proxy-read-timeout}

templateSnippets:
  util-migration-remarks:
    template: |
      {%%
        var RemarkApplies = func(library string, key string, annotations map[string]string) bool {
          prefix := key[:index(key, "/") + 1]
          name := key[len(prefix):]
          for other, pattern := range to_str_map(dig(extraContext.migration.sameIf, library, name)) {
            text := annotations[prefix + other]
            if other == "value" {
              text = annotations[key]
            }
            if regex_search(toLower(strip(text)), "^(" + toLower(pattern) + ")$") {
              return false
            }
          }
          twin := dig_string(extraContext.migration.sameIfEqual, "", library, name)
          return twin == "" or annotations[prefix + twin] != annotations[key]
        }
      %%}
