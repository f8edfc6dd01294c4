# Explains why a directive cannot be translated, and what to use instead.
templateSnippets:
  util-nginx-advice:
    template: |
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-names" for IsCIDR -%}
      {%- import "util-nginx-services" for ProxiedService -%}
      {%- import "util-nginx-table" for FindDirective -%}
      {%%
        // The regular expression among a directive's arguments, or "".
        var expressionOf = func(name string, args []string) string {
          if name == "rewrite" and args {
            return args[0]
          }
          text := join(args, " ")
          if (name != "location" and name != "if") or text not contains "~" {
            return ""
          }
          afterOperator := regexp(`^[^~]*~\*? ?`).ReplaceAll(text, "")
          if name == "if" {
            return regexp(` ?\)$`).ReplaceAll(afterOperator, "")
          }
          return afterOperator
        }

        // Continues the sentence "the directive NAME". The scope is that of Translate.
        var Advice = func(name string, args []string, scope string) string {
          pattern := expressionOf(name, args)
          service := ProxiedService(join(args, " "), "")
          switch {
          case hasPrefix(scope, "auth") and (name != "if" or IsRegex(pattern)):
            return "cannot be enforced on an auth request in this form or place"
          case name == "location" and scope != "server" and (pattern == "" or IsRegex(pattern)):
            return "is supported only at the top of a server-snippet, or there in a location that covers its path"
          case pattern != "" and not IsRegex(pattern):
            return "needs a valid expression without lookbehind or backreferences, not " +
              toJSON(abbreviate(pattern, 60))
          case (name == "allow" or name == "deny") and len(args) == 1 and args[0] != "all" and not IsCIDR(args[0]):
            return "needs an address, a CIDR or all, not " + toJSON(abbreviate(args[0], 60))
          case name == "proxy_pass" and scope == "location" and service.Name != "" and args[0] contains ".svc":
            const format = "must be in a location of the server-snippet. For another namespace, it needs %q in %s"
            return sprintf(format, service.Namespace + "/" + service.Name, "extraContext.nginxIngress.allowedServices")
          case name == "auth_request":
            return "needs a location of the server-snippet with a supported proxy_pass, and no auth-url beside it. " +
              "Such a location cannot have it or inherit it itself"
          case name == "proxy_pass":
            return "must be in a location, and name http://SERVICE.NAMESPACE.svc in the namespace of the Ingress"
          case name == "limit_except":
            return "must be in a location or configuration-snippet, and contain only deny all"
          case FindDirective(name).Instead != "":
            return "is not supported here (use " + FindDirective(name).Instead + ")"
          }
          return "is not supported in this form or place"
        }
      %%}
