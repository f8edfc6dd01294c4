# The types that the files of this library share. ingress/records.yaml has its fields of Annotations and IngressOptions.
templateSnippets:
  util-nginx-records:
    template: |
      {%%
        // A directive from parse_nginx. `block` is nil if it ends with a semicolon.
        type NginxDirective record { name string; args []string; line int; block []NginxDirective }

        // Annotations that one Ingress provides for its whole host. `source` is "Ingress NAME".
        type HostAnnotations record { source string; values map[string]any }

        // The step nginx_server: its encoded `text`, its `words`, and the positions of those that name backends.
        type ServerStep record { text string; words []string; services []int }

        // The part of extraContext.nginxIngress that decides which annotations count. See annotation-scope.yaml.
        type ScopeSettings record { classes, strictClasses, annotationsPrefix, sslPassthrough, snippetAnnotations any }
      %%}

  util-nginx-copy-annotations:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%%
        // A copy whose settings can change for one host. It has its own cache, because computing a cached value can
        // close only one copy.
        var CopyAnnotations = func(annotations Annotations) Annotations {
          return merge(annotations, map[string]any{
            "settings": merge(annotations.settings, nil),
            "sources": merge(annotations.sources, nil),
            "cache": map[string]any{},
          })
        }
      %%}
