# The HAProxy controllers read header values as log formats. An entry's `expressions` matches such a value, whose
# fetches become variables. Its header then has a third member, true.
templateSnippets:
  # Inherits: a, s
  annotation-dialect-400-log-format:
    template: |
      {%%-
        names := []string{"request-set-header", "request-add-header", "response-set-header", "response-add-header"}
        for setting in names {
          if s[setting] and a.sources[setting].expressions and a.sources[setting].text contains "%" {
            _ = render "annotation-log-format" inherit_context
          }
        }
      -%%}

  # Inherits: a, s, setting
  annotation-log-format:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%%-
        variables := map[string]string{
          "%[src]": "remote_addr", "%ci": "remote_addr", "%[dst_port]": "server_port", "%fp": "server_port",
          "%[unique-id]": "request_id", "%ID": "request_id", "%[ssl_fc,iif(https,http)]": "scheme",
          "%[method]": "request_method", "%HM": "request_method", "%[path]": "uri", "%[pathq]": "request_uri",
          "%[query]": "args", "%[namespace]": "namespace", "%[service]": "service_name",
        }

        // Returns "" for any other fetch.
        variableOf := func(fetch string) string {
          call := regexp(`^%\[(?:req\.)?(f?hdr|cook|url_param|urlp)\(([-\w]+)\)\]$`).FindSubmatch(fetch)
          switch {
          case not call or hasPrefix(setting, "response"):
            return variables[fetch]
          // The variable has the whole line, of which a client can write all but the last address.
          case call[1] == "hdr" and toLower(call[2]) == "x-forwarded-for":
            return ""
          case hasSuffix(call[1], "hdr") and call[2] not contains "_":
            return "http_" + replace(toLower(call[2]), "-", "_")
          case hasSuffix(call[1], "hdr") or call[2] contains "-":
            return ""
          case call[1] == "cook":
            return "cookie_" + call[2]
          }
          return "arg_" + call[2]
        }

        headers, problem := []any{}, ""
        for _, header := range s[setting] {
          if len(header) > 2 or not regex_search(header[1], a.sources[setting].expressions) {
            headers = append(headers, header)
            continue
          }
          if regex_search(header[1], `\$[{\w]`) {
            problem = "the value of " + header[0] + " has both an expression and a $. Remove one"
          }
          fetches := regexp(`%(%|(\{[^}]*\})?(\[[^\]]*\]?|[A-Za-z]*))`)
          template := fetches.ReplaceAllFunc(header[1], func(fetch string) string {
            if fetch == "%%" or fetch == "%" {
              return "%"
            }
            if variableOf(fetch) == "" {
              problem = "the expression " + toJSON(abbreviate(fetch, 60)) + " is not supported. Use literal text, or " +
                "a fetch such as %[src] or %[req.fhdr(NAME)]"
            }
            return "${" + variableOf(fetch) + "}"
          })
          headers = append(headers, []any{header[0], template, true})
        }
        s[setting] = headers
        if problem != "" {
          Invalid(a, setting, problem)
        }
      -%%}
