# Decides by their IngressClass which Ingresses this release serves.
templatingSettings:
  extraContext:
    templateWarnings:
      ingress-class:
        text: resources.ingresses.List()
        unless: [IsOurs, ingressClassName]
        message: this lists the Ingresses of every class; test each with IsOurs from util-ingress-class

# Lets every test use the usual class name. The chart adds the release's class.
validationTests:
  _global:
    assertions: []
    fixtures:
      ingressClasses:
        - metadata: {name: haptic}
          spec: {controller: haproxy-haptic.org/ingress}

templateSnippets:
  util-ingress-class:
    template: |
      {%- import "util-ingress-class-summaries" for ClassNamed, DefaultClasses -%}
      {%- import "util-ingress-deleted-class" for DeletedClass, IsOurClass, NamedClass -%}
      {%%
        // Whether this release serves the Ingress.
        var IsOurs = func(ingress any) bool {
          if name := NamedClass(ingress); name != "" {
            return IsOurClass(ClassNamed(name)) or DeletedClass(ingress) != ""
          }
          if extraContext.classlessIngresses != "auto" {
            return extraContext.classlessIngresses == "serve"
          }
          defaults := DefaultClasses()
          isOurDefault := len(defaults | filter(class => IsOurClass(class))) > 0
          return len(defaults) == 0 or isOurDefault or DeletedClass(ingress) != ""
        }
      %%}

  util-ingress-class-record:
    template: |
      {%- import "util-object-records" for ObjectMeta -%}
      {%%
        type IngressClass record { metadata ObjectMeta; spec IngressClassSpec }
        type IngressClassSpec record { controller string }
      %%}

  # Returns a list with the class props.name, or without a name the default classes. Each has only its name and its
  # controller, so that no other change to a class renders its Ingresses again.
  route-data-030-ingress-classes:
    incremental: {mode: function}
    template: |
      {%- import "util-ingress-class-record" for IngressClass, IngressClassSpec -%}
      {%- import "util-ingress-deleted-class" for IsDefaultClass -%}
      {%- import "util-object-records" for ObjectMeta -%}
      {%%-
        classes := []IngressClass{}
        if isNil(props.name) {
          classes = resources.ingressClasses.List() | filter(class => IsDefaultClass(class))
        } else if class := resources.ingressClasses.GetSingle(tostring(props.name)); not isNil(class) {
          classes = []IngressClass{class}
        }
        // A user's copy of IsOurClass may read any field.
        if replacedSnippets not contains "util-ingress-deleted-class" {
          classes = classes | map(class => IngressClass{
            metadata: ObjectMeta{name: class.metadata.name},
            spec: IngressClassSpec{controller: class.spec.controller},
          })
        }
        shared.Return(classes)
      -%%}

  util-ingress-class-summaries:
    template: |
      {%- import "util-ingress-class-record" for IngressClass -%}
      {%%
        // Nil if the class does not exist.
        var ClassNamed = func(name string) IngressClass {
          for class in toSlice(shared.Call("route-data-030-ingress-classes", map[string]any{"name": name})) {
            return class
          }
          return nil
        }

        var DefaultClasses = func() []IngressClass {
          return toSlice(shared.Call("route-data-030-ingress-classes", nil))
        }
      %%}

  features-020-check-ingress-settings:
    template: |
      {%%
        if mode := extraContext.classlessIngresses; not regex_search(mode, `^(auto|serve|ignore)$`) {
          fail("extraContext.classlessIngresses is " + toJSON(mode) + ". Use auto, serve or ignore.")
        }
      %%}

  # Warns if the class of another Helm release has this release's controller name.
  features-020-check-ingress-classes:
    template: |
      {%%
        if not extraContext.classCheck.enabled {
          return
        }
        for class in resources.ingressClasses.List() {
          isOfChart := dig_string(class, "", "metadata", "labels", "helm.sh/chart") != "" and
            dig_string(class, "", "metadata", "labels", "app.kubernetes.io/component") == "configuration"
          isOwn := class.metadata.name == extraContext.classCheck.ingressClass
          namesUs := class.spec.controller == extraContext.ingressController
          if isOfChart and namesUs and not isOwn {
            recordEvent(class, "ClassOfAnotherRelease", sprintf(
              "The release %s/%s also serves the Ingresses of this class, because it has the same controller name.",
              extraContext.controllerNamespace, extraContext.publishService,
            ) + " Give each release its own ingressClass.controller.")
          }
        }
      %%}
