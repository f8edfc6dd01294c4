# Declares the web application firewall (WAF) and its policy fields. The library spoa-hub implements it.
templatingSettings:
  extraContext:
    routeFeatures:
      waf:
        title: WAF
        doc: Sends requests to a web application firewall. It needs the library spoa-hub.
        kinds: [Ingress, HTTPRoute, GRPCRoute]

_policySchema:
  waf:
    type: object
    description: Sends requests to the SPOP agent of the spoa-hub library.
    required: [policy]
    properties:
      policy:
        type: string
        description: "A policy of the catalog, or else of extraContext.spoaHub.policies."
        minLength: 1
        maxLength: 63
      catalogRef:
        type: object
        description: An immutable ConfigMap in the policy's namespace. It maps policy names to rules for the agent.
        required: [name]
        properties:
          name: {type: string, minLength: 1, maxLength: 253}
          key: {type: string, description: The default is policies.yaml., minLength: 1, maxLength: 253}
      mode: {type: string, description: The default is deny. detect only logs the result., enum: [deny, detect]}
