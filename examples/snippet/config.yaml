# Adds a response header to the bundled libraries. Use it with examples/demo.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: haptic
spec:
  templatingSettings:
    extraContext:
      region: eu-west
  templateSnippets:
    frontend-filters-300-region:
      template: |
        http-response set-header X-Region {{ extraContext.region }}
  validationTests:
    region-header:
      fixtures: {}
      assertions:
        - type: haproxy_valid
        - type: contains
          pattern: set-header X-Region eu-west
