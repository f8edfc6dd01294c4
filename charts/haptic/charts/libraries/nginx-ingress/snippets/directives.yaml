# Validates single NGINX directives. A valid one becomes an instruction for lua/nginx-program.lua: its name, the number
# of its arguments, and the arguments.
templateSnippets:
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

        // Whether a variable of this name exists without any snippet.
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

        var isSettable = func(variable string) bool {
          // ingress-nginx chooses the backend and builds its own headers with these.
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

        // Translates more_set_headers, more_clear_headers and their forms for the request ("input").
        var moreHeaders = func(name string, args []string) []string {
          instruction, statuses := "more_headers", ""
          result := []string{}
          if name contains "input" {
            instruction = "more_input_headers"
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
            // Only a removal may end with a wildcard.
            if not isHeader(header) and not (value == "" and isHeader(trimSuffix(header, "*"))) {
              return nil
            }
            result = append(result, Instruction(instruction, header, value, statuses)...)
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
          sign, seconds := parts[1], toint(parts[2]) * units[parts[3]]
          return Instruction("expires", sign + tostring(seconds))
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
          count := len(args)
          padded := append(append([]string{}, args...), "", "", "")
          first, second, third := padded[0], padded[1], padded[2]
          switch {
          case not regex_search(context, "^(" + FindDirective(name).Places + ")$"):
            return nil
          case hasPrefix(context, "auth") and toLower(first) == "$args":
            return nil
          case name == "break" and count == 0, name == "internal" and count == 0:
            return Instruction(name)
          case name == "set" and count == 2 and isSettable(first),
            name == "auth_request_set" and count == 2 and first != "$args" and isSettable(first):
            return Instruction(name, toLower(first[1:]), second)
          case name == "return" and count == 1 and regex_search(first, `^(https?://|\$scheme)`):
            return Instruction(name, "302", first)
          case name == "return" and count <= 2 and regex_search(first, `^[2-5]\d\d$`):
            return Instruction(name, replace(first, "444", "403"), second)
          case name == "rewrite" and (count == 2 or count == 3):
            if []string{"", "last", "break", "redirect", "permanent"} contains third {
              return rewrite(first, second, third)
            }
          case name == "add_header" and isHeader(first) and (count == 2 or (count == 3 and third == "always")):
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
            if first == "on" or (first == "off" and not extraContext.nginxIngress.underscoresInHeaders) {
              return Instruction(name + "_" + first)
            }
          }
          return nil
        }

        // The words of a condition. A parenthesis may be a word of its own, or part of the first or last.
        var withoutParentheses = func(args []string) []string {
          words, last := []string{}, len(args) - 1
          for i, word := range args {
            if i == 0 {
              word = word[1:]
            }
            if i == last {
              word = trimSuffix(word, ")")
            }
            if word != "" or (i > 0 and i < last) {
              words = append(words, word)
            }
          }
          return words
        }

        // The instruction that opens an if block, or nil. Its arguments are the variable, the operator and the operand.
        var Condition = func(args []string) []string {
          if not args or not hasPrefix(args[0], "(") or not hasSuffix(args[len(args) - 1], ")") {
            return nil
          }
          words := withoutParentheses(args)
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
