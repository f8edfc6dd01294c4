templatingSettings:
  extraContext:
    routeFeatures:
      affinity:
        title: Session affinity
        doc: Keeps a client on one pod.
        kinds: [Ingress]
    annotationSettings:
      affinity:
        feature: affinity
        values: [cookie]
        defaults: {session-cookie-name: INGRESSCOOKIE, session-cookie-strategy: insert}
        field: backend.affinity
        fieldValue: cookie
        doc: Keeps a client on one pod.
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
        doc: "If false, the value is the pod's name instead of a hash."
      session-cookie-keywords:
        feature: affinity
        type: cookie-keywords
        field: backend.affinity.keywords
        doc: Replaces `indirect nocache httponly`.
      session-cookie-preserve:
        feature: affinity
        type: bool
        field: backend.affinity.preserve
        doc: Keeps a cookie that the application sets itself.
      session-cookie-domain: {feature: affinity, type: host, field: backend.affinity.domain, doc: Domain attribute.}
      session-cookie-path:
        feature: affinity
        type: path
        field: backend.affinity.path
        doc: Path attribute. The default is the path of the rule.
      session-cookie-max-age:
        feature: affinity
        type: number
        field: backend.affinity.maxAgeSeconds
        doc: Max-Age attribute.
      session-cookie-samesite:
        feature: affinity
        values: [None, Lax, Strict]
        field: backend.affinity.sameSite
        doc: SameSite attribute. None implies Secure.
      session-cookie-secure: {feature: affinity, type: bool, field: backend.affinity.secure, doc: Secure attribute.}

_policySchema:
  backend.affinity:
    description: Keeps a client on one pod with a cookie. The rule's own sessionPersistence takes precedence.
  backend.affinity.cookieName: {description: The default is INGRESSCOOKIE.}
  backend.affinity.strategy:
    description: "Whether HAProxy adds the cookie, which is the default, or changes the application's."
  backend.affinity.keywords: {description: "Replaces HAProxy's cookie keywords indirect, nocache and httponly."}
