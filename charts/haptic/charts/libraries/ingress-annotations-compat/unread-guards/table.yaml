# Lists the access rules of other controllers, so that they are recognized even while their library is off.
templatingSettings:
  extraContext:
    # The annotations that keep clients out, by their name in any dialect. Empty and false values count for none.
    #   kind       no guard of HAPTIC has the kinds `router` and `snippet`, because nobody knows what those admit
    #   unless     annotations of the same prefix, each with a pattern for lower-case values that make it no guard
    #   syntax     the language of a snippet. It is a guard only if it can refuse a request
    #   onService  the library that reads it on a Service too
    #   prefix     the only prefix under which it counts
    #   library    for a library that declares no dialect, and that has `snippet` while it is on
    unreadGuards:
      auth-secret: {kind: authentication, onService: haproxy-ingress}
      auth-url: {kind: authentication, onService: haproxy-ingress}
      oauth: {kind: authentication, onService: haproxy-ingress}
      enable-global-auth: {kind: authentication}
      client-ca: {kind: authentication}
      auth-tls-secret: {kind: authentication, unless: {auth-tls-verify-client: '^(off|optional.*)$'}}
      auth-tls-match-cn: {kind: authentication, unless: {auth-tls-secret: '^$', auth-tls-verify-client: '^off$'}}
      allowlist-source-range:
        kind: allow-list
        onService: haproxy-ingress
        unless: {allowlist-source-range: &everyone '^([^!]*[,\s])?0\.0\.0\.0/0([,\s][^!]*)?$'}
      whitelist-source-range:
        kind: allow-list
        onService: haproxy-ingress
        unless: {whitelist-source-range: *everyone}
      allow-list: {kind: allow-list, unless: {allow-list: *everyone}}
      whitelist: {kind: allow-list, unless: {whitelist: *everyone}}
      denylist-source-range: {kind: deny-list, onService: haproxy-ingress}
      deny-list: {kind: deny-list}
      blacklist: {kind: deny-list}
      waf: {kind: waf, unless: {waf-mode: '^detect$'}}
      enable-modsecurity: &modsecurity
        kind: waf
        unless: {enable-modsecurity: '^false$', modsecurity-snippet: 'secruleengine\s+(off|detectiononly)'}
      enable-owasp-core-rules: *modsecurity
      modsecurity-snippet: *modsecurity
      server-snippet: &nginx {kind: snippet, syntax: nginx, prefix: &nginxPrefix nginx.ingress.kubernetes.io/}
      configuration-snippet: *nginx
      auth-snippet: {kind: snippet, syntax: nginx, prefix: *nginxPrefix, unless: {auth-url: '^$'}}
      config-backend: {kind: snippet, syntax: haproxy, onService: haproxy-ingress}
      backend-config-snippet: {kind: snippet, syntax: haproxy, onService: haproxytech}
      canary: {kind: canary, prefix: *nginxPrefix, unless: {canary: '^f$'}}
      router.middlewares:
        kind: router
        unless: {router.middlewares: '^[,\s]*$'}
        prefix: &traefikPrefix traefik.ingress.kubernetes.io/
        library: traefik
        snippet: &traefikSnippet ingress-options-600-traefik-middlewares
      router.entrypoints:
        kind: router
        unless: {router.entrypoints: '^[,\s]*$|(^|[,\s])(web|websecure|https?)([,\s]|$)'}
        prefix: *traefikPrefix
        library: traefik
        snippet: *traefikSnippet
      router.tls.options:
        kind: router
        unless: {router.tls.options: '^default$'}
        prefix: *traefikPrefix
        library: traefik
        snippet: *traefikSnippet

templateSnippets:
  util-unread-guard-table:
    template: |
      {%%
        type UnreadGuardRule record { kind, syntax, onService, prefix, library, snippet string; unless any }

        // The table's entry for an annotation, or nil. Traefik ignores the case of its names.
        var UnreadGuardEntry = func(key string) UnreadGuardRule {
          length := index(key, "/") + 1
          prefix, name := key[:length], key[length:]
          var entry UnreadGuardRule = extraContext.unreadGuards[toLower(name)]
          isOtherName := name != toLower(name) and entry.library != "traefik"
          isOtherPrefix := entry.prefix and entry.prefix != prefix
          if isOtherName or isOtherPrefix {
            return nil
          }
          return entry
        }
      %%}
