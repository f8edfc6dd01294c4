# An Ingress that was served stays served while its IngressClass does not exist. served-classes.map has these keys:
#   Ingress/NAMESPACE/NAME  each served Ingress that has a class, or uses the default one
#   IngressClass/NAME       each class in use, so that other controllers' Ingresses need no lookup of their own
#   IngressClass/           the same for the default class
templateSnippets:
  util-ingress-deleted-class:
    template: |
      {%- import "util-ingress-class-record" for IngressClass -%}
      {%- import "util-ingress-class-summaries" for ClassNamed -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-served-classes" for ServedClass -%}
      {%%
        var IsOurClass = func(class IngressClass) bool {
          return class.spec.controller == extraContext.ingressController
        }

        var IsDefaultClass = func(class IngressClass) bool {
          annotation := "ingressclass.kubernetes.io/is-default-class"
          return dig_string(class, "", "metadata", "annotations", annotation) == "true"
        }

        // The class that the Ingress names in its spec or in the older annotation, or "".
        var NamedClass = func(ingress IngressObject) string {
          if ingress.spec.ingressClassName {
            return ingress.spec.ingressClassName
          }
          return ingress | dig_string("", "metadata", "annotations", "kubernetes.io/ingress.class")
        }

        var ServedKey = func(ingress IngressObject) string {
          return "Ingress/" + ingress.metadata.namespace + "/" + ingress.metadata.name
        }

        // The class through which the Ingress was served, if that no longer exists. Otherwise "".
        var DeletedClass = func(ingress IngressObject) string {
          named := NamedClass(ingress)
          if not isNil(ClassNamed(named)) or ServedClass("IngressClass/" + named) == "" {
            return ""
          }
          class := ServedClass(ServedKey(ingress))
          if (named == "" or named == class) and isNil(ClassNamed(class)) {
            return class
          }
          return ""
        }
      %%}

  # Writes served-classes.map, which the next render reads.
  ingress-record-class:
    template: |
      {%- import "util-ingress-class-record" for IngressClass -%}
      {%- import "util-ingress-class-summaries" for ClassNamed, DefaultClasses -%}
      {%- import "util-ingress-deleted-class" -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        var remember = func(key string, class string) {
          MapEntry("served-classes.map", key, class, key)
        }

        var RecordClass = func(class IngressClass) {
          if IsOurClass(class) {
            remember("IngressClass/" + class.metadata.name, class.metadata.name)
            if IsDefaultClass(class) {
              remember("IngressClass/", class.metadata.name)
            }
          }
        }

        // Remembers the class through which the Ingress is served, and warns if that class was deleted.
        var RecordServedIngress = func(ingress IngressObject) {
          named := NamedClass(ingress)
          class := ClassNamed(named)
          if named == "" {
            defaults := DefaultClasses()
            if extraContext.classlessIngresses != "auto" or len(defaults) == 0 {
              return
            }
            if ours := defaults | filter(each => IsOurClass(each)); ours {
              class = ours[0]
            }
          }
          if not isNil(class) {
            remember(ServedKey(ingress), class.metadata.name)
          } else if deleted := DeletedClass(ingress); deleted != "" {
            remember(ServedKey(ingress), deleted)
            remember("IngressClass/" + named, deleted)
            const format = "IngressClass %q was deleted. This Ingress is still served, but new ones are not."
            recordEvent(ingress, "IngressClassDeleted", sprintf(format, deleted) + " Create the class again.")
          }
        }
      %%}

  routes-490-ingress-classes:
    requires: [ingressClasses]
    incremental: {source: ingressClasses, group: routes, effects: [publishValue]}
    template: |
      {%- import "ingress-record-class" for RecordClass -%}
      {%- RecordClass(item) -%}
