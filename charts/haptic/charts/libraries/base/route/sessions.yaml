# Session persistence across the weighted backends of a route. route-sessions.lua describes the token.
templateSnippets:
  util-route-sessions:
    template: |
      {%- import "util-route-filters" for Filter -%}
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

        // Adds the backend options that a SessionStep needs. All such backends can share a profile.
        var WithSessions = func(options map[string]any) map[string]any {
          profile := append(toStringSlice(options.profile), "cookie " + PodCookie + " insert indirect nocache")
          return merge(options, map[string]any{"profile": profile, "serverCookies": "name", "keepTerminating": true})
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
