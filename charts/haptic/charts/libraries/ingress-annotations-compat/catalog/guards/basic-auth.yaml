templatingSettings:
  extraContext:
    routeFeatures:
      basic-auth:
        title: Basic authentication
        doc: Checks a user name and password against a Secret.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
    annotationSettings:
      auth-type: {feature: basic-auth, values: [basic], security: true, needs: auth-secret, doc: Basic authentication.}
      auth-secret:
        feature: basic-auth
        type: reference
        security: true
        guard: true
        field: authentication.basic.secretRef.name
        doc: Secret with the users. It enables basic authentication.
      auth-secret-type:
        feature: basic-auth
        values: [auth-file, auth-map]
        security: true
        field: authentication.basic.format
        doc: "An htpasswd file in the key `auth` (default), or one key per user."
      auth-realm: {feature: basic-auth, type: text, field: authentication.basic.realm, doc: Realm of the challenge.}

_policySchema:
  authentication.basic: {description: Basic authentication., required: [secretRef]}
  authentication.basic.secretRef:
    description: An immutable Secret in the policy's namespace. Its entry auth is an htpasswd file.
    required: [name]
  authentication.basic.format: {description: auth-map reads one entry for each user instead of an htpasswd file.}
