templateSnippets:
  util-traefik-entry-points:
    template: |
      {%%
        // The entry points that serve a route, of those that it names. A route with TLS takes no plain requests.
        var SelectEntryPoints = func(object any, field string, names []string, hasTLS bool) []string {
          known := extraContext.traefik.entryPoints
          if not names {
            names = keys(known) | filter(name => known[name].asDefault)
          }
          if not names {
            names = keys(known) | filter(name => known[name])
          }
          if unknown := names | reject(name => known[name]); unknown {
            problem := sprintf("%s: nothing is served on %q.", field, abbreviate(join(unknown, ", "), 200))
            advice := " If it may be public, give it a port in extraContext.traefik.entryPoints."
            recordEvent(object, "UnknownEntryPoint", problem + advice)
          }
          selected := names | filter(name => known[name].port == "https" or known[name] and not hasTLS)
          if not selected and names | filter(name => known[name]) {
            recordEvent(object, "UnknownEntryPoint", field + ": a route with TLS needs an entry point for HTTPS.")
          }
          return selected
        }

        var PortsOf = func(entryPoints []string) []string {
          return sort_strings(unique(entryPoints | map(name => extraContext.traefik.entryPoints[name].port)))
        }
      %%}

  # An entry point with redirectTo sends all requests of the HTTP port to HTTPS, apart from ACME challenges.
  traefik-entry-point-redirect:
    template: |
      {%- import "util-acme" for AcmeChallengePath -%}
      {%- import "util-reason" for Reason -%}
      {%%-
        entryPoints := extraContext.traefik.entryPoints
        for name in keys(entryPoints) | filter(each => entryPoints[each].redirectTo) {
          if entryPoints[name].port != "http" or entryPoints[tostring(entryPoints[name].redirectTo)].port != "https" {
            fail("extraContext.traefik.entryPoints." + name + ".redirectTo must lead from the port http to https.")
          }
          port := trimSuffix(":" + tostring(extraContext.publicPorts.https), ":443")
          redirect := "    http-request redirect location https://%[var(txn.host)]" + port + "%[pathq]"
          isPlain := "{ var(txn.scheme) -m str http } !{ var(txn.path) -m beg " + AcmeChallengePath + " }"
          show sprintf("%s code 301 if %s { method GET } %s\n", redirect, isPlain, Reason("https_redirect"))
          show sprintf("%s code 308 if %s %s\n", redirect, isPlain, Reason("https_redirect"))
        }
      -%%}
