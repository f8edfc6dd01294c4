# A Gateway stays served after its GatewayClass was deleted, so that this mistake interrupts no traffic.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-managed-class:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // Whether the controller creates the Gateway's class, and so restores it at once after a deletion.
        var HasManagedClass = func(gateway GatewayObject) bool {
          name, own := gateway.spec.gatewayClassName, extraContext.gatewayClass
          isShared := name == dig_string(extraContext, "", "sharedAddress", "className")
          return name != "" and (isShared or own.enabled and name == own.name)
        }

        // A problem if the Gateway's class does not exist and will not be restored.
        var DeletedClassProblem = func(gateway GatewayObject) Fault {
          name := gateway.spec.gatewayClassName
          if not isNil(resources.gatewayClasses.GetSingle(name)) or HasManagedClass(gateway) {
            return nil
          }
          message := "The GatewayClass " + name + " was deleted. Create it again."
          return Fault{reason: "GatewayClassDeleted", message: message}
        }
      %%}

  # Records the class of each served Gateway. IsOurs reads it once that class has been deleted.
  routes-490-gateway-classes:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-publish" for MapEntry -%}
      {%%-
        key := ObjectKey(item)
        parent, ours := SelectParent(key)
        if ours and not parent.gateway.rejected and not parent.gateway.isShared {
          MapEntry("served-classes.map", key, tostring(item.spec.gatewayClassName), key)
        }
      -%%}
