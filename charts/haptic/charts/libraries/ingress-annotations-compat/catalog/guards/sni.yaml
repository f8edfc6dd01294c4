# Requires that a request's host is the name that its TLS connection asked for (SNI).
templatingSettings:
  extraContext:
    renamedSettings:
      tls.requireSniHostMatch: {to: routeDefaults.require-sni-host-match}
    annotationSettings:
      require-sni-host-match:
        feature: request-checks
        type: bool
        security: true
        guard: true
        doc: Requires a TLS connection's SNI name to be the request's host. Another name, or none, gets 421.

templateSnippets:
  # Turns the check off under TLS passthrough, where the SNI name itself selects the route.
  # Inherits: s
  annotation-dialect-900-sni:
    template: |
      {%%-
        if s["ssl-passthrough"] and s["require-sni-host-match"] {
          s["require-sni-host-match"] = false
        }
      -%%}

  # Prints the step that answers 421 to another name.
  # Inherits: s
  annotation-policy-110-sni:
    template: |
      {%- import "util-route-redirects" for RequireSNIStep -%}
      {%%-
        if s["require-sni-host-match"] {
          show RequireSNIStep()
        }
      -%%}
