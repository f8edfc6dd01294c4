# Reports problems with an object's annotations, and reads what they refer to. ingress/records.yaml describes them.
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
          // A rejected object may have thousands of problems, and needs only its claims.
          if not renderSubject.rejected {
            a["reported"] = append(toStringSlice(a.reported), tostring(origin.setting))
          }
          if origin.security {
            a["closed"] = true
            if reason == "AnnotationReferenceUnresolved" {
              a["unresolved"] = map[string]any{"reason": reason, "message": abbreviate(message, 1024)}
            }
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

  util-read-secret:
    template: |
      {%- import "util-readable" for CurrentObject -%}
      {%%
        // The decoded data of the Secret NAMESPACE/NAME, or none if it is missing or unreadable. Whatever calls this
        // reruns after each edit, so a function should read a Secret that many routes may share.
        var ReadSecret = func(reference string) map[string]string {
          id := split(reference, "/")
          data := map[string]string{}
          for key, value := range to_str_map(dig(CurrentObject("secrets", id[0], id[1]), "data")) {
            data[key] = value | b64decode()
          }
          return data
        }
      %%}

  # Returns the `bundle` of `secret`, its `members`, the text of its `revoked` lists and its `expiries`, or nil.
  route-data-400-ca:
    incremental: {mode: function}
    template: |
      {%- import "util-ca-bundle" for CABundle, CAMembers -%}
      {%- import "util-expiry-events" for WarningDays -%}
      {%- import "util-pem" for PemBlocks -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%%-
        data := ReadSecret(props.secret)
        bundle := CABundle(data["ca.crt"] + data[props.otherKey])
        revoked := join(PemBlocks(data["ca.crl"], "X509 CRL"), "")
        if bundle != "" and (data["ca.crl"] == "" or revoked != "") {
          ca := map[string]any{"bundle": bundle, "members": CAMembers(bundle), "revoked": revoked}
          ca["expiries"] = ca_expiries(bundle, revoked, WarningDays())
          shared.Return(ca)
        }
      -%%}

  # The `data` of the Secret or ConfigMap `reference`, without the metadata. Nil for a ConfigMap that cannot be read.
  # A Secret's values stay in base64, because JSON cannot hold other bytes.
  route-data-020-object-data:
    incremental: {mode: function}
    template: |
      {%- import "util-read-secret" for ReadSecret -%}
      {%- import "util-readable" for LastKnownObject -%}
      {%%-
        id := split(props.reference, "/")
        if props.kind == "Secret" {
          data := map[string]string{}
          for key, value := range ReadSecret(props.reference) {
            data[key] = b64encode(value)
          }
          shared.Return(data)
        } else if configMap := LastKnownObject("configMaps", id[0], id[1]); not isNil(configMap) {
          shared.Return(merge(configMap.data, nil))
        }
      -%%}

  util-annotation-references:
    template: |
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-ca-expiry" for CASource, WarnOfCAs -%}
      {%- import "util-route-filters" for IsHeaderValue, IsModifiableHeader -%}
      {%- import "util-readable" for CurrentObject, ReadProblem -%}
      {%%
        var readData = func(kind string, reference any) any {
          return shared.Call("route-data-020-object-data", map[string]any{"kind": kind, "reference": reference})
        }

        var SecretData = func(a map[string]any, setting string) map[string]string {
          data := map[string]string{}
          for key, value := range to_str_map(readData("Secret", a.settings[setting])) {
            data[key] = value | b64decode()
          }
          return data
        }

        var UnusableSecret = func(a map[string]any, setting string, content string) {
          id := split(a.settings[setting], "/")
          problem := "has no usable " + content + ". Add one, or name another Secret"
          if isNil(CurrentObject("secrets", id[0], id[1])) {
            problem = ReadProblem("secrets", id[0], id[1], "does not exist. Create it, or correct the name")
          }
          Unresolved(a, setting, "Secret " + a.settings[setting] + " " + problem)
        }

        var ReadCA = func(a map[string]any, setting string, otherKey string) any {
          // The setting's origin may have read the CA already, from Secrets in another format.
          if ca := a.sources[setting].ca; ca {
            return ca
          }
          return shared.Call("route-data-400-ca", map[string]any{"secret": a.settings[setting], "otherKey": otherKey})
        }

        // The keywords that verify a peer against the Secret's CA, or "".
        var CAOptions = func(a map[string]any, setting string, otherKey string, register func(string) string) string {
          ca := ReadCA(a, setting, otherKey)
          if not ca {
            UnusableSecret(a, setting, "ca.crt or ca.crl")
            return ""
          }
          id := split(a.settings[setting], "/")
          WarnOfCAs([]CASource{CASource{"Secret", id[0], id[1], ca.expiries}})
          words, revoked := "ca-file " + register(ca.bundle), tostring(ca.revoked)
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
          data := readData("ConfigMap", a.settings[setting])
          headers := map[string]string{}
          usable := not isNil(data)
          for name, value := range to_str_map(data) {
            headers[name] = strip(value)
            usable = usable and IsModifiableHeader(name) and IsHeaderValue(headers[name])
          }
          if not usable {
            problem := ReadProblem("configMaps", id[0], id[1], "does not exist or has an invalid header")
            Unresolved(a, setting, "ConfigMap " + a.settings[setting] + " " + problem)
            return nil
          }
          return headers
        }
      %%}
