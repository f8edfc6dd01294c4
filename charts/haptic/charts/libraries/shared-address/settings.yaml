# Serves Gateways on the ports of the Ingresses. The routes of both APIs are always in their own maps, and one entry
# for each host selects the API. So a hand-over is one map operation.
#
#   gateways.yaml   the class, and each Gateway's listeners and address
#   claims.yaml     what Ingresses and routes publish about their hosts
#   ownership.yaml  decides who serves a host
#   hosts.yaml      turns the decisions into map entries and certificates
#   events.yaml     reports them
#   frontends.yaml  the maps and rules
templatingSettings:
  extraContext:
    sharedAddress:
      className: haptic-shared
      # The namespaces whose Gateways may have this class.
      namespaces: []
