templateSnippets:
  util-ca-bundle:
    template: |
      {%- import "util-pem" for PemBlocks -%}
      {%%
        // The certificates in a PEM text, or "" if any of them is unreadable.
        var CABundle = func(text string) string {
          const begin = "-----BEGIN CERTIFICATE-----"
          bundle := ""
          for _, part := range split(text, begin)[1:] {
            block := join(PemBlocks(begin + part, "CERTIFICATE"), "")
            if certificate_info(block, "").notAfter == "" {
              return ""
            }
            bundle += block
          }
          return bundle
        }

        // Named by content, so that connections and sessions verified against an older bundle are not reused.
        var RegisterCABundle = func(bundle string) string {
          path := fileRegistry.Register("ca-file", "ca-" + sha256(bundle)[:32] + ".pem", bundle)
          return path
        }
      %%}
