templateSnippets:
  # Without this check, HAProxy would reject the QUIC bind with an unclear message.
  features-010-check-http3:
    template: |
      {%%
        if extraContext.http3.enabled and not capabilities.supports_quic {
          fail("extraContext.http3.enabled is true, but this HAProxy was built without QUIC. " +
            "Disable HTTP/3, or use an image for which haproxy -vv lists +QUIC, such as the official 3.2 or 3.4.")
        }
      %%}
