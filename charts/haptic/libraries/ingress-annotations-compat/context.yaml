# The context `a` describes the annotations of one object:
#   object    the Ingress or Service
#   settings  parsed values by setting; snippets see them as `s`
#   sources   the annotation behind each setting: key, library and the fields of its coverage entry
#   closed    a security annotation cannot be enforced
templateSnippets:
  util-annotations:
    template: |
      {%%
        // Records the problem. At admission, it denies the Ingress unless the problem is tolerated.
        var Report = func(a map[string]any, origin any, reason string, problem string, tolerated bool) {
          message := tostring(origin.key) + ": " + problem + "."
          if renderMode == "admission" and not tolerated and not a.isService {
            fail(message)
          }
          if origin.security {
            a["closed"] = true
            recordEvent(a.object, reason, message + " Its routes return 503.")
          } else {
            recordEvent(a.object, reason, message + " It is ignored.")
          }
        }

        var Invalid = func(a map[string]any, setting string, problem string) {
          Report(a, a.sources[setting], "InvalidAnnotationValue", problem, false)
          delete(a.settings.(map[string]any), setting)
        }

        // Admission tolerates this, because the other object may be applied next.
        var Unresolved = func(a map[string]any, setting string, problem string) {
          Report(a, a.sources[setting], "AnnotationReferenceUnresolved", problem, true)
        }

        // Sets a setting on behalf of another, whose annotation then gets its Events.
        var Derive = func(a map[string]any, from string, setting string, value any) {
          if isNil(a.settings[setting]) {
            a.settings[setting] = value
            a.sources[setting] = a.sources[from]
          }
        }

        var Flag = func(route map[string]any, flag string) {
          route["flags"] = append(toStringSlice(route.flags), flag)
        }

        // Adds lines to a place in haproxy/rules.yaml. Routes share equal text, so only its first and last use reload.
        var Rule = func(place string, lines ...string) {
          text := join(lines, "\n    ") + "\n"
          if place != "sections" {
            text = "    " + text
          }
          shared.PublishRanked("annotation-rules/" + place, sha256(text), lines[0], text)
        }
      %%}

  util-annotation-references:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-ca-bundle" for CABundle, RegisterCABundle -%}
      {%- import "util-pem" for PemBlocks -%}
      {%- import "util-route-filters" for IsHeaderValue, IsModifiableHeader -%}
      {%%
        // The decoded data of the Secret that a setting names. It is empty if there is no such Secret.
        var SecretData = func(a map[string]any, setting string) map[string]string {
          id := split(a.settings[setting], "/")
          data := map[string]string{}
          for key, value := range to_str_map(dig(resources.secrets.GetSingle(id[0], id[1]), "data")) {
            data[key] = value | b64decode()
          }
          return data
        }

        var UnusableSecret = func(a map[string]any, setting string, content string) {
          Unresolved(a, setting, "Secret " + a.settings[setting] + " does not exist or has no usable " + content)
        }

        // The keywords that verify a peer against the Secret's CA, or "".
        var CAOptions = func(a map[string]any, setting string, alternativeKey string) string {
          data := SecretData(a, setting)
          bundle := CABundle(data["ca.crt"] + data[alternativeKey])
          revoked := join(PemBlocks(data["ca.crl"], "X509 CRL"), "")
          if bundle == "" or data["ca.crl"] != "" and revoked == "" {
            UnusableSecret(a, setting, "ca.crt or ca.crl")
            return ""
          }
          words := "ca-file " + RegisterCABundle(bundle)
          if revoked != "" {
            words += " crl-file " + fileRegistry.Register("sensitive-file", "crl-" + sha256(revoked)[:32] + ".pem", revoked)
          }
          return words
        }

        var ConfigMapHeaders = func(a map[string]any, setting string) map[string]string {
          if not a.settings[setting] {
            return nil
          }
          id := split(a.settings[setting], "/")
          configMap := resources.configMaps.GetSingle(id[0], id[1])
          headers := map[string]string{}
          usable := not isNil(configMap)
          for name, value := range to_str_map(dig(configMap, "data")) {
            headers[name] = strip(value)
            usable = usable and IsModifiableHeader(name) and IsHeaderValue(headers[name])
          }
          if not usable {
            Unresolved(a, setting, "ConfigMap " + a.settings[setting] + " does not exist or has an invalid header")
            return nil
          }
          return headers
        }
      %%}
