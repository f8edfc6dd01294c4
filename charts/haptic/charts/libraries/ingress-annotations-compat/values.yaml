# Parses the text of an annotation by its type. catalog/types.yaml has each type's pattern.
templateSnippets:
  util-annotation-value-types:
    template: |
      {%%
        // An entry of extraContext.annotationTypes. With a separator, the value is a list.
        type ValueType record { pattern, expected string; separator, max, members any }
      %%}

  util-annotation-values:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-annotation-value-types" for ValueType -%}
      {%- import "util-aws-lc" for ExpectedCipherList -%}
      {%- import "util-expressions" for ExpressionError, ToPCRE -%}
      {%- import "util-names" for IsCIDR, IsHostname, IsIP -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%- import "util-services" for IsExternalHost -%}
      {%%
        // Annotations may also use lookahead.
        var IsRegex = func(pattern string) bool {
          plain := pattern | replace("(?=", "(?:") | replace("(?!", "(?:")
          return len(pattern) <= 1024 and not regex_search(pattern, `[^ -~]`) and ExpressionError(plain) == ""
        }

        const variableNames = "host|best_http_host|server_name|server_port|scheme|pass_access_scheme|uri|request_uri|" +
          "escaped_request_uri|args|query_string|is_args|appended_args|request_method|remote_addr|binary_remote_addr|" +
          `proxy_add_x_forwarded_for|request_id|req_id|namespace|ingress_name|service_name|service_port|` +
          `(?:http|cookie|arg)_\w+`

        // Whether route-variables.lua knows every variable in the text.
        var IsTemplate = func(text string) bool {
          known := regexp(`\$(\d|(?:` + variableNames + `)\b|\{(\d|` + variableNames + `)\})`)
          return known.ReplaceAll(text, "") not contains "$"
        }

        var Unquote = func(text string) string {
          return regexp(`^"(.*)"$|^'(.*)'$`).ReplaceAll(text, "$1$2")
        }

        // Multiplies the leading number by the factor of the unit after it.
        var scale = func(text string, units map[string]int) int {
          digits := regexp(`^\d*`).Find(text)
          return toint(digits) * units[toLower(text[len(digits):])]
        }

        // Returns the pattern and its replacement, in which \1 has become $1, and whether both are supported.
        var RewritePair = func(pattern string, replacement string) ([]string, bool) {
          target := regexp(`\\(\d)`).ReplaceAll(replacement, "$$$1")
          return []string{pattern, target}, IsRegex(pattern) and IsTemplate(target)
        }

        // Whether one item matches the pattern of its type.
        var MatchesType = func(valueType ValueType, text string) bool {
          hasControls := regex_search(text, `[\x00-\x08\x0b-\x1f\x7f]`)
          return len(text) <= 6000 and not hasControls and regex_search(text, "^(?:" + valueType.pattern + ")$")
        }

        // Browsers send an IPv6 address in its shortest form.
        var readOrigin = func(text string) (string, bool) {
          address := trim(regexp(`\[.*\]`).Find(text), "[]")
          if not IsIP(address) {
            return text, address == ""
          }
          network := toStringSlice(cidr_partition([]string{address})[address])[0]
          return replace(text, "[" + address + "]", "[" + trimSuffix(network, "/128") + "]"), true
        }

        // Returns the value of an item that matches its pattern, and whether it is valid.
        // Durations become milliseconds, sizes bytes, and headers and rewrites pairs.
        var convert = func(typeName string, text string) (any, bool) {
          switch typeName {
          case "bool":
            return regex_search(text, `^(?i)(true|on|1)$`), true
          case "number", "positive", "port", "weight":
            return toint(text), true
          case "duration", "seconds":
            if typeName == "seconds" and isdigit(text) {
              text += "s"
            }
            time := scale(text, map[string]int{"": 1, "ms": 1, "s": 1000, "m": 60000, "h": 3600000, "d": 86400000})
            return min(time, 24 * 86400000), time > 0
          case "size":
            return scale(text, map[string]int{"": 1, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30}), true
          case "timestamp":
            _, problem := parseTime("", text)
            return text, problem == nil
          case "address":
            return text, IsExternalHost(text) and extraContext.externalName.enabled
          case "host":
            return toLower(text), IsHostname(trimPrefix(toLower(text), "."))
          case "hosts":
            return toLower(text), IsHostname(toLower(text))
          case "ciphers":
            return regexp(`, *`).ReplaceAll(text, ":"), true
          case "origins":
            return readOrigin(trimSuffix(text, "/"))
          case "regex":
            return ToPCRE(text), IsRegex(text)
          case "template", "location", "url", "auth-url":
            return text, IsTemplate(text)
          case "header":
            return text, IsModifiableHeader(text)
          case "headers", "piped-headers":
            parts := regexp(`^([-.\w]+):?\s*(.*)`).FindSubmatch(text)
            return []string{parts[1], Unquote(parts[2])}, IsModifiableHeader(parts[1])
          case "rewrites":
            words := regexp(` +`).Split(text, 2)
            if len(words) == 1 {
              words = []string{"(.*)", text}
            }
            return RewritePair(words[0], words[1])
          }
          return text, true
        }

        // entry.values is a list of words, or a map from each word to its value.
        var parseChoice = func(entry Origin, text string) (any, string) {
          choices, isMap := entry.values.(map[string]any)
          if not isMap {
            choices = map[string]any{}
            for _, value := range toStringSlice(entry.values) {
              choices[value] = value
            }
          }
          for name, value := range choices {
            if toLower(name) == toLower(text) {
              return value, ""
            }
          }
          return nil, "one of " + join(keys(choices), ", ")
        }

        // These lists can be too long for the checks that other types get.
        var parseNetworks = func(items []string, valueType ValueType) (any, string) {
          const maxAddresses = 25000
          if len(items) > maxAddresses {
            return nil, sprintf("at most %d addresses or CIDRs", maxAddresses)
          }
          networks := []any{}
          for _, each := range items {
            if not IsCIDR(trimPrefix(each, "!")) {
              return nil, valueType.expected
            }
            networks = append(networks, each)
          }
          if not networks {
            return nil, valueType.expected
          }
          return networks, ""
        }

        // Returns the value, or else what was expected.
        var ParseValue = func(entry Origin, text string) (any, string) {
          if entry.values {
            return parseChoice(entry, text)
          }
          var valueType ValueType = extraContext.annotationTypes[tostring(entry["type"])]
          items := []string{text}
          if valueType.separator {
            items = regexp(valueType.separator).Split(text, -1) | map(each => strip(each))
            items = items | filter(each => each != "")
          }
          if entry["type"] == "networks" {
            return parseNetworks(items, valueType)
          }
          values := []any{}
          for _, each := range items {
            if len(each) > 6000 {
              return nil, "at most 6000 bytes"
            }
            if not MatchesType(valueType, each) {
              return nil, valueType.expected
            }
            value, isValid := convert(entry["type"], each)
            isTooLarge := valueType.max and toint(value) > toint(valueType.max)
            if isTooLarge or not (isValid or entry.defersVariables) {
              return nil, valueType.expected
            }
            values = append(values, value)
          }
          if not values {
            return nil, valueType.expected
          }
          if valueType.separator {
            return values, ""
          }
          // ssl-close-ignored-ciphers handles the ciphers of a host, whatever their list.
          if entry["type"] == "ciphers" and entry.feature != "client-tls" {
            if expected := ExpectedCipherList(text); expected != "" {
              return nil, expected
            }
          }
          return values[0], ""
        }
      %%}

  util-annotation-booleans:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%%
        // Replaces a dialect's own word for true or false, if the annotation is a switch.
        var StandardBoolean = func(entry Origin, text string) string {
          dialect := extraContext.annotationDialects[tostring(entry.library)]
          isTrue := toStringSlice(dialect.trueWords) contains toLower(text)
          if not isTrue and toStringSlice(dialect.falseWords) not contains toLower(text) {
            return text
          }
          // The words may be items of a list, or keys or values of a map.
          choices := []any{entry.values, entry.accepts}
          if entry["type"] == "bool" or regex_search(toJSON(choices), `"(true|false)"`) {
            return tostring(isTrue)
          }
          return text
        }
      %%}

  # For the governance library, which also works without this one and so cannot import from it.
  # Inherits: entry, parsed, text
  annotation-parse-value:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%%-
        value, expected := ParseValue(entry, text)
        parsed["value"], parsed["expected"] = value, expected
      -%%}
