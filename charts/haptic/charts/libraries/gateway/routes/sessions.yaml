# Translates a rule's sessionPersistence, in the form of Gateway API 1.6 or with the later `cookie` and `header`.
templateSnippets:
  util-gateway-sessions:
    template: |
      {%- import "util-gateway-records" -%}
      {%- import "util-route-sessions" for PodCookie, Session -%}
      {%%
        const token = "^[-!#$%&'*+.^`|~\\w]+$"
        const durationPattern = `^(\d{1,5}(h|m|s|ms)){1,4}$`
        const protocolHeaders = `host|connection|keep-alive|upgrade|te|trailer|transfer-encoding|expect|(set-)?cookie`

        // A rule's name keeps its sessions when the rules are reordered.
        var ReadSession = func(route KubeObject, position int, rule RouteRule) Session {
          settings := rule.sessionPersistence
          id := sprint(route.kind, "/", route.metadata.namespace, "/", route.metadata.name, "/")
          id += tostring(fallback(rule.name, "#" + position))
          session := Session{Seed: route.metadata.uid + id}
          if regex_search(tostring(settings.absoluteTimeout), durationPattern) {
            timeout, _ := parseDuration(settings.absoluteTimeout)
            session.Timeout = toint(timeout.Milliseconds())
          }
          if settings["type"] == "Header" {
            session.IsHeader = true
            session.Name = settings.header.name | fallback(settings.sessionName) | fallback("X-Session")
            return session
          }
          defaultName := "session-" + sha256(id)[:12]
          session.Name = settings.cookie.name | fallback(settings.sessionName) | fallback(defaultName)
          session.CookiePath = fallback(settings.cookie.path, "/")
          lifetime := fallback(settings.cookie.lifetimeType, settings.cookieConfig.lifetimeType)
          session.IsPermanent = lifetime == "Permanent"
          return session
        }

        // Why the rule cannot have this session, or "".
        var SessionError = func(rule RouteRule, session Session) string {
          settings := rule.sessionPersistence
          isReserved := session.Name == PodCookie or hasPrefix(session.Name, "$")
          if session.IsHeader {
            isReserved = regex_search(session.Name, `^(?i)(` + protocolHeaders + `|(content|grpc|x-haptic)-.*)$`)
          }
          switch {
          case []string{"Cookie", "Header"} not contains tostring(fallback(settings["type"], "Cookie")):
            return "type must be Cookie or Header"
          case not regex_search(session.Name, token) or len(session.Name) > 256:
            return toJSON(abbreviate(session.Name, 60)) + " is no valid name. Use letters, digits, - and _"
          case isReserved:
            return "the name " + toJSON(session.Name) + " is reserved. Choose another"
          case not regex_search(tostring(fallback(settings.absoluteTimeout, "0s")), durationPattern):
            return "absoluteTimeout must be a duration such as 1h"
          case session.IsPermanent and session.Timeout == 0:
            return "a Permanent cookie needs an absoluteTimeout"
          case not session.IsHeader and not regex_search(session.CookiePath, `^/[!-:<-~]*$`):
            return "cookie.path must start with /, and contain no space or semicolon"
          }
          return ""
        }
      %%}

  # Sees `route`, `position` and `rule`, and sets rule["session"] if the settings are valid. A separate snippet, so
  # that other rules do not pay for its imports.
  # Inherits: position, route, rule
  gateway-rule-session:
    template: |
      {%- import "util-gateway-sessions" for ReadSession, SessionError -%}
      {%%-
        session := ReadSession(route, position, rule)
        field := "spec.rules[" + position + "].sessionPersistence: "
        if problem := SessionError(rule, session); problem == "" {
          rule["session"] = session
        } else if renderSubject.mode == "admission" {
          fail(field + problem)
        } else {
          recordEvent(route, "InvalidSessionPersistence", field + problem + ". The rule is served without sessions.")
        }
      -%%}
