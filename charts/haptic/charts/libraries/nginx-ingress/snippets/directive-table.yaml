# What the library knows about each NGINX directive: where it may stand, and which annotation does the same.
templateSnippets:
  util-nginx-table:
    template: |
      {%%
        type Directive struct {
          // An expression for the contexts in which it becomes an instruction: server, location or auth, and each with
          // "-if". compile.yaml places those that have a block.
          Places string
          // The setting that means the same and its type, or else the annotations to use instead.
          Setting, Type, Instead string
        }

        const rewritePhase, response, plain = `(server|location)(-if)?`, `server|location(-if)?`, `server|location`

        // A name that ends with * stands for all that start with these words.
        var table = map[string]Directive{
          "set": {Places: `.*`}, "return": {Places: `.*`},
          "break": {Places: rewritePhase}, "rewrite": {Places: rewritePhase},
          "add_header": {Places: response}, "expires": {Places: response}, "more*": {Places: response},
          "proxy_set_header": {Places: plain + `|auth`}, "auth_request_set": {Places: plain + `|auth`},
          "grpc_set_header": {Places: plain}, "proxy_hide_header": {Places: plain}, "default_type": {Places: plain},
          "allow": {Places: plain}, "deny": {Places: plain},
          "underscores_in_headers": {Places: `server`}, "internal": {Places: `location`},
          "client_max_body_size": {Setting: "max-request-body-size", Type: "size", Instead: "proxy-body-size"},
          "proxy_connect_timeout": {Setting: "timeout-connect", Type: "seconds"},
          "proxy_read_timeout": {Setting: "proxy-read-timeout", Type: "seconds"},
          "proxy_send_timeout": {Setting: "proxy-send-timeout", Type: "seconds"},
          "proxy_ssl_name": {Setting: "proxy-ssl-name", Type: "nginx-ssl-name"},
          "proxy_ssl_server_name": {Setting: "proxy-ssl-server-name", Type: "bool"},
          "send_timeout": {Setting: "timeout-client", Type: "seconds"},
          "auth_basic*": {Instead: "auth-type and auth-secret"},
          "proxy_ssl_trusted_certificate": {Instead: "proxy-ssl-secret"},
          "error_page": {Instead: "custom-http-errors and default-backend"},
          "proxy_intercept_errors": {Instead: "custom-http-errors and default-backend"},
          "limit_req*": {Instead: "limit-rps"}, "limit_conn*": {Instead: "limit-connections"},
          "limit_rate*": {Instead: "limit-rate"}, "proxy_next*": {Instead: "proxy-next-upstream"},
          "mirror*": {Instead: "mirror-target"}, "modsecurity*": {Instead: "a WAF"},
          "proxy_cookie_domain": {Instead: "proxy-cookie-domain"}, "proxy_cookie_path": {Instead: "proxy-cookie-path"},
          "ssl_verify*": {Instead: "auth-tls-secret"}, "ssl_client_certificate": {Instead: "auth-tls-secret"},
          "ssl_ciphers": {Instead: "ssl-ciphers"},
        }

        // The entry for the name, or else for its first two words or its first. It is empty for an unknown directive.
        var FindDirective = func(name string) Directive {
          words := split(name + "_", "_")
          for key in []string{name, words[0] + "_" + words[1] + "*", words[0] + "*"} {
            if table contains key {
              return table[key]
            }
          }
          return Directive{}
        }

        // Spells out $proxy_upstream_name and $proxy_host. A route gets the step that provides the Service's name only
        // if its steps mention $service_name.
        var WithUpstreamName = func(word string) string {
          if word not contains "proxy_" {
            return word
          }
          variable := regexp(`\$(proxy_(upstream_name|host)\b|\{proxy_(upstream_name|host)\})`)
          return variable.ReplaceAll(word, "$${namespace}-$${service_name}-$${service_port}")
        }
      %%}

  util-nginx-defaults:
    template: |
      {%%
        // Directives with the value that they have anyway. settings.yaml reads proxy_intercept_errors.
        const DefaultDirectives = `^((auth_(request|basic)|proxy_(ssl_verify|redirect|cache|store|bind|force_ranges)|` +
          `(proxy|grpc|fastcgi)_intercept_errors|proxy_cookie_(domain|path|flags)|proxy_ignore_client_abort|` +
          `recursive_error_pages|autoindex|ssi|mirror|userid|gunzip|aio|directio|open_file_cache|disable_symlinks|` +
          `client_body_in_(file_only|single_buffer)|limit_(req|conn)_dry_run|charset|msie_refresh|` +
          `(port|server_name)_in_redirect) off|` +
          `(proxy_pass_request_(body|headers)|mirror_request_body|merge_slashes|etag|absolute_redirect|` +
          `ignore_invalid_headers|msie_padding) on|` +
          `((proxy_)?limit_rate|limit_rate_after|proxy_next_upstream_timeout|auth_delay) 0s?|if_modified_since exact)$`
      %%}
