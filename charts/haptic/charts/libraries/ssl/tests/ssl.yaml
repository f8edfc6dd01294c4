validationTests:
  ssl-invalid-default-certificate:
    description: An invalid default certificate is reported and left out
    extraContext:
      defaultCertificate: {namespace: haptic-test, name: broken}
    fixtures:
      tlsSecrets:
        - metadata: {namespace: haptic-test, name: broken}
          type: kubernetes.io/tls
          data: {tls.crt: eA==, tls.key: eA==}
    assertions:
      - {type: contains, pattern: "certificates.list strict-sni"}
      - {type: contains, target: events, pattern: "InvalidCertificate .* haptic-test/broken"}
