# Prepares the CA bundles with which HAProxy verifies clients and pods.
templateSnippets:
  util-bundle-blocks:
    template: |
      {%%
        // The distinct certificates in a result of CABundle.
        var BundleBlocks = func(bundle string) []string {
          const begin = "-----BEGIN"
          return split(bundle, begin)[1:] | map(rest => begin + rest) | unique()
        }
      %%}

  util-ca-bundle:
    template: |
      {%- import "util-bundle-blocks" for BundleBlocks -%}
      {%- import "util-certificate-records" -%}
      {%- import "util-pem" for PemBlocks -%}
      {%%
        // The certificates in a PEM text, or "" if any of them is unreadable.
        var CABundle = func(text string) string {
          const begin = "-----BEGIN CERTIFICATE-----"
          bundle := ""
          for part in split(text, begin)[1:] {
            block := join(PemBlocks(begin + part, "CERTIFICATE"), "")
            if certificate_info(block, "").notAfter == "" {
              return ""
            }
            bundle += block
          }
          return bundle
        }

        // Registers the bundle's file and returns its path. It is named by its content, so that connections and
        // sessions that an older bundle has verified are not reused.
        var RegisterCABundle = func(bundle string) string {
          path := fileRegistry.Register("ca-file", "ca-" + sha256(bundle)[:32] + ".pem", bundle)
          return path
        }

        // A digest of the common name, if the certificate is a root with one plain common name. Otherwise "".
        var rootNameDigest = func(block string) string {
          var info CertificateInfo = certificate_info(block, "")
          subject := regexp(`\\.`).ReplaceAll(info.subject, "?")
          commonName := regexp(`(?:^|, )CN=([-\w .]+)(?:,|$)`).FindSubmatch(subject)
          if info.selfSigned and commonName and len(split(subject, "CN=")) == 2 {
            return sha256(commonName[1])[:16]
          }
          return ""
        }

        // Lists a bundle's certificates as DIGEST.NAME_ each, for route-client-cas.lua. NAME is its rootNameDigest.
        // A large bundle is one member.
        var CAMembers = func(bundle string) string {
          blocks := BundleBlocks(bundle)
          if len(blocks) > 64 {
            return sha256(bundle)[:32] + "._"
          }
          return blocks | map(block => sha256(block)[:32] + "." + rootNameDigest(block) + "_") | join("")
        }
      %%}
