# HAProxy's counters say how many of a backend's requests failed, but not how. So HAProxy notes each kind of failure in
# a map, which the agent reads and empties. See docs/concepts/request-outcomes.md.
templateSnippets:
  # The map exists only in memory. Its keys are BACKEND/STATE/GROUP, and its values are statuses. STATE is the
  # termination state, and GROUP one of eight groups of client addresses.
  backends-910-outcomes:
    template: |
      backend haptic-outcomes from haptic-base
          http-request set-var(txn.unused) be_name,map_str(virt@haptic-outcomes)

  # Many servers answer 400 to a protocol that they do not expect.
  backend-profile-910-outcomes:
    template: |
      {% key := "%[be_name]/%[txn.sess_term_state]/%[src,ipmask(32,64),crc32,mod(8)]" %}
      http-after-response set-map(virt@haptic-outcomes) {{ key }} %[status] if { status 400 500:599 }
