credentialsSecretRef:
  name: haproxy-credentials
