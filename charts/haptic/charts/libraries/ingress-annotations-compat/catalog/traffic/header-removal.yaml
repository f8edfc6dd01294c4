# Removes headers from requests and responses. Each removal runs before the hooks of headers.yaml, so those can set a
# removed header again.
templatingSettings:
  extraContext:
    annotationTypes:
      header-names:
        pattern: '\w[-.\w]*'
        separator: '[,\s]+'
        expected: a list of header names
    annotationSettings:
      request-remove-header:
        feature: headers
        type: header-names
        security: true
        optional: true
        doc: Headers that pods do not get. Access checks still see them.
      response-remove-header:
        feature: headers
        type: header-names
        security: true
        optional: true
        doc: Headers that clients do not get.

templateSnippets:
  # Inherits: routeContext, s
  annotation-policy-140-remove-response-headers:
    template: |
      {%- import "util-header-removal" for BuildHeaderRemoval -%}
      {%%-
        if s["response-remove-header"] {
          show BuildHeaderRemoval(routeContext, "response")
        }
      -%%}

  # Inherits: routeContext, s
  annotation-policy-590-remove-request-headers:
    template: |
      {%- import "util-header-removal" for BuildHeaderRemoval -%}
      {%%-
        if s["request-remove-header"] {
          show BuildHeaderRemoval(routeContext, "request")
        }
      -%%}

  util-header-removal:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%- import "util-route-headers" for Header, HeaderStep -%}
      {%%
        // Returns a step for each listed header. `side` is "request" or "response".
        var BuildHeaderRemoval = func(context RouteContext, side string) string {
          setting, steps := side + "-remove-header", ""
          for name in toStringSlice(context.settings[setting]) {
            if not IsModifiableHeader(name) or toLower(name) == "host" {
              Invalid(context.annotations, setting, "HTTP needs the header " + name + ". Remove it from the list")
              break
            }
            steps += HeaderStep(Header{Operation: "remove", Side: side, Name: name})
          }
          return steps
        }
      %%}
