templatingSettings:
  extraContext:
    # The ciphers that clients may use up to TLS 1.2, in OpenSSL's format. "" keeps the TLS library's defaults.
    tlsCiphers: ""
    # The same for TLS 1.3.
    tlsCiphersuites: ""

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
