# Keeps users' copies of the snippets of 0.4.0 working.
templateSnippets:
  # A user's copy of util-shared-ownership from 0.4.0 reads the hand-overs from this cell.
  # Inherits: attachments
  gateway-published-520-shared-hand-overs:
    template: |
      {%- import "util-shared-record" for HasHandOver -%}
      {%%-
        for attachment in attachments | filter(each => replacedSnippets contains "util-shared-ownership") {
          for host in attachment.Hostnames | filter(each => HasHandOver(each, attachment.Gateway.key)) {
            shared.Publish("shared-hand-overs", host + "| " + attachment.Gateway.key, true)
          }
        }
      -%%}

  # A user's copy from 0.4.0 compiles only as an incremental snippet. The hook above does its job.
  routes-512-shared-hand-overs:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {bindingsTemplate: "{}", group: routes, effects: [publishValue]}
    template: "{#- It runs for no object. -#}"
