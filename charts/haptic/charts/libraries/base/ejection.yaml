# Failing pods leave the rotation. HAProxy only notes which backends had a failure; the agent then reads the counters
# of their servers. Healthy and idle backends cost nothing. See docs/concepts/failing-pods.md.
templatingSettings:
  extraContext:
    ejection: {enabled: true}

templateSnippets:
  # The map exists only in memory. HAProxy adds BACKEND, and the agent adds BACKEND/SERVER while that is ejected.
  backends-900-ejection:
    template: |
      {% if extraContext.ejection.enabled %}
      backend haptic-ejection from haptic-base
          http-request set-var(txn.unused) be_name,map_str(virt@haptic-ejection)
      {% end %}

  # The states are a server error (S), a server timeout (s), and a client that gave up waiting (CH).
  backend-profile-900-ejection:
    template: |
      {% if extraContext.ejection.enabled %}
      {% failed := "{ txn.conn_retries gt 0 } || { txn.sess_term_state -m beg S s CH }" %}
      http-after-response set-map(virt@haptic-ejection) %[be_name] 1 if {{ failed }}
      {% end %}

  # TCP rules cannot write maps, so the agent samples the most recent failure.
  tcp-backend-profile-900-ejection:
    template: |
      {% if extraContext.ejection.enabled %}
      tcp-response content set-var-fmt(proc.haptic.failure) %[be_name]/%[date] if { txn.conn_retries gt 0 }
      {% end %}
