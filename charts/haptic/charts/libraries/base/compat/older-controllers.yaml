templateSnippets:
  # During an upgrade without preflight, a controller of 0.8.0 renders these libraries. It accepts a user's snippet of a
  # removed name or pattern, and would lose an access check in it. This failure keeps its last good configuration.
  features-000-removed-snippets:
    template: |
      {%%
        removed := extraContext.removedSnippets
        rejectAll := func(names []string, entry string) {
          if successor, isName := removed[entry].(string); isName and names {
            fail(sprintf("the libraries no longer have %s, whose successor is %s", names[0], successor))
          }
        }
        for name in templateSnippets | filter(each => removed[each]) {
          rejectAll([]string{name}, name)
        }
        for pattern in keys(removed) | filter(each => each contains "*") {
          rejectAll(glob_match(templateSnippets, pattern), pattern)
        }
      %%}
