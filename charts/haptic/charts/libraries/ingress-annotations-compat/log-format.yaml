# The HAProxy controllers read header values as log formats, such as "%[src]". This translates their sample fetches to
# variables, such as "${remote_addr}". An entry's `expressions` matches the values that its dialect reads this way.
templateSnippets:
  # Inherits: a, s
  annotation-dialect-400-log-format:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-log-format-headers" for TranslateLogFormats -%}
      {%%-
        names := []string{"request-set-header", "request-add-header", "response-set-header", "response-add-header"}
        for setting in names {
          if s[setting] and a.sources[setting].expressions and a.sources[setting].text contains "%" {
            TranslateLogFormats(a, setting)
          }
        }
      -%%}

  util-log-format-headers:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Invalid -%}
      {%%
        var variables = map[string]string{
          "%[src]": "remote_addr", "%ci": "remote_addr", "%[dst_port]": "server_port", "%fp": "server_port",
          "%[unique-id]": "request_id", "%ID": "request_id", "%[ssl_fc,iif(https,http)]": "scheme",
          "%[method]": "request_method", "%HM": "request_method", "%[path]": "uri", "%[pathq]": "request_uri",
          "%[query]": "args", "%[namespace]": "namespace", "%[service]": "service_name",
        }

        // The variable that has the value of a sample fetch, or "".
        var variableOf = func(fetch string, isForResponse bool) string {
          call := regexp(`^%\[(?:req\.)?(f?hdr|cook|url_param|urlp)\(([-\w]+)\)\]$`).FindSubmatch(fetch)
          if not call or isForResponse {
            return variables[fetch]
          }
          function, name := call[1], call[2]
          switch {
          // The variable has the whole line, of which a client can write all but the last address.
          case function == "hdr" and toLower(name) == "x-forwarded-for":
            return ""
          case hasSuffix(function, "hdr") and name not contains "_":
            return "http_" + replace(toLower(name), "-", "_")
          case hasSuffix(function, "hdr") or name contains "-":
            return ""
          case function == "cook":
            return "cookie_" + name
          }
          return "arg_" + name
        }

        // Returns the text with variables, and the problem with its last unsupported fetch.
        var translate = func(format string, isForResponse bool) (string, string) {
          problem := ""
          fetches := regexp(`%(%|(\{[^}]*\})?(\[[^\]]*\]?|[A-Za-z]*))`)
          text := fetches.ReplaceAllFunc(format, func(fetch string) string {
            if fetch == "%%" or fetch == "%" {
              return "%"
            }
            variable := variableOf(fetch, isForResponse)
            if variable == "" {
              problem = "the expression " + toJSON(abbreviate(fetch, 60)) + " is not supported. Use literal text, or " +
                "a fetch such as %[src] or %[req.fhdr(NAME)]"
            }
            return "${" + variable + "}"
          })
          return text, problem
        }

        // Each header of the setting is a name and a value. A translated one gets a third member, true.
        var TranslateLogFormats = func(annotations Annotations, setting string) {
          s, headers, problem := annotations.settings, []any{}, ""
          for _, header := range s[setting] {
            name, value, isTranslated := header[0], header[1], len(header) > 2
            if isTranslated or not regex_search(value, annotations.sources[setting].expressions) {
              headers = append(headers, header)
              continue
            }
            text, fetchProblem := translate(value, hasPrefix(setting, "response"))
            if fetchProblem != "" {
              problem = fetchProblem
            } else if regex_search(value, `\$[{\w]`) {
              problem = "the value of " + name + " has both an expression and a $. Remove one"
            }
            headers = append(headers, []any{name, text, true})
          }
          s[setting] = headers
          if problem != "" {
            Invalid(annotations, setting, problem)
          }
        }
      %%}
