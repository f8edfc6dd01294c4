# The variable `policyContext` of the rule-policies-* snippets, which run for each rule that may have policies.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-policy-context:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-gateway-attach" for Attachment -%}
      {%- import "util-gateway-records" for RouteRule -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-guards" for RulePolicies -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        type PolicyContext struct {
          Attachment Attachment
          Rule RouteRule
          Annotations Annotations
          // All rules of the route share this scratch map.
          Options map[string]any
          // Draft overwrites the fields of View that it has too.
          View RouteView
          Draft *RouteDraft
          Policies *RulePolicies
        }
      %%}
