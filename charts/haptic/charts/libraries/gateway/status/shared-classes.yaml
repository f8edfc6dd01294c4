# Two releases with one controller name would serve each other's Gateways.
templateSnippets:
  # Warns of a GatewayClass that another release created with this controller's name.
  features-020-check-gateway-classes:
    requires: [gatewayClasses]
    template: |
      {%%
        own := extraContext.gatewayClass
        if extraContext.classCheck.enabled {
          for _, class := range resources.gatewayClasses.List() {
            creator := dig_string(class, "", "metadata", "labels", "haproxy-haptic.org/managed-by")
            name := dig_string(class, "", "metadata", "name")
            isOwn := own.enabled and name == own.name or name == dig(extraContext, "sharedAddress", "className")
            namesUs := dig_string(class, "", "spec", "controllerName") == own.controllerName
            if creator != "" and namesUs and not isOwn {
              const format = "This class was created by %s, but has the controller name of GatewayClass %s, " +
                "whose release serves it. " +
                "Give each release its own ingressClass.controller, or delete the class if its release is gone."
              recordEvent(class, "ClassOfAnotherRelease", sprintf(format, creator, own.name))
            }
          }
        }
      %%}
