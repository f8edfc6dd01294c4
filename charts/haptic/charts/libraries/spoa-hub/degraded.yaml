# Counts the requests for which the agent gave no verdict, by whether they passed. haproxy.yaml has the other ACLs.
templateSnippets:
  degraded-rules-300-waf:
    template: |
      {# Without a verdict, a policy that only detects lets requests pass too. #}
          acl waf_failed var(txn.waf) -m str error
          http-after-response lua.count_degraded waf open if waf_failed waf_fail_open || waf_failed waf_detect
          http-after-response lua.count_degraded waf closed if waf_failed !waf_fail_open !waf_detect
