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

# Each removal precedes the annotations that set headers, so those can replace a header.
templateSnippets:
  # Inherits: a, s
  annotation-policy-140-remove-response-headers:
    template: |
      {%%-
        if side := "response"; s["response-remove-header"] {
          show render "annotation-remove-headers" inherit_context
        }
      -%%}

  # Inherits: a, s
  annotation-policy-590-remove-request-headers:
    template: |
      {%%-
        if side := "request"; s["request-remove-header"] {
          show render "annotation-remove-headers" inherit_context
        }
      -%%}

  # Inherits: a, s, side
  annotation-remove-headers:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%- import "util-route-headers" for Header, HeaderStep -%}
      {%%-
        setting := side + "-remove-header"
        for name in toStringSlice(s[setting]) {
          if not IsModifiableHeader(name) or toLower(name) == "host" {
            Invalid(a, setting, "HTTP needs the header " + name + ". Remove it from the list")
            return
          }
          show HeaderStep(Header{Operation: "remove", Side: side, Name: name})
        }
      -%%}
