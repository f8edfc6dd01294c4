# The parts of the policy's schema that belong to no single feature.
_policySchema:
  targetRefs:
    type: array
    description: Gateways in the policy's namespace. The policy applies to all their routes.
    minItems: 1
    maxItems: 16
    items:
      type: object
      required: [group, kind, name]
      properties:
        group: {type: string, enum: [gateway.networking.k8s.io]}
        kind: {type: string, enum: [Gateway]}
        name: {type: string, minLength: 1, maxLength: 253}
        sectionName: {type: string, description: Limits the policy to this listener., minLength: 1, maxLength: 253}
  authentication: {description: A client without valid credentials gets 401., minProperties: 1}
  backend:
    description: How HAProxy uses the pods. A more specific policy replaces each of these fields as a whole.
    minProperties: 1
