# The part of the opt-ins for ModSecurity that does not depend on the input. It follows docs/guides/coraza.md.
values:
  spoaHub:
    agent:
      image: ghcr.io/corazawaf/coraza-spoa:0.9.2
      command: [/coraza-spoa, -config, /etc/coraza/config.yaml, -autoreload]
      resources:
        requests: {cpu: 200m, memory: 256Mi}
      volumeMounts:
        - {name: coraza, mountPath: /etc/coraza}
        - {name: coraza-tmp, mountPath: /tmp}
  haproxy:
    extraVolumes:
      - {name: coraza, configMap: {name: coraza}}
      - {name: coraza-tmp, emptyDir: {}}
  controller:
    templateLibraries:
      spoaHub: {enabled: true}
    config:
      templatingSettings:
        extraContext:
          spoaHub: {timeout: 5s, maxFrameSize: 65532, extraArgs: exportRuleIDs=bool(true)}

# The agent's file, without its applications.
config: {bind: "127.0.0.1:9000", log_format: json}
# The application default, unless the ConfigMap of ingress-nginx turns ModSecurity on.
defaultDirectives: |
  # Pass a body with more values than Coraza reads, like any other large body.
  SecRule ARGUMENTS_LIMIT_REACHED "@eq 1" "id:100000,phase:2,pass,nolog,ctl:ruleRemoveById=200002-200005"
  Include @coraza.conf-recommended
  Include @crs-setup.conf.example
  SecRuleEngine On
  SecAction "id:100001,phase:1,pass,nolog,setvar:'tx.allowed_methods=|GET| |HEAD| |POST| |PUT| |PATCH| |DELETE| |OPTIONS|'"
  # The start of a large body is no valid JSON, multipart or UTF-8. Inspect what can be parsed.
  SecRule &REQUEST_HEADERS:X-Haptic-Truncated "@gt 0" "id:100002,phase:1,pass,nolog,ctl:ruleRemoveById=200002-200003,ctl:ruleRemoveById=920250"
  Include @owasp_crs/*.conf
