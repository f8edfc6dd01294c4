# HTTP/3, which extraContext.http3.enabled turns on.
templateSnippets:
  # The bind line for QUIC. `name` must start with "quic", by which frontend-connection recognizes it.
  util-quic-bind:
    template: |
      {% macro QuicBind(port int, name string, options string) %}
          .if streq("${HAPTIC_BIND_ADDRESS-*}","[::]")
          bind quic6@[::]:{{ port }} v4v6 name {{ name }} {{ options }}
          .else
          bind "quic4@${HAPTIC_BIND_ADDRESS-*}:{{ port }}" name {{ name }} {{ options }}
          .endif
      {%- end %}

  # Without this check, HAProxy would reject the QUIC bind with an unclear message.
  features-010-check-http3:
    template: |
      {%%
        if extraContext.http3.enabled and not capabilities.supports_quic {
          fail("extraContext.http3.enabled is true, but this HAProxy was built without QUIC. " +
            "Disable HTTP/3, or use an image for which haproxy -vv lists +QUIC, such as the official 3.2 or 3.4.")
        }
      %%}
