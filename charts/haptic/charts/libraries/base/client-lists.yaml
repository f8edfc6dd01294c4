# Declares the setting clientLists, so that it is an error while its library is off.
templatingSettings:
  extraContext:
    # Named lists of addresses, for the library client-lists. See docs/guides/client-lists.md.
    clientLists: {}
    settingRules:
      clientLists: {open: true}

templateSnippets:
  # Without the library, nothing would enforce them.
  features-020-require-client-lists:
    template: |
      {%%-
        if extraContext.clientLists and templateSnippets not contains "util-client-list-definitions" {
          const value = "controller.templateLibraries.clientLists.enabled"
          const fix = "Set the Helm value " + value + ", or without Helm values, pass --library client-lists."
          fail("extraContext.clientLists needs the library client-lists. " + fix)
        }
      -%%}
