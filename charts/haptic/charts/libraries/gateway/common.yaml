# What all parts of the library use: conditions, object keys, references and their permissions.
templateSnippets:
  util-gateway:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-grant-records" -%}
      {%- import "util-gateway-managed-class" for HasManagedClass -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-served-classes" for ServedClass -%}
      {%%
        const Group = "gateway.networking.k8s.io"
        const SharedClassLabel = "haproxy-haptic.org/shared-address"

        // The cause of a false condition.
        var Problem = func(reason string, message string) Fault {
          return Fault{reason: reason, message: abbreviate(message, 1024)}
        }

        // A status condition. The status writer fills in lastTransitionTime.
        var TrueCondition = func(object KubeObject, name string, reason string, message string) any {
          return condition(name, "True", reason, message, object.metadata.generation, "")
        }

        // A status condition that is true unless there is a problem.
        var Condition = func(object KubeObject, name string, problem Fault) any {
          if problem {
            return condition(name, "False", problem.reason, problem.message, object.metadata.generation, "")
          }
          return TrueCondition(object, name, name, "")
        }

        // KIND/NAMESPACE/NAME.
        var ObjectKey = func(object KubeObject) string {
          return object.kind + "/" + object.metadata.namespace + "/" + object.metadata.name
        }

        // A reference with its defaults applied.
        type Reference struct { Group, Kind, Namespace, Name string }

        // Reads a reference in the object `from`. `group` and `kind` are the defaults.
        var ReadReference = func(from KubeObject, ref ObjectRef, group string, kind string) Reference {
          ownNamespace := fallback(ref.namespace, from.metadata.namespace)
          return Reference{fallback(ref.group, group), fallback(ref.kind, kind), ownNamespace, ref.name}
        }

        // The ObjectKey of the reference's target.
        var ReferenceKey = func(ref Reference) string {
          return ref.Kind + "/" + ref.Namespace + "/" + ref.Name
        }

        // The GatewayClass of the shared address, or "" without the shared-address library.
        var SharedClassName = func() string {
          return extraContext | dig_string("", "sharedAddress", "className")
        }

        // Whether this controller serves the Gateway. One that was served stays ours while its class does not exist.
        var IsOurs = func(gateway GatewayObject) bool {
          name := gateway.spec.gatewayClassName
          var class any = resources.gatewayClasses.GetSingle(name)
          if isNil(class) {
            return HasManagedClass(gateway) or name != "" and ServedClass(ObjectKey(gateway)) == name
          }
          return class.spec.controllerName == extraContext.gatewayClass.controllerName
        }

        var grants = func(grant ReferenceGrant, from KubeObject, to Reference) bool {
          sources := grant.spec.from | filter(each => each.group == Group and each.kind == from.kind)
          sources = sources | filter(each => each.namespace == from.metadata.namespace)
          targets := grant.spec.to | filter(each => each.group == to.Group and each.kind == to.Kind)
          targets = targets | filter(each => not each.name or each.name == to.Name)
          return sources and targets
        }

        // A problem if a reference to another namespace has no ReferenceGrant.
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
