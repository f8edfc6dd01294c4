# Session affinity: a cookie keeps each client on one pod.
templatingSettings:
  extraContext:
    routeFeatures:
      affinity:
        title: Session affinity
        doc: Keeps a client on one pod.
        kinds: [Ingress]
        enabledBy: [affinity]
    annotationSettings:
      affinity:
        feature: affinity
        values: [cookie]
        defaults: {session-cookie-name: INGRESSCOOKIE, session-cookie-strategy: insert}
        field: backend.affinity
        fieldValue: cookie
        doc: Sets a cookie that keeps a client on one pod.
      session-cookie-name:
        feature: affinity
        type: token
        field: backend.affinity.cookieName
        doc: Name of the affinity cookie.
      session-cookie-strategy:
        feature: affinity
        values: [insert, rewrite, prefix]
        field: backend.affinity.strategy
        doc: Whether HAProxy adds the cookie or changes the application's.
      session-cookie-dynamic:
        feature: affinity
        type: bool
        field: backend.affinity.dynamic
        doc: Names the pod by a hash in the affinity cookie. If false, the value is the pod's name.
        defaultDoc: "`true`"
      session-cookie-keywords:
        feature: affinity
        type: cookie-keywords
        field: backend.affinity.keywords
        doc: HAProxy's options for the cookie.
        defaultDoc: "`indirect nocache httponly`"
      session-cookie-preserve:
        feature: affinity
        type: bool
        field: backend.affinity.preserve
        doc: Keeps a cookie that the application sets itself.
      session-cookie-domain:
        feature: affinity
        type: host
        field: backend.affinity.domain
        doc: Domain for which browsers send the affinity cookie.
      session-cookie-path:
        feature: affinity
        type: path
        field: backend.affinity.path
        doc: Path below which browsers send the affinity cookie.
        defaultDoc: the path of the rule
      session-cookie-max-age:
        feature: affinity
        type: number
        field: backend.affinity.maxAgeSeconds
        doc: Seconds for which browsers keep the affinity cookie.
      session-cookie-samesite:
        feature: affinity
        values: [None, Lax, Strict]
        field: backend.affinity.sameSite
        doc: Whether browsers send the affinity cookie with requests from other sites. None implies Secure.
      session-cookie-secure:
        feature: affinity
        type: bool
        field: backend.affinity.secure
        doc: Makes browsers send the affinity cookie only over HTTPS.

_policySchema:
  backend.affinity:
    description: Keeps a client on one pod with a cookie. The rule's own sessionPersistence takes precedence.
  backend.affinity.cookieName: {description: The default is INGRESSCOOKIE.}
  backend.affinity.strategy:
    description: "Whether HAProxy adds the cookie, which is the default, or changes the application's."
  backend.affinity.keywords: {description: "Replaces HAProxy's cookie keywords indirect, nocache and httponly."}

templateSnippets:
  # Inherits: backendContext
  annotation-backend-500-affinity-cookie:
    template: |
      {%- import "util-affinity-options" for ApplyAffinity -%}
      {%- ApplyAffinity(backendContext) -%}

  util-affinity-options:
    template: |
      {%- import "util-annotation-contexts" for BackendContext -%}
      {%- import "util-route-sessions" for Affinity, WithAffinity -%}
      {%%
        // Adds the affinity cookie to an HTTP backend.
        var ApplyAffinity = func(context BackendContext) {
          s, backend := context.settings, context.backend
          if not s.affinity or backend.mode == "tcp" {
            return
          }
          usualKeywords := []string{"indirect", "nocache", "httponly"}
          affinity := Affinity{
            Cookie: s["session-cookie-name"],
            Strategy: s | dig_string("insert", "session-cookie-strategy"),
            ShowsPodName: not fallback(s["session-cookie-dynamic"], true),
            Keywords: toStringSlice(s["session-cookie-keywords"] | fallback(usualKeywords)),
            Path: s["session-cookie-path"],
            Domain: s["session-cookie-domain"],
            SameSite: s["session-cookie-samesite"],
            MaxAge: toint(s["session-cookie-max-age"]),
          }
          for keyword in []string{"preserve", "secure"} {
            if s["session-cookie-" + keyword] {
              affinity.Keywords = append(affinity.Keywords, keyword)
            }
          }
          // The cookie's path defaults to the rule's, unless that has special characters.
          if affinity.Path == "" and regex_search(context.path.path, `^/[-.~\w/]+$`) {
            affinity.Path = trimSuffix(context.path.path, "/")
          }
          for option, value := range WithAffinity(backend, affinity) {
            backend[option] = value
          }
        }
      %%}
