templateSnippets:
  # A dialect may set route.pattern, an expression that matches from the start of the path, in an earlier snippet.
  annotation-policy-010-path-type:
    template: |
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-annotations" for Flag, Report, Rule -%}
      {%- import "util-optional-maps" for MapPath -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if route.match == "prefix" and path.pathType != "Prefix" {
          switch tostring(s["path-type"]) {
          case "exact":
            route["match"] = "exact"
          case "regex":
            route["pattern"] = trimPrefix(route.path, "^")
          case "begin":
            route["pattern"] = "(?i)" + sanitize_regex(route.path)
          }
        }
        if not route.pattern {
          return
        }
        if not IsRegex(route.pattern) or route.pattern contains " " {
          // The literal start is closed, so that its requests do not fall through to a less protected route.
          Report(merge(a, nil), map[string]any{"key": "The path " + toJSON(route.path), "security": true}, "InvalidPath", "it is not a supported regular expression", false)
          route["path"], route["match"], route["closed"] = "/" + trimPrefix(regexp(`^[-~\w/]*`).Find(route.path), "/"), "default", true
          return
        }
        // Expressions are tried before prefixes. This gives the request back to a prefix that is at least as long.
        key := "var(txn.path_match),field(3,|),concat(,txn.path,/)"
        Flag(route, join_key("|", "regex", len(route.path), trimPrefix(route.host, "*"), ""))
        Rule("matchers",
          "http-request set-var(req.regex_length,ifnotempty) var(txn.path_match),field(2,|)",
          "http-request set-var(txn.path_match) " + key + ",map_beg(" + MapPath("path-prefix") + ") if { var(req.regex_length) -m found } { " +
            key + ",map_beg_key(" + MapPath("path-prefix") + "),regsub(^[^/]*,),length,sub(req.regex_length) gt 0 }")
        route["match"], route["path"] = "regex", route.pattern
        show Filter("groups", "^(?:" + route.pattern + ")")
      -%%}

  annotation-policy-700-rewrites:
    template: |
      {%- import "util-names" for NormalizePath -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for _, rewrite := range s["path-rewrite"] {
          show Filter("rewrite", rewrite[0], rewrite[1])
        }
        if target := s["prefix-rewrite"]; target {
          prefix := "(?i)^" + sanitize_regex(trimSuffix(NormalizePath(path.path), "/"))
          if hasSuffix(target, "/") {
            prefix += "/?"
          }
          show Filter("rewrite", prefix + "(.*)", target + "$1")
        }
      -%%}
