# The rules with which a backend compresses its responses.
templateSnippets:
  util-compression:
    template: |
      {%%
        // The lines of a backend that compresses the media types, which are separated by spaces. HAProxy sends Vary
        // only with a response that it has compressed, so a cache could serve the large copy to all clients.
        var CompressionLines = func(algorithm string, types string) []string {
          const vary = "http-response add-header Vary Accept-Encoding if { res.hdr(content-type) -i -m beg -- %s }" +
            " !{ res.hdr(vary) -i -m str accept-encoding * } # haptic:no-guard"
          lines := []string{"compression algo " + algorithm}
          // HAProxy accepts 64 words in a line.
          for some in regexp(`\S+( \S+){0,39}`).FindAll(types, -1) {
            lines = append(lines, "compression type " + some, sprintf(vary, some))
          }
          return lines
        }
      %%}
