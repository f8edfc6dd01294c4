# Translates a TLSOption to the settings of an Ingress, so that the ingress library decides about each host's handshake.
templateSnippets:
  util-traefik-tls-options:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-annotation-records" -%}
      {%- import "util-ca-bundle" for CAMembers -%}
      {%- import "util-ca-expiry" for CASource, SourceOfCAs, WarnOfCAs -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-object-records" -%}
      {%- import "util-publish-client-ca" for PublishClientCA -%}
      {%- import "util-publish-tls-settings" for PublishTLSSettings -%}
      {%- import "util-read-annotations" for ReadAnnotations -%}
      {%- import "util-traefik-fields" for CheckFields, ReportClosed, ReportIgnored -%}
      {%- import "util-traefik-lookup" for LookUp -%}
      {%- import "util-traefik-own-ports" for HasTLSPort -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-transports" for ReadAuthorities -%}
      {%- import "util-traefik-types" for CheckObjectTypes -%}
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%
        type optionObject record { kind string; metadata ObjectMeta; spec optionSpec }
        type optionSpec record {
          minVersion, maxVersion string
          alpnProtocols, cipherSuites []string
          sniStrict bool
          clientAuth any
        }

        // The protocols share one line of the crt-list.
        const maxProtocols = 32

        // A TLSOption, translated for one route.
        type TLSOption struct {
          Settings map[string]any
          // The origin of those settings, as in the `sources` of an annotation context.
          Source map[string]any
          // For requests.yaml.
          Flags []string
          IsClosed bool
        }

        // OpenSSL's name of a cipher suite for TLS 1.2, or "".
        var cipherName = func(suite string) string {
          const cipher = `(AES_(?:128|256)_(?:GCM|CBC)_SHA(?:256|384)?|CHACHA20_POLY1305)`
          parts := regexp(`^TLS_(?:(ECDHE_(?:ECDSA|RSA)_)|RSA_)WITH_` + cipher + `(?:_SHA256)?$`).FindSubmatch(suite)
          if not parts {
            return ""
          }
          return (parts[1] + parts[2]) | replace("AES_", "AES") | replace("CBC_", "") | replace("_", "-")
        }

        // Each of these adds settings and flags to the option, and returns the problem and its fix, or "".
        var readCiphers = func(spec optionSpec, option *TLSOption) string {
          // Traefik cannot restrict the suites of TLS 1.3 either.
          suites := spec.cipherSuites | reject(each => regex_search(each, `^TLS_(AES|CHACHA|FALLBACK)`))
          ciphers := suites | map(each => cipherName(each)) | reject(name => name == "")
          if suites and not ciphers {
            return "cipherSuites has no suite that HAProxy offers. Add one with AES or CHACHA20"
          } else if ciphers and spec.minVersion != "VersionTLS13" {
            option.Settings["ssl-ciphers"] = join(ciphers, ":")
          }
          return ""
        }

        var readProtocols = func(route KubeObject, spec optionSpec, option *TLSOption) string {
          if not spec.alpnProtocols {
            return ""
          }
          usable := `^(h2|http/1\.[01])$`
          if route.kind == "IngressRouteTCP" {
            usable = `^\w[-\w./]{0,63}$`
          }
          protocols := unique(spec.alpnProtocols) | filter(each => regex_search(each, usable))
          if not protocols {
            return "alpnProtocols has no protocol that HAProxy offers. Add h2 or http/1.1"
          } else if len(protocols) > maxProtocols {
            return sprintf("alpnProtocols has more than %d protocols. Remove some", maxProtocols)
          }
          if protocols not contains "h2" {
            option.Flags = append(option.Flags, "no-h2")
          } else if protocols not contains "http/1.1" {
            // Traefik serves a client that offers only http/1.1 wherever h2 is listed.
            protocols = append(protocols, "http/1.1")
          }
          option.Settings["tls-alpn"] = protocols
          option.Flags = append(option.Flags, "strict-alpn")
          return ""
        }

        var readVersions = func(spec optionSpec, option *TLSOption) string {
          lowest := tostring(extraContext.minTLSVersion)
          for bound in []string{"min", "max"} | filter(each => spec[each + "Version"]) {
            version := replace(spec[bound + "Version"], "VersionTLS1", "TLSv1.")
            switch {
            case not regex_search(version, `^TLSv1\.[0-3]$`) or bound == "max" and version < lowest:
              return bound + "Version is invalid or too low. Use VersionTLS12 or VersionTLS13"
            case bound == "min" and version > lowest:
              option.Settings = merge(option.Settings, map[string]any{"tlsMinVersion": version})
              lowest = version
              option.Flags = append(option.Flags, "min-" + version)
            case bound == "max" and version != "TLSv1.3":
              option.Settings = merge(option.Settings, map[string]any{"tlsMaxVersion": version})
              option.Flags = append(option.Flags, "max-" + version)
            }
          }
          return ""
        }

        var readClientAuth = func(object optionObject, option *TLSOption) string {
          auth := object.spec.clientAuth
          mode := tostring(auth.clientAuthType)
          secrets := toStringSlice(auth.secretNames)
          if mode == "NoClientCert" or mode == "RequestClientCert" or mode == "" and not secrets {
            return ""
          }
          modes := map[string]string{
            "": "required", "RequireAndVerifyClientCert": "required", "VerifyClientCertIfGiven": "optional",
          }
          if modes not contains mode or not secrets {
            return "clientAuth must verify certificates. Give it secretNames, and RequireAndVerifyClientCert or " +
              "VerifyClientCertIfGiven"
          }
          bundle, sources := "", []CASource{}
          for name in secrets {
            found := ReadAuthorities("Secret", object.metadata.namespace, name)
            if found == "" {
              return sprintf("clientAuth: the Secret %q is missing or has no usable tls.ca or ca.crt. Add one", name)
            }
            bundle += found
            sources = append(sources, SourceOfCAs("Secret", object.metadata.namespace, name, found))
          }
          WarnOfCAs(sources)
          option.Settings["auth-tls-secret"] = object.metadata.namespace + "/" + secrets[0]
          option.Settings["auth-tls-verify-client"] = modes[mode]
          option.Source["ca"] = map[string]any{"bundle": bundle, "members": CAMembers(bundle)}
          return ""
        }

        // Reports each problem to the route, which is then closed.
        var translate = func(route KubeObject, object optionObject) TLSOption {
          if not CheckObjectTypes(route, "InvalidTLSOption", object) {
            return TLSOption{IsClosed: true}
          }
          spec, location := object.spec, "TLSOption " + object.metadata.name + ": spec"
          origin := map[string]any{"key": location + ".clientAuth", "security": true}
          option := &TLSOption{Settings: map[string]any{}, Source: origin}
          const supported = "alpnProtocols cipherSuites clientAuth maxVersion minVersion sniStrict"
          const tuning = "curvePreferences disableSessionTickets preferServerCipherSuites"
          isKnown := CheckFields(route, location, spec, supported, tuning) and
            CheckFields(route, location + ".clientAuth", spec.clientAuth, "clientAuthType secretNames", "")
          problems := []string{
            readCiphers(spec, option), readProtocols(route, spec, option), readVersions(spec, option),
            readClientAuth(object, option),
          }
          for problem in problems | reject(each => each == "") {
            ReportClosed(route, "InvalidTLSOption", location + "." + problem)
            isKnown = false
          }
          if spec.clientAuth.clientAuthType == "RequestClientCert" {
            ReportIgnored(route, location + ".clientAuth")
          }
          if spec.sniStrict {
            option.Flags = append(option.Flags, "strict-sni")
          }
          option.IsClosed = not isKnown
          return *option
        }

        // The TLSOption named default: the operator's, or else that of the route's namespace.
        var DefaultOption = func(route KubeObject) TLSOption {
          for namespace in []any{extraContext.traefik.tlsNamespace, route.metadata.namespace} | filter(each => each) {
            if object := TraefikObject("TLSOptions", namespace, "default"); not isNil(object) {
              return translate(route, object)
            }
          }
          return TLSOption{}
        }

        // The option that `reference` names, or else the default one.
        var FindTLSOption = func(route KubeObject, field string, reference Reference, entryPoints []string) TLSOption {
          if renderSubject.rejected or not HasTLSPort(entryPoints) {
            return TLSOption{}
          } else if reference.name and reference.name != "default" {
            object, problem := LookUp(route, "TLSOptions", reference)
            if problem == "" {
              return translate(route, object)
            }
            ReportClosed(route, "InvalidTLSOption", field + ": the TLSOption " + problem)
            return TLSOption{IsClosed: true}
          }
          return DefaultOption(route)
        }

        var OptionOfRoute = func(route TraefikRoute, entryPoints []string) TLSOption {
          return FindTLSOption(route, "spec.tls.options", route.spec.tls.options, entryPoints)
        }

        // Adds the option's settings to `annotations`, which may be nil. HAPTIC's own annotations come first.
        var WithTLSOption = func(annotations Annotations, ingress KubeObject, option TLSOption) Annotations {
          if not option.Settings and not option.IsClosed {
            return annotations
          } else if not annotations {
            annotations = Annotations{
              object: ingress, kind: toLower(ingress.kind), cache: {}, settings: {}, sources: {},
            }
          }
          hasOwnCA := annotations.settings["auth-tls-secret"]
          for name, value := range option.Settings {
            if isNil(annotations.settings[name]) and not (hasOwnCA and hasPrefix(name, "auth-tls-")) {
              annotations.settings[name], annotations.sources[name] = value, option.Source
            }
          }
          annotations.closed = annotations.closed or option.IsClosed
          return annotations
        }

        // Publishes the client CA and the TLS settings of an Ingress or an Ingress view, one stage before the routes.
        var PublishTLSInputs = func(ingress IngressObject, option TLSOption) {
          if renderSubject.rejected or not option.Settings and not ingress.metadata.annotations {
            return
          }
          annotations := WithTLSOption(ReadAnnotations(ingress, false), ingress, option)
          context := IngressContext{
            annotations: annotations, settings: annotations.settings, ingress: ingress, rank: AgeRank(ingress),
          }
          PublishClientCA(context)
          PublishTLSSettings(context)
        }
      %%}
