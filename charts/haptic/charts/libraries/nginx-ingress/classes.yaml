# Tells which Ingresses behave as in ingress-nginx: those of its classes, and those with one of its annotations.
templatingSettings:
  extraContext:
    nginxIngress:
      # Ingresses of these classes behave as in ingress-nginx even without its annotations. "" stands for no class.
      classes: [nginx]

templateSnippets:
  util-nginx-ingress:
    template: |
      {%- import "util-annotation-class" for ClassName -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import scope "util-nginx-scope" -%}
      {%%
        const NginxPrefix = scope.NginxPrefix

        var IsNginxIngress = func(ingress IngressObject) bool {
          if toStringSlice(extraContext.nginxIngress.classes) contains ClassName(ingress) {
            return true
          }
          return len(keys(ingress.metadata.annotations) | filter(key => hasPrefix(key, NginxPrefix))) > 0
        }

        // The annotations whose names match the pattern, by their standard keys. Empty and ignored ones are left out.
        var NginxAnnotations = func(ingress IngressObject, pattern string) map[string]string {
          selected, class := map[string]string{}, ClassName(ingress)
          for written, text := range to_str_map(ingress.metadata.annotations) {
            key := scope.StandardKey(extraContext.nginxIngress, class, written)
            isRead := hasPrefix(key, NginxPrefix) and toSlice(extraContext.annotations.ignore) not contains written
            if isRead and strip(text) != "" and regex_search(key[len(NginxPrefix):], "^(?:" + pattern + ")$") {
              selected[key] = strip(text)
            }
          }
          return selected
        }
      %%}
