# Reads the Secrets and ConfigMaps that annotations name.
templateSnippets:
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
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-ca-expiry" for CASource, WarnOfCAs -%}
      {%- import "util-readable" for CurrentObject, ReadProblem -%}
      {%- import "util-route-filters" for IsHeaderValue, IsModifiableHeader -%}
      {%%
        var readData = func(kind string, reference any) any {
          return shared.Call("route-data-020-object-data", map[string]any{"kind": kind, "reference": reference})
        }

        // The decoded data of the setting's Secret, or none.
        var SecretData = func(annotations Annotations, setting string) map[string]string {
          data := map[string]string{}
          for key, value := range to_str_map(readData("Secret", annotations.settings[setting])) {
            data[key] = value | b64decode()
          }
          return data
        }

        // Reports that the setting's Secret is missing, or lacks the `content`.
        var UnusableSecret = func(annotations Annotations, setting string, content string) {
          id := split(annotations.settings[setting], "/")
          problem := "has no usable " + content + ". Add one, or name another Secret"
          if isNil(CurrentObject("secrets", id[0], id[1])) {
            problem = ReadProblem("secrets", id[0], id[1], "does not exist. Create it, or correct the name")
          }
          Unresolved(annotations, setting, "Secret " + annotations.settings[setting] + " " + problem)
        }

        // The result of route-data-400-ca. `otherKey` names an entry that counts like ca.crt.
        var ReadCA = func(annotations Annotations, setting string, otherKey string) any {
          // The setting's origin may have read the CA already, from Secrets in another format.
          if ca := annotations.sources[setting].ca; ca {
            return ca
          }
          request := map[string]any{"secret": annotations.settings[setting], "otherKey": otherKey}
          return shared.Call("route-data-400-ca", request)
        }

        // The keywords that verify a peer against the Secret's CA, or "".
        var CAOptions = func(
          annotations Annotations, setting string, otherKey string, register func(string) string,
        ) string {
          ca := ReadCA(annotations, setting, otherKey)
          if not ca {
            UnusableSecret(annotations, setting, "ca.crt or ca.crl")
            return ""
          }
          id := split(annotations.settings[setting], "/")
          WarnOfCAs([]CASource{CASource{"Secret", id[0], id[1], ca.expiries}})
          keywords := "ca-file " + register(ca.bundle)
          if revoked := tostring(ca.revoked); revoked != "" {
            name := "crl-" + sha256(revoked)[:32] + ".pem"
            keywords += " crl-file " + fileRegistry.Register("sensitive-file", name, revoked)
          }
          return keywords
        }

        // The headers in the setting's ConfigMap. Nil without the setting, or after reporting a problem.
        var ConfigMapHeaders = func(annotations Annotations, setting string) map[string]string {
          if not annotations.settings[setting] {
            return nil
          }
          id := split(annotations.settings[setting], "/")
          data := readData("ConfigMap", annotations.settings[setting])
          headers := map[string]string{}
          isUsable := not isNil(data)
          for name, value := range to_str_map(data) {
            headers[name] = strip(value)
            isUsable = isUsable and IsModifiableHeader(name) and IsHeaderValue(headers[name])
          }
          if not isUsable {
            problem := ReadProblem("configMaps", id[0], id[1], "does not exist or has an invalid header")
            Unresolved(annotations, setting, "ConfigMap " + annotations.settings[setting] + " " + problem)
            return nil
          }
          return headers
        }
      %%}
