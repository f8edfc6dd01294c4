# The sections below spec.backend.tcp, which are the only ones that a TLSRoute or TCPRoute takes.
templateSnippets:
  util-route-policy-streams:
    template: |
      {%%
        var IsStreamSection = func(section string) bool {
          return hasPrefix(section, "backend.tcp.")
        }

        // The settings of such a section, under the names that HTTP backends have for them.
        var StreamSettings = func(settings any) map[string]any {
          renamed := map[string]any{}
          for name in keys(settings) {
            renamed[trimPrefix(name, "tcp-")] = settings[name]
          }
          return renamed
        }

        // The section of backend.tcp that does for TLS and TCP routes what this one does for HTTP, or "".
        var StreamCounterpart = func(section string) string {
          counterpart := "backend.tcp." + trimPrefix(section, "backend.")
          for _, entry := range extraContext.annotationSettings {
            if entry.section == counterpart {
              return counterpart
            }
          }
          return ""
        }
      %%}
