templatingSettings:
  extraContext:
    haproxyIngress:
      # Ingresses of these classes have that controller's default path-type, begin. "" stands for no class.
      classes: []

templateSnippets:
  # /admin also matches /admin.php and /Admin.
  # Inherits: ingress, options, path, route
  ingress-claim-550-haproxy-ingress:
    template: |
      {%%-
        isDefault := route.match == "prefix" and path.pathType != "Prefix" and route.path != "/"
        if extraContext.haproxyIngress.classes and isDefault and not options.annotations.settings["path-type"] {
          _ = render "haproxy-ingress-begin" inherit_context
        }
      -%%}

  # Inherits: ingress, route
  haproxy-ingress-begin:
    template: |
      {%- import "util-annotation-class" for ClassName -%}
      {%- import "util-names" for IsPath, NormalizePath -%}
      {%%-
        // An invalid path stays a prefix, so that it is reported.
        start := NormalizePath(route.path)
        isValid := IsPath(start) and not regex_search(start, `[?#]|/\.\.?(/|$)`)
        if isValid and toStringSlice(extraContext.haproxyIngress.classes) contains ClassName(ingress) {
          pattern := "(?i)" + sanitize_regex(start)
          route["match"], route["path"], route["pattern"] = "regex", pattern, pattern
          route["length"], route["prefixClaim"], route["isBegin"] = len(start), start, true
        }
      -%%}
