templateSnippets:
  util-gateway:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-managed-class" for HasManagedClass -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-served-classes" for ServedClass -%}
      {%%
        const Group = "gateway.networking.k8s.io"
        const SharedClassLabel = "haproxy-haptic.org/shared-address"

        var Problem = func(reason string, message string) Fault {
          return Fault{reason: reason, message: abbreviate(message, 1024)}
        }

        // The status writer fills in lastTransitionTime.
        var TrueCondition = func(object KubeObject, name string, reason string, message string) any {
          return condition(name, "True", reason, message, object.metadata.generation, "")
        }

        var Condition = func(object KubeObject, name string, problem Fault) any {
          if problem {
            return condition(name, "False", problem.reason, problem.message, object.metadata.generation, "")
          }
          return TrueCondition(object, name, name, "")
        }

        var ObjectKey = func(object KubeObject) string {
          return object.kind + "/" + object.metadata.namespace + "/" + object.metadata.name
        }

        // A reference with its defaults applied.
        type Reference struct { Group, Kind, Namespace, Name string }

        var ReadReference = func(from KubeObject, ref ObjectRef, group string, kind string) Reference {
          ownNamespace := fallback(ref.namespace, from.metadata.namespace)
          return Reference{fallback(ref.group, group), fallback(ref.kind, kind), ownNamespace, ref.name}
        }

        var ReferenceKey = func(ref Reference) string {
          return ref.Kind + "/" + ref.Namespace + "/" + ref.Name
        }

        // "" without the shared-address library.
        var SharedClassName = func() string {
          return extraContext | dig_string("", "sharedAddress", "className")
        }

        // A Gateway that was served stays ours while its class does not exist.
        var IsOurs = func(gateway GatewayObject) bool {
          name := gateway.spec.gatewayClassName
          var class any = resources.gatewayClasses.GetSingle(name)
          if isNil(class) {
            return HasManagedClass(gateway) or name != "" and ServedClass(ObjectKey(gateway)) == name
          }
          return class.spec.controllerName == extraContext.gatewayClass.controllerName
        }

        var grants = func(grant any, from KubeObject, to Reference) bool {
          sources := toSlice(grant.spec.from) | filter(f => f.group == Group and f.kind == from.kind)
          sources = sources | filter(f => f.namespace == from.metadata.namespace)
          targets := toSlice(grant.spec.to) | filter(t => tostring(t.group) == to.Group and t.kind == to.Kind)
          targets = targets | filter(t => not t.name or t.name == to.Name)
          return sources and targets
        }

        // Check this before reading the target, so that a status does not reveal what exists in another namespace.
        var GrantProblem = func(from KubeObject, to Reference) Fault {
          if to.Namespace == from.metadata.namespace {
            return nil
          }
          for _, grant := range resources.referenceGrants.Fetch(to.Namespace) {
            if grants(grant, from, to) {
              return nil
            }
          }
          problem := "No ReferenceGrant in the namespace " + to.Namespace + " allows the reference to "
          return Problem("RefNotPermitted", problem + to.Kind + " " + to.Name)
        }

        // Evaluates allowedRoutes.namespaces or allowedListeners.namespaces of an object in the namespace `own`.
        var AllowsNamespace = func(policy NamespacePolicy, defaultFrom string, own string, other string) bool {
          from := fallback(policy.from, defaultFrom)
          if from == "Selector" {
            props := map[string]any{"selector": policy.selector, "namespace": other}
            return shared.Call("route-data-040-namespace-selected", props) == true
          }
          return from == "All" or from == "Same" and own == other
        }
      %%}

  # The parts of an ObjectKey, which is KIND/NAMESPACE/NAME.
  util-gateway-keys:
    template: |
      {%%
        var NamespaceOf = func(key string) string {
          return split(key, "/")[1]
        }

        var NameOf = func(key string) string {
          return split(key, "/")[2]
        }
      %%}

  route-data-040-namespace-selected:
    incremental: {mode: function}
    template: |
      {%- import "util-label-selectors" for Selects -%}
      {%%-
        var namespace any = resources.namespaces.GetSingle(props.namespace)
        shared.Return(Selects(props.selector, namespace.metadata.labels))
      -%%}

  util-label-selectors:
    template: |
      {%%
        var Selects = func(selector any, labels any) bool {
          for key, value := range selector.matchLabels {
            if labels[key] != value {
              return false
            }
          }
          for _, expression := range selector.matchExpressions {
            exists := not isNil(labels[expression.key])
            listed := exists and toSlice(expression.values) contains labels[expression.key]
            results := map[string]bool{"In": listed, "NotIn": not listed, "Exists": exists, "DoesNotExist": not exists}
            if not results[tostring(expression.operator)] {
              return false
            }
          }
          return not isNil(selector)
        }
      %%}

  # A hostname is exact, a wildcard for one or more labels, or "" for all.
  util-gateway-hostnames:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%
        var IsWildcard = func(hostname string) bool {
          return hostname == "" or hasPrefix(hostname, "*")
        }

        var Covers = func(wide string, narrow string) bool {
          return wide == narrow or IsWildcard(wide) and hasSuffix(narrow, trimPrefix(wide, "*"))
        }

        // The hostnames that cover this one, most specific first, starting with itself.
        var CoveringHostnames = func(hostname string) []string {
          covering := []string{hostname}
          for rest := hostname; rest contains "."; {
            rest = rest[index(rest, ".") + 1:]
            covering = append(covering, "*." + rest)
          }
          return toStringSlice(unique(append(covering, "")))
        }

        var HostKey = func(hostname string, parent string) string {
          return trimPrefix(hostname, "*") + "|" + parent
        }

        // HAProxy takes the first wildcard that matches, so longer ones come first.
        var HostEntry = func(hostname string, parent string, value string, rank string) {
          if IsWildcard(hostname) {
            key := HostKey(hostname, parent)
            MapEntry("gateway-wildcards.map", key, value, (999 - len(hostname)) + key + " " + rank)
          } else {
            MapEntry("gateway-hosts.map", HostKey(hostname, parent), value, rank)
          }
        }
      %%}
