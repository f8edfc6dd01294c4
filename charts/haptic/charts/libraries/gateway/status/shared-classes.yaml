templateSnippets:
  # Warns of a GatewayClass that another release created with this controller's name.
  features-020-check-gateway-classes:
    requires: [gatewayClasses]
    template: |
      {%%
        own := extraContext.gatewayClass
        if extraContext.classCheck.enabled {
          for _, class := range resources.gatewayClasses.List() {
            owner := dig_string(class, "", "metadata", "labels", "haproxy-haptic.org/managed-by")
            name := dig_string(class, "", "metadata", "name")
            isOwn := own.enabled and name == own.name or name == dig(extraContext, "sharedAddress", "className")
            namesUs := dig_string(class, "", "spec", "controllerName") == own.controllerName
            if owner != "" and namesUs and not isOwn {
              recordEvent(class, "ClassOfAnotherRelease", sprintf(
                "This class was created by %s, but has the controller name of GatewayClass %s, " +
                  "whose release serves it.",
                owner, own.name,
              ) + " Give each release its own ingressClass.controller, or delete the class if its release is gone.")
            }
          }
        }
      %%}
