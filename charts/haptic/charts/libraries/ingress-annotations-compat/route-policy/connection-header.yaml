templateSnippets:
  # HAProxy removes these values when it receives a request, so the relay of a rule's deadline sets them again.
  gateway-backend-550-connection-header:
    template: |
      {%%-
        value := tostring(settings["backend-connection-header"])
        if hop == "deadline" and (value == "close" or value == "keep-alive") {
          serverOpts["connection"] = value
        }
      -%%}
