# Checks a request against its route's TLSOption, as far as the handshake has not: a connection may be for another host,
# and a rule without a host has no handshake of its own.
#   route-inputs: tls-names.map  NAME, for each name in the certificate of a route or of the store's list
#   routes: annotation-data.map  ID/cipher/NAME, for each cipher of the routes with the flag ciphers=ID
templateSnippets:
  util-traefik-tls-names:
    template: |
      {%- import "util-certificates" for CertificateNames, LoadCertificate -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for AgeRank, IsHostname -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        // Lists the names in the certificates of an Ingress or an Ingress view, for sniStrict.
        var PublishTLSNames = func(ingress IngressObject) {
          for entry in toSlice(ingress.spec.tls) | filter(each => each.secretName) | unique_by("secretName") {
            if certificate := LoadCertificate(ingress.metadata.namespace, entry.secretName); certificate.Reason == "" {
              for name in CertificateNames(certificate) | filter(each => IsHostname(each)) {
                MapEntry("tls-names.map", name, "1", AgeRank(ingress))
              }
            }
          }
        }
      %%}

  util-traefik-tls-flags:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%- import "util-traefik-differences" for IsAccepted, OrAccept -%}
      {%- import "util-traefik-own-ports" for HasTLSPort -%}
      {%- import "util-traefik-tls-options" for DefaultOption, TLSOption -%}
      {%%
        // The option's flags, with one for its ciphers, which are published under an id.
        var flagsOf = func(option TLSOption) []string {
          ciphers := tostring(option.Settings["ssl-ciphers"])
          if ciphers == "" {
            return option.Flags
          }
          id := sha256(ciphers)[:16]
          for name in split(ciphers, ":") {
            MapEntry("annotation-data.map", id + "/cipher/" + name, "1", id)
          }
          return append([]string{"ciphers=" + id}, option.Flags...)
        }

        // Traefik gives a rule without a host the handshake of the default option, whichever it names.
        var hostlessFlags = func(route KubeObject, named TLSOption) []string {
          flags := flagsOf(DefaultOption(route))
          if flags | filter(flag => flag == "no-h2" or hasPrefix(flag, "max-")) {
            const problem = "The default TLSOption's maxVersion and alpnProtocols cannot be negotiated for a rule " +
              "without a host, so most HTTPS clients get 421. Name the host"
            recordEvent(route, "InvalidTLSOption", problem + OrAccept("hostlessTLS") + ".", "error")
          }
          if not flags {
            return named.Flags
          }
          own := named.Flags | filter(flag => flag == "strict-sni" or hasPrefix(flag, "min-"))
          return unique(append(append(own, "any-host"), flags...))
        }

        // Reports a host whose clients sniStrict would reject.
        var CheckStrictName = func(route KubeObject, option TLSOption, host string) {
          if option.Flags not contains "strict-sni" or host == "" or hasPrefix(host, "*") or IsAccepted("sniStrict") {
            return
          }
          for name in []string{host, WildcardOf(host)} {
            if _, found := shared.Select("route-inputs", "tls-names.map", name); found {
              return
            }
          }
          problem := sprintf("sniStrict rejects TLS for %q, which has only the default certificate. Give it one", host)
          recordEvent(route, "InvalidTLSOption", problem + OrAccept("sniStrict") + ".", "error")
        }

        // The route flags for a rule with this host.
        var TLSFlags = func(route KubeObject, option TLSOption, host string, entryPoints []string) []string {
          CheckStrictName(route, option, host)
          if host != "" {
            return flagsOf(option)
          } else if renderSubject.rejected or IsAccepted("hostlessTLS") or not HasTLSPort(entryPoints) {
            return option.Flags
          }
          return hostlessFlags(route, option)
        }
      %%}

  features-990-traefik-tls-names:
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%
        RegisterMap("tls-names.map", incremental_ranked_text_fragment("route-inputs", "tls-names.map"), false)
        planRegistry.MapFields("tls-names.map", map[string]any{"plain": true})
      %%}

  global-settings-440-traefik-client-hello:
    template: |
      {# HAProxy completes a handshake without a common protocol, as if the client had offered none. #}
          # Keeps the ClientHello's list of extensions, for a TLSOption's alpnProtocols.
          tune.ssl.capture-buffer-size 512

  traefik-handshake-acls:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% import "util-traefik-differences" for IsAccepted %}
          # 16 is the number of the ALPN extension.
          acl haptic_offers_alpn ssl_fc_extlist_bin,be2dec(/,2) -m dir 16
          acl haptic_agreed_alpn ssl_fc_alpn -m len gt 0
      {% if IsAccepted("sniStrict") %}
          acl haptic_known_sni always_true
      {% else %}
          acl haptic_known_sni ssl_fc_sni,lower,map_str({{ MapPath("tls-names") }}) -m found
          acl haptic_known_sni ssl_fc_sni,lower,regsub(^[^.]+,*),map_str({{ MapPath("tls-names") }}) -m found
      {% end %}

  # Answers 421 if the connection does not meet the route's flags.
  frontend-filters-090-traefik-tls:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% import "util-reason" for Reason %}
          # A TLSOption holds for a request even if its handshake had other settings.
          acl haptic_sni_is_host ssl_fc_sni,lower,strcmp(txn.host) eq 0
          acl haptic_other_tls ssl_fc_has_sni,not -m bool
          acl haptic_other_tls ssl_fc_sni,lower,strcmp(txn.host),bool -m bool
          acl haptic_other_tls var(txn.route_flags) -m sub ,any-host,
      {{ render "traefik-handshake-acls" -}}
          {% const cipherKey = "var(txn.route_flags),param(ciphers,','),concat(/cipher/,txn.haptic_cipher)" %}
          acl haptic_listed_cipher "{{ cipherKey }},map_str({{ MapPath("annotation-data") }})" -m found
          http-request set-var(txn.haptic_cipher) ssl_fc_cipher if { var(txn.route_flags) -m sub ,ciphers= }
      {%%
        refuse := func(flag string, condition string) string {
          const format = "    http-request return status 421 if { var(txn.route_flags) -m sub ,%s } { ssl_fc } %s %s\n"
          return sprintf(format, flag, condition, Reason("misdirected"))
        }
        protocols, lowest := []string{"TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"}, tostring(extraContext.minTLSVersion)
        for minor in seq(len(protocols)) {
          version := sprintf("TLSv1.%d", minor)
          if older := protocols[:minor]; older and version > lowest {
            show refuse("min-" + version + ",", "{ ssl_fc_protocol " + join(older, " ") + " }")
          }
          if newer := protocols[minor + 1:]; newer and version >= lowest {
            show refuse("max-" + version + ",", "haptic_other_tls { ssl_fc_protocol " + join(newer, " ") + " }")
          }
        }
        show refuse("ciphers=", "haptic_other_tls !{ ssl_fc_protocol TLSv1.3 } !haptic_listed_cipher")
        show refuse("no-h2,", "{ fc_http_major 2 } haptic_other_tls")
        show refuse("no-h2,", "{ fc_http_major 2 } !{ ssl_fc_alpn h2 }")
        show refuse("strict-alpn,", "!{ fc_http_major 3 } !haptic_agreed_alpn haptic_offers_alpn")
        show refuse("strict-sni,", "!haptic_sni_is_host")
        show refuse("strict-sni,", "!haptic_known_sni")
      %%}
