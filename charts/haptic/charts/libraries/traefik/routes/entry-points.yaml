# Selects the entry points of a route, and redirects those with redirectTo. own-ports.yaml has the further ports, which
# Traefik installations use for SSH and for private routes.
#
# - An entry point for HTTP or HTTPS is another bind of the usual frontend, so it has the same guards, limits and logs.
#   A rule's condition names its ports.
# - Host aliases and other Ingresses have no such condition. A rule after routing therefore compares the route's flags
#   with the port, and answers 404.
# - HAProxy cannot make the PROXY header optional on one bind. A TCP frontend takes the port, looks at the first bytes,
#   and relays to an internal socket that replaces the bind. The macro `Bind` prints that socket, so every frontend
#   works unchanged.
#
# Each connection to a port with an optional header takes an internal hop. On a further port, an exact or longer path of
# another Ingress can hide a rule of the same host, which then gets 404. A copy of a snippet that knows only two ports
# could publish a private route, so further ports refuse such copies.
templateSnippets:
  util-traefik-entry-points:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-traefik-own-ports" for ProtocolOf -%}
      {%%
        // The entry points that serve a route, of those that it names. A route with TLS takes no plain requests.
        var SelectEntryPoints = func(object KubeObject, field string, names []string, hasTLS bool) []string {
          known := extraContext.traefik.entryPoints
          if not names {
            names = keys(known) | filter(name => known[name].asDefault)
          }
          if not names {
            names = keys(known) | filter(name => known[name] and ProtocolOf(name) != "tcp")
          }
          if unknown := names | reject(name => known[name]); unknown {
            problem := sprintf("%s: nothing is served on %q.", field, abbreviate(join(unknown, ", "), 200))
            advice := " If it may be public, give it a port in extraContext.traefik.entryPoints."
            recordEvent(object, "UnknownEntryPoint", problem + advice)
          }
          selected := names | filter(name => ProtocolOf(name) == "https" or ProtocolOf(name) == "http" and not hasTLS)
          if forTCP := names | filter(name => ProtocolOf(name) == "tcp"); forTCP {
            problem := sprintf("%s: %q serves only an IngressRouteTCP without TLS.", field, forTCP[0])
            recordEvent(object, "UnknownEntryPoint", problem + " Name another entry point.")
          } else if not selected and names | filter(name => known[name]) {
            recordEvent(object, "UnknownEntryPoint", field + ": a route with TLS needs an entry point for HTTPS.")
          }
          return selected
        }

        // The distinct ports of these entry points: http, https or numbers.
        var PortsOf = func(entryPoints []string) []string {
          return sort_strings(unique(entryPoints | map(name => tostring(extraContext.traefik.entryPoints[name].port))))
        }
      %%}

  # An entry point with redirectTo sends all requests of its port to HTTPS, apart from ACME challenges.
  traefik-entry-point-redirect:
    template: |
      {%- import "util-acme" for AcmeChallengePath -%}
      {%- import "util-reason" for Reason -%}
      {%- import "util-traefik-own-ports" for HasOwnPort, OwnPorts, ProtocolOf -%}
      {%%-
        entryPoints := extraContext.traefik.entryPoints
        for name in keys(entryPoints) | filter(each => entryPoints[each].redirectTo) {
          port := tostring(entryPoints[name].redirectTo)
          if entryPoints[port].port == "https" {
            port = ":" + extraContext.publicPorts.https
          }
          if ProtocolOf(name) != "http" or not regex_search(port, `^:[1-9]\d{0,4}$`) {
            const advice = " must lead from HTTP to an entry point with the port https, or to a :PORT."
            fail("extraContext.traefik.entryPoints." + name + ".redirectTo" + advice)
          }
          port = trimSuffix(port, ":443")
          redirect := "    http-request redirect location https://%[var(txn.host)]" + port + "%[pathq]"
          isPlain := "{ var(txn.scheme) -m str http } !{ var(txn.path) -m beg " + AcmeChallengePath + " }"
          if HasOwnPort(name) or OwnPorts("http") {
            isPlain += sprintf(" { var(txn.haptic_port) -m str %v }", entryPoints[name].port)
          }
          show sprintf("%s code 301 if %s { method GET } %s\n", redirect, isPlain, Reason("https_redirect"))
          show sprintf("%s code 308 if %s %s\n", redirect, isPlain, Reason("https_redirect"))
        }
      -%%}
