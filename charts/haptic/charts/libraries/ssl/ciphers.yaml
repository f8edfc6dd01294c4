templatingSettings:
  extraContext:
    # The ciphers that clients may use up to TLS 1.2, in OpenSSL's format. "" keeps the TLS library's defaults.
    tlsCiphers: ""
    # The same for TLS 1.3.
    tlsCiphersuites: ""
    # The groups for the key exchange, such as X25519MLKEM768:X25519:P-256:P-384.
    tlsGroups: ""

templateSnippets:
  global-settings-310-ciphers:
    template: |
      {% import "util-escape" for Quote %}
      {% if extraContext.tlsCiphers %}
          ssl-default-bind-ciphers {{ Quote(extraContext.tlsCiphers) }}
      {% end %}
      {% if extraContext.tlsCiphersuites %}
          ssl-default-bind-ciphersuites {{ Quote(extraContext.tlsCiphersuites) }}
      {% end %}
      {% if extraContext.tlsGroups %}
          ssl-default-bind-curves {{ Quote(extraContext.tlsGroups) }}
      {% end %}
