# Recognizes Traefik's Ingresses, and reads their annotations traefik.ingress.kubernetes.io/router.*.
templateSnippets:
  util-traefik-ingresses:
    template: |
      {%- import "util-ingress-class-summaries" for ClassNamed, DefaultClasses -%}
      {%- import "util-ingress-deleted-class" for NamedClass -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-traefik-entry-points" for SelectEntryPoints -%}
      {%- import "util-traefik-fields" for AnnotationPrefix, IsTrue, ReportClosed, ReportIgnored -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-tls-options" for FindTLSOption, TLSOption -%}
      {%%
        type IngressRouter struct {
          EntryPoints []string
          Priority int
          // For paths of the type ImplementationSpecific: exact, prefix or regex.
          PathType string
          Option TLSOption
          IsClosed bool
        }

        // Whether the Ingress has Traefik's class or one of its annotations.
        var IsTraefiks = func(ingress IngressObject) bool {
          name := NamedClass(ingress)
          if name == "traefik" or keys(ingress.metadata.annotations) | filter(key => hasPrefix(key, AnnotationPrefix)) {
            return true
          }
          classes := []any{ClassNamed(name)}
          if name == "" {
            classes = DefaultClasses()
          }
          return len(classes | filter(class => class.spec.controller == "traefik.io/ingress-controller")) > 0
        }

        var describeInvalid = func(name string) string {
          switch name {
          case "router.tls":
            return " must be true or false. Correct it"
          case "router.priority":
            return " must be a whole number. Correct it"
          case "router.pathmatcher":
            return " must be Path, PathPrefix or PathRegexp. Correct it"
          }
          return " is unknown. Correct its name"
        }

        // Reports the annotations that are invalid or ignored. middlewares/routes.yaml reads router.middlewares.
        var ReadRouter = func(ingress IngressObject) IngressRouter {
          router := IngressRouter{PathType: "prefix"}
          entryPoints, hasTLS, option := "", false, Reference{}
          pathTypes := map[string]string{"Path": "exact", "PathPrefix": "prefix", "PathRegexp": "regex"}
          for key in keys(ingress.metadata.annotations) | filter(each => hasPrefix(each, AnnotationPrefix)) {
            name, value := toLower(trimPrefix(key, AnnotationPrefix)), strip(ingress.metadata.annotations[key])
            hasTLS = hasTLS or hasPrefix(name, "router.tls.")
            switch {
            case name == "router.middlewares" or value == "":
            case name == "router.entrypoints":
              entryPoints = value
            case name == "router.tls" and regex_search(value, `^(?i)(true|false)$`):
              hasTLS = hasTLS or IsTrue(value)
            case name == "router.tls.options":
              option.name = value
            case name == "router.priority" and regex_search(value, `^-?\d{1,18}$`):
              router.Priority = toint(value)
            case name == "router.pathmatcher" and pathTypes contains value:
              router.PathType = pathTypes[value]
            case regex_search(name, `^router\.(tls\.(certresolver$|domains\.)|observability\.|respondingtimeouts\.)`):
              ReportIgnored(ingress, key)
            case hasPrefix(name, "router."):
              ReportClosed(ingress, "InvalidAnnotationValue", key + describeInvalid(name))
              router.IsClosed = true
            default:
              recordEvent(ingress, "UnknownAnnotation", key + " is ignored on an Ingress, as it is by Traefik 3.")
            }
          }
          names := regexp(`[^,\s]+`).FindAll(entryPoints, -1)
          router.EntryPoints = SelectEntryPoints(ingress, AnnotationPrefix + "router.entrypoints", names, hasTLS)
          router.Option = FindTLSOption(ingress, AnnotationPrefix + "router.tls.options", option, router.EntryPoints)
          return router
        }
      %%}
