# Sticky sessions. A Session belongs to a route and also keeps the choice among its weighted backends. An Affinity
# belongs to a backend, whichever route leads there. route-sessions.lua implements both and describes the tokens.
templateSnippets:
  util-route-sessions:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // Names the pod between Lua and the backend. Neither the client nor the pod sees it.
        const PodCookie = "haptic-pod"

        type Session struct {
          // Keys the tokens. It must differ between routes, and be unknown to clients.
          Seed string
          // The name of the cookie or header.
          Name string
          IsHeader bool
          // Milliseconds from the start of a session. 0 is unlimited.
          Timeout int
          CookiePath string
          // Whether the cookie outlives the browser session.
          IsPermanent bool
        }

        type SessionChoice struct {
          // With 0, only existing sessions get here.
          Weight int
          // One word that identifies the choice while weights and backend options change.
          ID string
          // Backend gets the request. PodBackend has the pods as servers, and the options of WithSessions.
          Backend, PodBackend, Steps string
        }

        type Affinity struct {
          Cookie string
          // "insert" adds the cookie. "prefix" and "rewrite" edit the application's own, which keeps its attributes,
          // so the fields after ShowsPodName do not apply.
          Strategy string
          // Whether the cookie has the pod's name instead of a hash of it.
          ShowsPodName bool
          // Those of HAProxy's cookie directive: indirect, nocache, postonly, preserve, httponly and secure.
          Keywords []string
          Path, Domain, SameSite string
          // Seconds. With 0, the cookie ends with the browser session.
          MaxAge int
        }

        // Gives each server a cookie value. A terminating pod keeps its sessions while it serves.
        var withPersistence = func(options BackendSpec, cookie []string, showsPodName bool) BackendSpec {
          profile := append(toStringSlice(options.profile), "cookie " + join(cookie, " "))
          added := BackendSpec{profile: profile, serverCookies: true, keepTerminating: true}
          if showsPodName {
            added.serverCookies = "name"
          }
          return merge(options, added)
        }

        // Adds the backend options that a SessionStep needs. All such backends can share a profile.
        var WithSessions = func(options BackendSpec) BackendSpec {
          return withPersistence(options, []string{PodCookie, "insert", "indirect", "nocache"}, true)
        }

        var cookieAttributes = func(affinity Affinity) string {
          text := "; Path=/" + trimPrefix(affinity.Path, "/")
          if affinity.Keywords contains "httponly" {
            text += "; HttpOnly"
          }
          if affinity.Keywords contains "secure" or affinity.SameSite == "None" {
            text += "; Secure"
          }
          if affinity.Domain != "" {
            text += "; Domain=" + affinity.Domain
          }
          if affinity.MaxAge > 0 {
            text += "; Max-Age=" + affinity.MaxAge
          }
          if affinity.SameSite != "" {
            text += "; SameSite=" + affinity.SameSite
          }
          return text
        }

        // Adds the backend options that keep a client on one of its pods.
        var WithAffinity = func(options BackendSpec, affinity Affinity) BackendSpec {
          if affinity.Strategy != "insert" {
            return withPersistence(options, []string{affinity.Cookie, affinity.Strategy}, affinity.ShowsPodName)
          }
          cookie := []string{PodCookie, "insert", "indirect"}
          onRequest, onResponse := "forward", "replace"
          for keyword in affinity.Keywords {
            switch keyword {
            case "nocache", "postonly":
              cookie = append(cookie, keyword)
            case "indirect":
              onRequest = "hide"
            case "preserve":
              onResponse = "preserve"
            }
          }
          const noGuard = " # haptic:no-guard"
          const resume = "http-request lua.session_resume %s %s if { req.fhdr_cnt(cookie) gt 0 }"
          const start = "http-after-response lua.session_start %s %s %s if { res.fhdr_cnt(set-cookie) gt 0 }"
          body := append(
            toStringSlice(options.body),
            sprintf(resume, affinity.Cookie, onRequest) + noGuard,
            sprintf(start, affinity.Cookie, onResponse, queryEscape(cookieAttributes(affinity))) + noGuard,
          )
          return withPersistence(merge(options, BackendSpec{body: body}), cookie, affinity.ShowsPodName)
        }

        // Like SplitStep, for requests without a valid session. If all weights are 0, they keep the route's backend.
        var SessionStep = func(session Session, choices []SessionChoice) string {
          fields, total := []any{}, 0
          for choice in choices {
            fields = append(fields, choice.Weight, choice.Backend, choice.Steps, choice.ID, choice.PodBackend)
            total += choice.Weight
          }
          settings := []any{
            sha256(session.Seed)[:32], session.Name, session.IsHeader, session.Timeout, session.CookiePath,
            session.IsPermanent, total,
          }
          return Filter("session", append(settings, fields...)...)
        }
      %%}
