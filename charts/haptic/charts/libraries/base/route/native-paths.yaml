# Translates redirects and rewrites to fields of the native form (native-form.yaml), so that HAProxy rules can run them
# without Lua. Each function writes to `fields`, and returns false if its step needs Lua. `given` has the step's values.
templateSnippets:
  util-native-paths:
    template: |
      {%- import "util-native-fields" for NameValues, NativeRedirectStatuses -%}
      {%%
        // Takes an absolute URL whose only variables are $host and a final $request_uri. The values are encoded.
        var AddRedirect = func(fields map[string]string, name string, values []string) bool {
          given := NameValues(name, values)
          location := given["location"]
          if name == "redirect" {
            location = given["scheme"] + "%3a%2f%2f%24host%24request_uri"
          } else if name != "redirect_url" {
            return false
          }
          // The four groups, before encoding: (https://BEFORE_HOST)($host)(AFTER_HOST)($request_uri)
          const start, host, uri = `^(https?%3a%2f%2f.*?)`, `(?:(%24host)(%(?:2f|3a).*?)??)?`, `(%24request_uri)?$`
          parts := regexp(start + host + uri).FindSubmatch(location)
          if not parts or NativeRedirectStatuses not contains given["status"] {
            return false
          }
          beforeHost, keepsHost, afterHost, keepsURI := parts[1], parts[2] != "", parts[3], parts[4] != ""
          if hasOtherVariables := (beforeHost + afterHost) contains "%24"; hasOtherVariables {
            return false
          }
          fields["status"], fields["reason"] = given["status"], name
          fields["before_host"], fields["after_host"] = beforeHost, afterHost
          if keepsHost {
            fields["keeps_host"] = ""
          }
          if keepsURI {
            fields["keeps_uri"] = ""
          }
          return true
        }

        // Segments that need no escaping and cannot become dot segments.
        const segments = `(?:/[-\w~][-.\w~]*)*`
        // An offset beyond the end of any path, so that the target replaces all of it.
        const wholePath = 1 << 21

        // Replaces the first `offset` bytes of a path below the prefix with the target. The prefix has no trailing
        // slash. With the padding "/", a path that ends at the prefix matches too.
        var setPrefix = func(fields map[string]string, prefix string, padding string, offset int, target string) bool {
          fields["prefix"], fields["padding"] = prefix + "/", padding
          fields["offset"], fields["target"] = tostring(offset), target
          isPlain := regex_search(prefix, "^" + segments + "$") and regex_search(target, "^" + segments + "/?$")
          return isPlain and target != "" and len(target) <= 256
        }

        // Takes a literal prefix, which one of the usual groups for the rest of the path may follow. For example,
        // ^/api(/|$)(.*) with the target /v1/$2 replaces the five bytes "/api/" with "/v1/".
        var addExpression = func(fields map[string]string, pattern string, target string, keepsRest bool) bool {
          if not keepsRest and not hasPrefix(pattern, "^") {
            return false
          }
          if not keepsRest and hasPrefix(pattern, "^(?:") and hasSuffix(pattern, ")") {
            pattern = pattern[4:len(pattern) - 1]
          }
          parts := regexp(`^(?:\(\?i\))?\^?((?:/(?:[-\w~]|\\[-.])+)*)(.*)$`).FindSubmatch(pattern)
          prefix := replace(parts[1], `\`, "")
          tail := replace(parts[2], "(.*)$", "(.*)")
          // `group` is the number of the group that captures the rest, and `offset` is where the rest starts.
          group, offset, padding := "", len(prefix) + 1, "/"
          switch {
          case keepsRest and tail == "":
            return setPrefix(fields, prefix, padding, len(prefix), target)
          case keepsRest:
            return tail == "/?" and setPrefix(fields, prefix, padding, offset, target)
          case tail == "(/|$)(.*)":
            group = "2"
          case tail == "(?:/|$)(.*)" or tail == "/?(.*)":
            group = "1"
          case tail == "/(.*)":
            group, padding = "1", ""
          case tail == "(.*)":
            group, offset = "1", len(prefix)
          case tail != "":
            return false
          }
          for variable in []string{"$" + group, "${" + group + "}"} {
            if group != "" and hasSuffix(target, variable) {
              return setPrefix(fields, prefix, padding, offset, trimSuffix(target, variable))
            }
          }
          return setPrefix(fields, prefix, padding, wholePath, target)
        }

        // Takes the steps rewrite, set_path and replace_prefix, with decoded values.
        var AddRewrite = func(fields map[string]string, name string, values []string) bool {
          given := NameValues(name, values)
          if name == "rewrite" {
            fields["set_uri"] = ""
            return addExpression(fields, given["pattern"], given["target"], given["keep_rest"] == "true")
          }
          fields["set_path"] = ""
          switch {
          case name == "set_path":
            return setPrefix(fields, "", "/", wholePath, given["path"])
          case name != "replace_prefix":
            return false
          case given["replacement"] == "":
            return setPrefix(fields, given["matched"], "/", len(given["matched"]) + 1, "/")
          }
          return setPrefix(fields, given["matched"], "/", len(given["matched"]), given["replacement"])
        }
      %%}
