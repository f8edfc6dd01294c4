# Validates single NGINX directives. A valid one becomes an instruction for lua/nginx-program.lua: its name, the number
# of its arguments, and the arguments.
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

        var FindDirective = func(name string) Directive {
          words := split(name + "_", "_")
          for key in []string{name, words[0] + "_" + words[1] + "*", words[0] + "*"} {
            if table contains key {
              return table[key]
            }
          }
          return Directive{}
        }

        // The route gets a step for the Service's name only if its steps mention that variable.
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
        // Directives with the value that they have anyway. routes.yaml reads proxy_intercept_errors.
        const DefaultDirectives = `^((auth_(request|basic)|proxy_(ssl_verify|redirect|cache|store|bind|force_ranges)|` +
          `(proxy|grpc|fastcgi)_intercept_errors|proxy_cookie_(domain|path|flags)|proxy_ignore_client_abort|` +
          `recursive_error_pages|autoindex|ssi|mirror|userid|gunzip|aio|directio|open_file_cache|disable_symlinks|` +
          `client_body_in_(file_only|single_buffer)|limit_(req|conn)_dry_run|charset|msie_refresh|` +
          `(port|server_name)_in_redirect) off|` +
          `(proxy_pass_request_(body|headers)|mirror_request_body|merge_slashes|etag|absolute_redirect|` +
          `ignore_invalid_headers|msie_padding) on|` +
          `((proxy_)?limit_rate|limit_rate_after|proxy_next_upstream_timeout|auth_delay) 0s?|if_modified_since exact)$`
      %%}

  util-nginx-directives:
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- import "util-annotation-values" for IsRegex, IsTemplate, ParseValue -%}
      {%- import "util-expressions" for ToPCRE -%}
      {%- import "util-names" for IsCIDR -%}
      {%- import "util-nginx-table" for FindDirective -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%%
        // These change no response.
        const TuningDirectives = `^(server_tokens|log_not_found|access_log|error_log|rewrite_log|sendfile|tcp_no\w+|` +
          `proxy_(http_version|buffering|request_buffering|buffers|\w*buffers?_size|max_temp_file_size)|` +
          `client_(body|header)_buffer_size|keepalive_(timeout|requests)|chunked_transfer_encoding|` +
          `proxy_cache_bypass|proxy_no_cache|uninitialized_variable_warn|resolver(_timeout)?|log_subrequest|` +
          `(proxy|grpc)_(socket_keepalive|ssl_session_reuse)|grpc_buffer_size|proxy_headers_hash_\w+|` +
          `proxy_temp_file_write_size|keepalive_time|lingering_\w+|reset_timedout_connection|ssl_buffer_size)$`

        // These protect nothing, so a route can be served without them.
        const OptionalDirectives = `^(sub_filter\w*|gzip\w*|brotli\w*|proxy_cache(_\w+)?|charset_types|` +
          `proxy_ignore_headers|proxy_redirect|proxy_pass_header|large_client_header_buffers|charset|etag|` +
          `proxy_(ignore_client_abort|force_ranges)|(absolute|port_in|server_name_in)_redirect|ssl_stapling\w*|` +
          `ssl_session_(cache|timeout)|grpc_next_upstream\w*|http2_push(_preload)?|open(tracing|telemetry)\w*|` +
          `(client_body|client_header|send|grpc_(connect|read|send))_timeout|ignore_invalid_headers|` +
          `proxy_ssl_verify_depth)$`

        // In addition to those of route-variables.lua.
        const ownVariables = `^(document_uri|request|server_protocol|https|content_type|content_length|` +
          `upstream_cache_status|ssl_client_(escaped_cert|verify|s_dn|i_dn)|pass_port|pass_server_port)$`

        // Those of nginx-variables.lua, and two that the compiler replaces. A snippet may set its own instead.
        const templateVariables = `^(connection_upgrade|location_path|literal_dollar|the_real_ip|hostname|status|` +
          `full_x_forwarded_for|proxy_(protocol_addr|host|(alternative_)?upstream_name)|remote_(port|user)|msec|` +
          `server_addr|ssl_(protocol|cipher|server_name)|time_(local|iso8601)|body_bytes_sent|request_(length|time)|` +
          `upstream_(addr|response_length|(connect|header|response)_time))$`

        var Instruction = func(name string, args ...string) []string {
          return append([]string{name, tostring(len(args))}, args...)
        }

        var IsBuiltIn = func(name string) bool {
          return IsTemplate("${" + name + "}") or regex_search(name, ownVariables)
        }

        // The first variable in the text that is neither built in nor among the names, or "".
        var UnknownVariable = func(text string, names []string) string {
          for reference in regexp(`\$([1-9]|\{\w+\}|\w*)`).FindAll(text, -1) {
            name := toLower(regexp(`[${}]`).ReplaceAll(reference, ""))
            isKnown := IsBuiltIn(name) or regex_search(name, templateVariables) or names contains name
            if not IsTemplate(reference) and (regex_search(name, `^(\d|$)`) or not isKnown) {
              return reference
            }
          }
          return ""
        }

        // The expression for PCRE, or "". An operator that ends with * ignores case.
        var Expression = func(operator string, pattern string) string {
          if not IsRegex(pattern) {
            return ""
          }
          if hasSuffix(operator, "*") {
            return "(?i)" + ToPCRE(pattern)
          }
          return ToPCRE(pattern)
        }

        // ingress-nginx chooses the backend and builds its own headers with these.
        var isSettable = func(variable string) bool {
          reserved := `^(proxy_(upstream_name|alternative_upstream_name|host|port)$|pass_|upstream_|ssl_|limit_rate)`
          name := toLower(trimPrefix(variable, "$"))
          return regex_search(variable, `^\$[A-Za-z_]\w*$`) and not regex_search(name, reserved) and
            (name == "args" or not IsBuiltIn(name))
        }

        var oneLine = func(text string) string {
          return regexp(`\s*\n\s*`).ReplaceAll(text, " ")
        }

        var isHeader = func(name string) bool {
          return IsModifiableHeader(name) and not regex_search(name, `^-|[$*]`)
        }

        var moreHeaders = func(name string, args []string) []string {
          statuses, side, result := "", "more_headers", []string{}
          if name contains "input" {
            side = "more_input_headers"
          } else if len(args) > 2 and args[0] == "-s" and regex_search(args[1], `^\d{3}( \d{3})*$`) {
            statuses, args = args[1], args[2:]
          }
          for arg in args {
            // A space also ends the name.
            parts := append(regexp(`\s*:|\s`).Split(strip(oneLine(arg)), 2), "")
            header, value := strip(parts[0]), strip(parts[1])
            if name contains "clear" {
              header, value = strip(split(arg, ":")[0]), ""
            }
            if not isHeader(header) and not (value == "" and isHeader(trimSuffix(header, "*"))) {
              return nil
            }
            result = append(result, Instruction(side, header, value, statuses)...)
          }
          return result
        }

        var expires = func(time string) []string {
          if []string{"off", "epoch", "max"} contains time {
            return Instruction("expires", time)
          }
          parts := regexp(`^([-+]?)(\d{1,8})([smhdwMy]?)$`).FindSubmatch(time)
          if not parts {
            return nil
          }
          units := map[string]int{"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800}
          units["M"], units["y"] = 30 * 86400, 365 * 86400
          return Instruction("expires", parts[1] + tostring(toint(parts[2]) * units[parts[3]]))
        }

        var rewrite = func(pattern string, target string, flag string) []string {
          if flag != "permanent" and regex_search(target, `^(https?://|\$scheme)`) {
            flag = "redirect"
          }
          if Expression("~", pattern) == "" or target == "" {
            return nil
          }
          return Instruction("rewrite", Expression("~", pattern), target, flag)
        }

        // The instructions for a directive without a block, or nil. The table lists the contexts.
        var Translate = func(name string, args []string, context string) []string {
          count, padded := len(args), append([]string{}, args...)
          padded = append(padded, "", "", "")
          first, second, third := padded[0], padded[1], padded[2]
          switch {
          case not regex_search(context, "^(" + FindDirective(name).Places + ")$"):
            return nil
          case hasPrefix(context, "auth") and toLower(first) == "$args":
            return nil
          case name == "break" and count == 0, name == "internal" and count == 0:
            return Instruction(name)
          case (name == "set" or name == "auth_request_set" and first != "$args") and count == 2 and isSettable(first):
            return Instruction(name, toLower(first[1:]), second)
          case name == "return" and count == 1 and regex_search(first, `^(https?://|\$scheme)`):
            return Instruction(name, "302", first)
          case name == "return" and count <= 2 and regex_search(first, `^[2-5]\d\d$`):
            return Instruction(name, replace(first, "444", "403"), second)
          case name == "rewrite" and (count == 2 or count == 3):
            if []string{"", "last", "break", "redirect", "permanent"} contains third {
              return rewrite(first, second, third)
            }
          case name == "add_header" and isHeader(first) and (count == 2 or count == 3 and third == "always"):
            return Instruction(name, first, oneLine(second), third)
          case regex_search(name, `^more_(set|clear)_(input_)?headers$`):
            return moreHeaders(name, args)
          case name == "expires" and count == 1:
            return expires(first)
          case (name == "proxy_set_header" or name == "grpc_set_header") and count == 2 and isHeader(first):
            return Instruction(name, first, oneLine(second))
          case name == "proxy_hide_header" and count == 1 and isHeader(first),
            name == "default_type" and count == 1 and first not contains "$":
            return Instruction(name, first)
          case (name == "allow" or name == "deny") and count == 1 and first == "all":
            return Instruction("access", name, "all")
          case (name == "allow" or name == "deny") and count == 1 and IsCIDR(first):
            return Instruction("access", name, AddressList("nginx " + first, []string{first}))
          case name == "underscores_in_headers" and count == 1:
            // It cannot turn off what nginxIngress.underscoresInHeaders has turned on.
            if first == "on" or first == "off" and not extraContext.nginxIngress.underscoresInHeaders {
              return Instruction(name + "_" + first)
            }
          }
          return nil
        }

        // The instruction that opens an if block, or nil.
        var Condition = func(args []string) []string {
          if not args or not hasPrefix(args[0], "(") or not hasSuffix(args[len(args) - 1], ")") {
            return nil
          }
          words := []string{}
          for i, word := range args {
            if i == 0 {
              word = word[1:]
            }
            if i == len(args) - 1 {
              word = trimSuffix(word, ")")
            }
            if word != "" or i > 0 and i < len(args) - 1 {
              words = append(words, word)
            }
          }
          switch {
          case not words or not regex_search(words[0], `^\$[A-Za-z_]\w*$`):
            return nil
          case len(words) == 1:
            return Instruction("if", words[0], "", "")
          case len(words) == 3 and (words[1] == "=" or words[1] == "!="):
            return Instruction("if", words...)
          case len(words) == 3 and regex_search(words[1], `^!?~\*?$`) and Expression(words[1], words[2]) != "":
            return Instruction("if", words[0], trimSuffix(words[1], "*"), Expression(words[1], words[2]))
          }
          return nil
        }

        // The setting and value of the annotation that means the same as a directive, or "".
        var Equivalent = func(name string, args []string) (string, any) {
          if name == "satisfy" and []string{"any", "all"} contains join(args, " ") {
            return name, args[0]
          }
          if entry := FindDirective(name); entry.Setting != "" and len(args) == 1 {
            if value, expected := ParseValue(map[string]any{"type": entry.Type}, args[0]); expected == "" {
              return entry.Setting, value
            }
          }
          return "", nil
        }
      %%}
