# Translates a rule's sessionPersistence to a Session of base/route/sessions.yaml.
templateSnippets:
  util-gateway-sessions:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-route-sessions" for PodCookie, Session -%}
      {%%
        const token = "^[-!#$%&'*+.^`|~\\w]+$"
        const durationPattern = `^(\d{1,5}(h|m|s|ms)){1,4}$`
        const protocolHeaders = `host|connection|keep-alive|upgrade|te|trailer|transfer-encoding|expect|(set-)?cookie`

        // Gateway API 1.6 has sessionName and cookieConfig. Later versions have cookie and header.
        type persistence record {
          type, sessionName, absoluteTimeout string
          cookie, cookieConfig, header carrier
        }
        type carrier record { name, path, lifetimeType string }

        // The rule's session, with the defaults. A rule's name keeps its sessions when the rules are reordered.
        var ReadSession = func(route KubeObject, position int, rule RouteRule) Session {
          var spec persistence = rule.sessionPersistence
          id := sprint(route.kind, "/", route.metadata.namespace, "/", route.metadata.name, "/")
          id += tostring(fallback(rule.name, "#" + position))
          session := Session{Seed: route.metadata.uid + id}
          if regex_search(spec.absoluteTimeout, durationPattern) {
            timeout, _ := parseDuration(spec.absoluteTimeout)
            session.Timeout = toint(timeout.Milliseconds())
          }
          if spec["type"] == "Header" {
            session.IsHeader = true
            session.Name = spec.header.name | fallback(spec.sessionName) | fallback("X-Session")
            return session
          }
          defaultName := "session-" + sha256(id)[:12]
          session.Name = spec.cookie.name | fallback(spec.sessionName) | fallback(defaultName)
          session.CookiePath = fallback(spec.cookie.path, "/")
          lifetime := fallback(spec.cookie.lifetimeType, spec.cookieConfig.lifetimeType)
          session.IsPermanent = lifetime == "Permanent"
          return session
        }

        // Why the rule cannot have this session, or "".
        var SessionError = func(rule RouteRule, session Session) string {
          var spec persistence = rule.sessionPersistence
          isReserved := session.Name == PodCookie or hasPrefix(session.Name, "$")
          if session.IsHeader {
            isReserved = regex_search(session.Name, `^(?i)(` + protocolHeaders + `|(content|grpc|x-haptic)-.*)$`)
          }
          switch {
          case []string{"Cookie", "Header"} not contains tostring(fallback(spec["type"], "Cookie")):
            return "type must be Cookie or Header"
          case not regex_search(session.Name, token) or len(session.Name) > 256:
            return toJSON(abbreviate(session.Name, 60)) + " is no valid name. Use letters, digits, - and _"
          case isReserved:
            return "the name " + toJSON(session.Name) + " is reserved. Choose another"
          case not regex_search(tostring(fallback(spec.absoluteTimeout, "0s")), durationPattern):
            return "absoluteTimeout must be a duration such as 1h"
          case session.IsPermanent and session.Timeout == 0:
            return "a Permanent cookie needs an absoluteTimeout"
          case not session.IsHeader and not regex_search(session.CookiePath, `^/[!-:<-~]*$`):
            return "cookie.path must start with /, and contain no space or semicolon"
          }
          return ""
        }
      %%}

  util-gateway-rule-session:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-sessions" for ReadSession, SessionError -%}
      {%%
        // Sets rule.session if its sessionPersistence is valid, and otherwise reports the problem.
        var AddSession = func(route RouteObject, position int, rule RouteRule) {
          session := ReadSession(route, position, rule)
          field := "spec.rules[" + position + "].sessionPersistence: "
          if problem := SessionError(rule, session); problem == "" {
            rule.session = session
          } else if renderSubject.mode == "admission" {
            fail(field + problem)
          } else {
            recordEvent(route, "InvalidSessionPersistence", field + problem + ". The rule is served without sessions.")
          }
        }
      %%}
