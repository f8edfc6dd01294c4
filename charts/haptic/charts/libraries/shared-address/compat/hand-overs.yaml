templateSnippets:
  # A user's copy of util-shared-ownership from 0.4.0 reads the hand-overs from this cell. It still compiles, and
  # without them a later fault would return a host to Ingresses of which the guarded one may be deleted already.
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
