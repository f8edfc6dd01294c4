# Snippets of earlier releases, with their successors.
templatingSettings:
  extraContext:
    removedSnippets:
      annotation-cancel-detour: util-cancel-detour
      annotation-detour-settings: util-detour-settings
      annotation-gateway-unread-guards: util-unread-rule-guards
      annotation-leftover: util-leftover-options
      annotation-log-format: util-log-format-headers
      annotation-options: util-ingress-annotations
      annotation-outdated-copies: util-unenforced-settings
      annotation-rejected-aliases: util-rejected-aliases
      annotation-service-route: util-service-routes
      annotation-service-without-route: util-service-routes
      annotation-unread-guards: util-unread-ingress-guards
      annotation-unused-option: util-option-checks
      route-authorization-conflict: util-authorization-conflict
      route-policy-add-guards: util-add-policy-guards
      route-policy-apply-sections: util-apply-policy-sections
      route-policy-reject-annotations: util-policy-bypasses
