# Restores the spelling of header names for HTTP/1 clients and pods that depend on it.
templatingSettings:
  extraContext:
    # Header names that HTTP/1 clients and pods get in this spelling. HAProxy sends all others in lower case.
    headerCase: []

templateSnippets:
  global-settings-150-header-case:
    template: |
      {%%-
        seen := map[string]bool{}
        names, isValid := fallback(extraContext.headerCase, []any{}).([]any)
        for name in toStringSlice(names) {
          isValid = isValid and regex_search(name, `^\w[-.\w]*$`) and not seen[toLower(name)]
          seen[toLower(name)] = true
          show "    h1-case-adjust ", toLower(name), " ", name, "\n"
        }
        if not isValid {
          problem := "extraContext.headerCase is " + toJSON(extraContext.headerCase)
          fail(problem + ". Use a list of distinct header names, such as [SOAPAction].")
        }
      -%%}

  defaults-settings-450-header-case:
    template: |
      {% if extraContext.headerCase %}
          option h1-case-adjust-bogus-client
          option h1-case-adjust-bogus-server
      {% end %}
