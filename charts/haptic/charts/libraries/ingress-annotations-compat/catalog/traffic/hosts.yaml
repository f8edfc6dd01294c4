templatingSettings:
  extraContext:
    routeFeatures:
      hosts:
        title: Hosts
        doc: "Adds host names, and shares settings among the Ingresses of a host."
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      host-defaults:
        feature: hosts
        type: bool
        security: true
        doc: The other annotations are the defaults for all Ingresses of these hosts in this namespace.
      host-alias: {feature: hosts, type: hosts, doc: Further hosts for the paths of this Ingress.}
      host-alias-regex:
        feature: hosts
        type: regex
        doc: Serves the paths of this Ingress on matching hosts that have no rules.
      apex-www-redirect: {feature: hosts, type: bool, doc: Redirects to each host from its name with or without `www.`.}
      redirect-from: {feature: hosts, type: hosts, doc: Hosts that redirect to the first host of this Ingress.}
      redirect-from-code: {feature: hosts, type: redirect, doc: The default is 308.}
