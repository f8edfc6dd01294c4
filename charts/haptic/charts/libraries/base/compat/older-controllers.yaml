# During an upgrade without preflight, a controller of 0.8.0 renders these libraries. It accepts a user's snippet of a
# removed name or pattern, and would lose an access check in it. This failure keeps its last good configuration.
templateSnippets:
  features-000-removed-snippets:
    template: |
      {%%
        // The position of the first name that is not before the text. templateSnippets is sorted.
        findPosition := func(text string) int {
          low, high := 0, len(templateSnippets)
          for low < high {
            if middle := (low + high) / 2; templateSnippets[middle] < text {
              low = middle + 1
            } else {
              high = middle
            }
          }
          return low
        }
        rejectMatches := func(entry string) {
          // Trying each pattern on all names would slow down every render.
          prefix := entry[:indexAny(entry + "*", `*?[\`)]
          names := glob_match(templateSnippets[findPosition(prefix):findPosition(prefix + "\uffff")], entry)
          if successor, isName := extraContext.removedSnippets[entry].(string); isName and names {
            fail(sprintf("the libraries no longer have %s, whose successor is %s", names[0], successor))
          }
        }
        for entry in keys(extraContext.removedSnippets) {
          if entry contains "*" or templateSnippets contains entry {
            rejectMatches(entry)
          }
        }
      %%}
