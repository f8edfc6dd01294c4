# The ciphers and key exchange groups that HAProxy offers to clients.
templatingSettings:
  extraContext:
    # The ciphers that clients may use up to TLS 1.2, in OpenSSL's format. "" keeps the TLS library's defaults.
    # A list of only TLS 1.3 suites requires TLS 1.3 with one of them.
    tlsCiphers: ""
    # The same for TLS 1.3.
    tlsCiphersuites: ""
    # The groups for the key exchange, such as X25519MLKEM768:X25519:P-256:P-384.
    tlsGroups: ""

templateSnippets:
  util-cipher-lists:
    template: |
      {%%
        // The TLS 1.3 suites of a cipher list that adds no older cipher, or else "". OpenSSL rejects such a list.
        var OnlyTLS13Suites = func(list string) string {
          const suite = `^TLS_(AES_128_(GCM|CCM|CCM_8)_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305_SHA256)$`
          rules := regexp(`[^:, ]+`).FindAll(list, -1)
          // A rule that starts with one of these characters removes or reorders ciphers.
          added := rules | reject(rule => regex_search(rule, `^[-!+@]`))
          if added | reject(rule => regex_search(rule, suite)) {
            return ""
          }
          return join(added | reject(name => rules contains ("!" + name) or rules contains ("-" + name)), ":")
        }

        // Turns such a list among the options of a crt-list entry or a server into options for TLS 1.3 alone.
        var TranslateTLS13Ciphers = func(options []string) []string {
          lists := options | filter(option => hasPrefix(option, "ciphers "))
          if not lists {
            return options
          }
          suites := OnlyTLS13Suites(trimPrefix(lists[len(lists)-1], "ciphers "))
          if suites == "" {
            return options
          }
          kept := options | reject(option => hasPrefix(option, "ciphers "))
          if not (kept | filter(option => hasPrefix(option, "ciphersuites "))) {
            kept = append(kept, "ciphersuites " + suites)
          }
          // Of two minimum versions, HAProxy takes the last.
          return append(kept, "ssl-min-ver TLSv1.3")
        }
      %%}

  # Applies the three settings to every TLS bind.
  global-settings-310-ciphers:
    template: |
      {% import "util-escape" for Quote %}
      {% import "util-cipher-lists" for OnlyTLS13Suites %}
      {% if suites := OnlyTLS13Suites(tostring(extraContext.tlsCiphers)); suites != "" %}
          ssl-default-bind-options ssl-min-ver TLSv1.3
          ssl-default-bind-ciphersuites {{ suites }}
      {% else if extraContext.tlsCiphers %}
          ssl-default-bind-ciphers {{ Quote(extraContext.tlsCiphers) }}
      {% end %}
      {% if extraContext.tlsCiphersuites %}
          ssl-default-bind-ciphersuites {{ Quote(extraContext.tlsCiphersuites) }}
      {% end %}
      {% if extraContext.tlsGroups %}
          ssl-default-bind-curves {{ Quote(extraContext.tlsGroups) }}
      {% end %}
