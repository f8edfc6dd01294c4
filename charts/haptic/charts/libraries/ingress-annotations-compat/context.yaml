# The context `a` describes the annotations of one object:
#   object    the Ingress, route or Service
#   settings  parsed values by setting; snippets see them as `settings` and `s`
#   sources   the annotation behind each setting: key, library, layer and the fields of its coverage entry
#   closed    a security annotation cannot be enforced
#   reported  the settings that had a problem
templateSnippets:
  util-annotations:
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import rules "util-route-rules" -%}
      {%%
        // Records the problem. At admission, it denies the object unless the problem is tolerated or inherited.
        var Report = func(a map[string]any, origin any, reason string, problem string, tolerated bool) {
          message := tostring(origin.key) + ": " + problem + "."
          if origin.layer {
            message = origin.layer + ": " + message
          }
          if renderMode == "admission" and not tolerated and not a.isService and not origin.layer {
            fail(sprint(a.object.kind, " ", a.object.metadata.namespace, "/", a.object.metadata.name, ": ", message))
          }
          a["reported"] = append(toStringSlice(a.reported), tostring(origin.setting))
          if origin.security {
            a["closed"] = true
            recordEvent(a.object, reason, message + " Its routes return 503.", "error")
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

        var Rule = rules.Rule

        // Computes a value once for all paths of the object.
        var Once = func(a map[string]any, name string, compute func() string) string {
          if isNil(a.cache[name]) {
            a.cache[name] = compute()
          }
          return a.cache[name]
        }

        // The id of the setting's address list, or "". All routes share the list of a cluster default.
        var Networks = func(a map[string]any, setting string) string {
          if not a.settings[setting] {
            return ""
          }
          name := setting + " " + tostring(a.sources[setting].layer)
          if a.sources[setting].layer != "extraContext.routeDefaults" {
            name += " " + OwnerID(a.kind, a.object)
          }
          return Once(a, setting, func() string { return AddressList(name, toStringSlice(a.settings[setting])) })
        }
      %%}

  util-annotation-class:
    template: |
      {%%
        var ClassName = func(ingress any) string {
          if ingress.spec.ingressClassName {
            return tostring(ingress.spec.ingressClassName)
          }
          return ingress | dig_string("", "metadata", "annotations", "kubernetes.io/ingress.class")
        }
      %%}

  util-annotation-references:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-ca-bundle" for CABundle -%}
      {%- import "util-pem" for PemBlocks -%}
      {%- import "util-route-credentials" for CredentialList -%}
      {%- import "util-route-owner" for OwnerID -%}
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

        var CredentialsOf = func(a map[string]any, setting string, rank string) CredentialList {
          return CredentialList{Source: "Secret " + a.settings[setting], Owner: OwnerID(a.kind, a.object), Rank: rank}
        }

        var UnusableSecret = func(a map[string]any, setting string, content string) {
          id := split(a.settings[setting], "/")
          problem := " has no usable " + content + ". Add one, or name another Secret"
          if isNil(resources.secrets.GetSingle(id[0], id[1])) {
            problem = " does not exist. Create it, or correct the name"
          }
          Unresolved(a, setting, "Secret " + a.settings[setting] + problem)
        }

        // The keywords that verify a peer against the Secret's CA, or "".
        var CAOptions = func(a map[string]any, setting string, otherKey string, register func(string) string) string {
          data := SecretData(a, setting)
          bundle := CABundle(data["ca.crt"] + data[otherKey])
          revoked := join(PemBlocks(data["ca.crl"], "X509 CRL"), "")
          if bundle == "" or data["ca.crl"] != "" and revoked == "" {
            UnusableSecret(a, setting, "ca.crt or ca.crl")
            return ""
          }
          words := "ca-file " + register(bundle)
          if revoked != "" {
            name := "crl-" + sha256(revoked)[:32] + ".pem"
            words += " crl-file " + fileRegistry.Register("sensitive-file", name, revoked)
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
