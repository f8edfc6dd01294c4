# The API server would drop a field that the CRD lacks, and the rule would be served without it.
_policySchema:
  upstreamAuthorization:
    description: Not supported. A policy with this field of Go HAPTIC is invalid.
    type: object
    x-kubernetes-preserve-unknown-fields: true

templateSnippets:
  # Inherits: report, spec
  route-policy-check-900-unsupported:
    template: |
      {%%-
        if not isNil(spec.upstreamAuthorization) {
          report("spec.upstreamAuthorization is not supported. " +
            "Use an ExternalAuth filter whose service returns the Authorization header")
        }
      -%%}
