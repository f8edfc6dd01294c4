# Denies clients that are on a downloaded list. The list is a map, so updates need no reload.
# See docs/guides/http-content.md.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: ip-blocklist
  namespace: default
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: loadbalancer
  watchedResources:
    secrets:
      apiVersion: v1
      resources: secrets
      indexBy: [metadata.namespace, metadata.name]
  templatingSettings:
    extraContext:
      url: http://127.0.0.1:8000/blocklist.txt
      interval: 10s
    testExtraContext:
      url: https://lists.example/blocklist.txt
      interval: 10s
  maps:
    blocklist.map:
      ordered: false
      template: |
        {%%
          // The optional Secret default/blocklist holds a bearer token.
          var auth any
          for _, secret := range resources.secrets.Fetch("default", "blocklist") {
            auth = map[string]any{"type": "bearer", "token": b64decode(secret.data["token"])}
          }
          options := map[string]any{"interval": extraContext["interval"], "critical": true}
          list, err := http.Fetch(tostring(extraContext["url"]), options, auth)
          if err != nil {
            fail(tostring(err))
          }
          for i, line := range split(tostring(list), "\n") {
            network := strip(split(line, "#")[0])
            if network == "" {
              continue
            }
            // Failing rejects the download, and the previous list stays in use.
            if !regex_search(network, `^[0-9a-fA-F]*[.:][0-9a-fA-F.:]+(/[0-9]+)?$`) {
              fail("line " + tostring(i + 1) + " of the block list is not an IP address or range")
            }
            show network + " deny\n"
          }
        %%}
  haproxyConfig:
    template: |
      defaults
          mode http
          timeout connect 1s
          timeout client 30s
          timeout server 30s

      frontend http
          bind "${HAPTIC_BIND_ADDRESS-*}:8080"
          http-request deny if { src,map_ip({{ pathResolver.GetPath("blocklist.map", "map") }}) -m found }
          http-request return status 200 content-type text/plain string "welcome"
  validationTests:
    comments-are-skipped:
      httpResources:
        - url: https://lists.example/blocklist.txt
          content: "# scanners\n192.0.2.0/24 # since May\n"
      assertions:
        - type: contains
          target: map:blocklist.map
          pattern: ^192\.0\.2\.0/24 deny\s*$
