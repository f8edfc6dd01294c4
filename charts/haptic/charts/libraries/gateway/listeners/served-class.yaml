templateSnippets:
  # IsOurs reads this record once the Gateway's class has been deleted.
  routes-490-gateway-classes:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-publish" for MapEntry -%}
      {%%-
        key := ObjectKey(item)
        parent, ours := shared.Select("gateway-parents", "parents", key)
        if ours and not parent.gateway.rejected and not parent.gateway.isShared {
          MapEntry("served-classes.map", key, tostring(item.spec.gatewayClassName), key)
        }
      -%%}
