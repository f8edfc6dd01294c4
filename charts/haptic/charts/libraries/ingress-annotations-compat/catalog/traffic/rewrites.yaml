# Rewrites the path that pods get. headers.yaml applies the settings for cookies and redirects of responses.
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
  # Prints the steps that change the path.
  # Inherits: routeContext, s
  annotation-policy-700-rewrites:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-expressions" for ToPCRE -%}
      {%- import "util-prefix-rewrite" for BuildPrefixRewrite -%}
      {%- import "util-route-paths" for GroupsStep, Rewrite, RewriteStep -%}
      {%%-
        // Any setting may use the groups of an expression path, as $1 or ${1}.
        pattern := routeContext.route.pattern
        if pattern != "" and regex_search(toJSON(s), `\$\{?\d`) {
          show GroupsStep(pattern)
        }
        for _, pair := range s["path-rewrite"] {
          show RewriteStep(Rewrite{Pattern: ToPCRE(pair[0]), Target: pair[1]})
        }
        if target := tostring(s["prefix-rewrite"]); target != "" {
          show BuildPrefixRewrite(routeContext, target)
        }
      -%%}

  util-prefix-rewrite:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-names" for NormalizePath -%}
      {%- import "util-route-paths" for ReplacePrefixStep, Rewrite, RewriteStep -%}
      {%%
        // Returns the step that replaces the matched part of the path with `target`.
        var BuildPrefixRewrite = func(context RouteContext, target string) string {
          route := context.route
          // A target with groups, such as /v2/\1, replaces the whole path.
          if route.pattern and target contains `\` {
            target = regexp(`\\(\d)`).ReplaceAll(target, "$${$1}")
            return RewriteStep(Rewrite{Pattern: "^(?:" + route.pattern + ")", Target: target})
          }
          // Other paths have no groups.
          target = regexp(`\\\d`).ReplaceAll(target, "")
          prefix, endsWithSlash := NormalizePath(context.path.path), hasSuffix(target, "/")
          if route.match == "prefix" and not endsWithSlash and not context.settings["path-rewrite"] {
            return ReplacePrefixStep(prefix, target)
          }
          pattern := "(?i)" + sanitize_regex(trimSuffix(prefix, "/"))
          if route.pattern and not route.isBegin {
            pattern = "(?:" + route.pattern + ")"
          }
          // The rest of the path must not add a second slash.
          if endsWithSlash {
            pattern += "/?"
          }
          return RewriteStep(Rewrite{Pattern: pattern, Target: target, KeepRest: true})
        }
      %%}
