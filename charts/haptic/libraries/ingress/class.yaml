templateSnippets:
  features-020-check-ingress-settings:
    template: |
      {%%
        if not regex_search(extraContext.classlessIngresses, `^(auto|serve|ignore)$`) {
          fail("extraContext.classlessIngresses is " + toJSON(extraContext.classlessIngresses) + ". Use auto, serve or ignore.")
        }
      %%}

  util-ingress-class:
    template: |
      {%%
        var isOurClass = func(class any) bool {
          return dig_string(class, "", "spec", "controller") == extraContext.ingressController
        }

        var isDefaultClass = func(class any) bool {
          return dig_string(class, "", "metadata", "annotations", "ingressclass.kubernetes.io/is-default-class") == "true"
        }

        var IsOurs = func(ingress any) bool {
          name := tostring(ingress.spec.ingressClassName)
          if name == "" {
            name = ingress | dig_string("", "metadata", "annotations", "kubernetes.io/ingress.class")
          }
          if name != "" {
            return isOurClass(resources.ingressClasses.GetSingle(name))
          }
          if extraContext.classlessIngresses != "auto" {
            return extraContext.classlessIngresses == "serve"
          }
          defaults := resources.ingressClasses.List() | filter(class => isDefaultClass(class))
          return len(defaults) == 0 or len(defaults | filter(class => isOurClass(class))) > 0
        }
      %%}
