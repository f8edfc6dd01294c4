templatingSettings:
  extraContext:
    routeFeatures:
      rewrites:
        title: Rewrites
        doc: "Changes the path of requests, and the cookies and redirects of responses."
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      path-rewrite:
        feature: rewrites
        type: rewrites
        field: rewrites
        doc: Replaces the path that pods get. `\1` is the expression's first group.
      prefix-rewrite:
        feature: rewrites
        type: target
        kinds: [Ingress]
        doc: 'Replaces the matched prefix. With `\1`, it replaces the whole path, using the groups of an expression
          path.'
      response-cookie-domain:
        feature: rewrites
        type: pair
        field: responseRewrites.cookieDomain
        doc: Replaces the Domain of cookies.
      response-cookie-path:
        feature: rewrites
        type: pair
        field: responseRewrites.cookiePath
        doc: Replaces the start of the Path of cookies.
      response-location-rewrite-from:
        feature: rewrites
        type: template
        needs: response-location-rewrite-to
        field: responseRewrites.location.from
        doc: Rewrites the redirects of pods whose Location header starts with this text.
      response-location-rewrite-to:
        feature: rewrites
        type: template
        field: responseRewrites.location.to
        doc: Text that replaces the matched start of the Location header.

_policySchema:
  rewrites:
    description: Rewrites the path with regular expressions.
    maxItems: 16
    items:
      type: object
      required: [pattern, replacement]
      properties:
        pattern: {type: string, pattern: '^\S+$', maxLength: 1024}
        replacement:
          type: string
          description: The new path. $1 to $9 are the groups of the pattern.
          pattern: '^\S+$'
          maxLength: 1024
  responseRewrites: {description: Changes headers of the pod's response., minProperties: 1}
  responseRewrites.cookieDomain:
    type: object
    required: [from, to]
    properties: {from: {type: string, minLength: 1, maxLength: 1024}, to: {type: string, minLength: 1, maxLength: 1024}}
  responseRewrites.cookiePath:
    type: object
    required: [from, to]
    properties: {from: {type: string, minLength: 1, maxLength: 1024}, to: {type: string, minLength: 1, maxLength: 1024}}
  responseRewrites.location: {description: Replaces the start of the Location header., required: [from, to]}
  responseRewrites.location.from: {minLength: 1, maxLength: 1024}
  responseRewrites.location.to: {minLength: 1, maxLength: 1024}

templateSnippets:
  # Inherits: path, route, s
  annotation-policy-700-rewrites:
    template: |
      {%- import "util-expressions" for ToPCRE -%}
      {%- import "util-names" for NormalizePath -%}
      {%- import "util-route-paths" for GroupsStep, ReplacePrefixStep, Rewrite, RewriteStep -%}
      {%%-
        if route.pattern and regex_search(toJSON(s), `\$\{?\d`) {
          show GroupsStep(route.pattern)
        }
        for _, rewrite := range s["path-rewrite"] {
          show RewriteStep(Rewrite{Pattern: ToPCRE(rewrite[0]), Target: rewrite[1]})
        }
        target := tostring(s["prefix-rewrite"])
        if target == "" {
          return
        }
        if route.pattern and target contains `\` {
          target = regexp(`\\(\d)`).ReplaceAll(target, "$${$1}")
          show RewriteStep(Rewrite{Pattern: "^(?:" + route.pattern + ")", Target: target})
          return
        }
        prefix := "(?i)" + sanitize_regex(trimSuffix(NormalizePath(path.path), "/"))
        if route.pattern and not route.isBegin {
          prefix = "(?:" + route.pattern + ")"
        }
        target = regexp(`\\\d`).ReplaceAll(target, "")
        if route.match == "prefix" and not hasSuffix(target, "/") and not s["path-rewrite"] {
          show ReplacePrefixStep(NormalizePath(path.path), target)
        } else if hasSuffix(target, "/") {
          show RewriteStep(Rewrite{Pattern: prefix + "/?", Target: target, KeepRest: true})
        } else {
          show RewriteStep(Rewrite{Pattern: prefix, Target: target, KeepRest: true})
        }
      -%%}
