# Lets the shared cache work together with custom error pages.
# A route with error pages takes that hop first (base/route/error-hop.yaml), and reaches the cache from its inner end.
templateSnippets:
  hop-variables-600-cache:
    template: "{% if extraContext.sharedCache.enabled %}cache_key cache_url cache_settings{% end %}"

  # Variables do not travel back through the hop, so a header carries the cache's result, as RESULT|DEGRADED.
  error-hop-frontend-600-cache:
    template: |
      {% if extraContext.sharedCache.enabled %}
          use_backend cache if { var(txn.cache_key) -m found }
          http-after-response set-header x-haptic-cache "%[var(txn.cache)]|%[var(txn.cache_degraded)]"
      {% end %}

  error-hop-backend-600-cache:
    template: |
      {% if extraContext.sharedCache.enabled %}
          http-response set-var(txn.cache,ifnotempty) res.fhdr(x-haptic-cache),field(1,|)
          http-response set-var(txn.cache_degraded) int(1) if { res.fhdr(x-haptic-cache) -m end |1 }
          http-response del-header x-haptic-cache
      {% end %}
