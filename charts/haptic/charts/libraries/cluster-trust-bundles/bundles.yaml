# Lets the caCertificateRefs of Gateways and BackendTLSPolicies name a ClusterTrustBundle.
requires: [gateways, clusterTrustBundles]
watchedResources:
  clusterTrustBundles:
    apiVersions: [certificates.k8s.io/v1, certificates.k8s.io/v1beta1, certificates.k8s.io/v1alpha1]
    resources: clustertrustbundles
    optional: true
    failClosed: true
    indexBy: [metadata.name]
    ignoreFields: [metadata.annotations]

templateSnippets:
  # Sets `found.text` to the PEM text of the bundle `found.name`.
  # Inherits: found
  gateway-trust-bundle-500-cluster:
    template: |
      {%%-
        bundle := resources.clusterTrustBundles.GetSingle(tostring(found["name"]))
        found["text"] = bundle | dig_string("", "spec", "trustBundle")
      -%%}

  # Lists the feature in a GatewayClass's status, if the installed Gateway API knows its name.
  gateway-supported-features-500-trust-bundles:
    requires: [gateways, clusterTrustBundles, httpRoutes, listenerSets]
    template: |
      {# The name exists since Gateway API 1.7, which added this default. #}
      {% if not isNil(resources.httpRoutes.Schema("spec.rules.retry.attempts")["default"]) %}
      ClusterTrustBundle
      {% end %}
