# Serves Gateways on the ports of the Ingresses. The routes of both APIs are always in their own maps, and one entry
# for each host selects the API. So a hand-over is one map operation.
#
#   gateways.yaml      the class, and each Gateway's listeners and address
#   types.yaml         the published claims, and the states of a route
#   record.yaml        who served each host in the previous render
#   detached.yaml      tells broken routes from evicted ones
#   reservations.yaml  applies the record to other libraries
#   ages.yaml          lets the reservations of reserveHosts survive a rename
#   claims.yaml        what Ingresses and routes publish about their hosts
#   listeners.yaml     finds a host's listeners
#   hand-over.yaml     the conditions of a hand-over
#   ownership.yaml     decides who serves a host
#   challenges.yaml    decides who may answer its ACME challenges
#   hosts.yaml         turns the decisions into map entries, certificates and the next record
#   aliases.yaml       the exceptions from a Gateway's wildcard
#   certificates.yaml  keeps a wildcard's certificate from hiding those of hosts
#   events.yaml        reports the decisions
#   warnings.yaml      admission's warnings
#   frontends.yaml     the maps and rules
templatingSettings:
  extraContext:
    sharedAddress:
      className: haptic-shared
      # False for a class that exists already, such as that of the controller that HAPTIC replaces.
      createClass: true
      # The namespaces whose Gateways may have this class.
      namespaces: []
