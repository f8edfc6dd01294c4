# Tells whether users' hooks read a variable. A route depends only on a summary of a shared object, such as a Service,
# so that fewer edits rerun it. If a user's hook may read that object, the route gets all of it.
templateSnippets:
  util-hook-variables:
    template: |
      {%%
        // Whether a template that is not bundled mentions one of these variables, or a `.field` of any variable.
        var MayBeRead = func(names ...string) bool {
          for name in names {
            for line in ownLines(name) {
              if regex_search(line, `(^|[^-.\w]|\w\b)` + name + `\b`) {
                return true
              }
            }
          }
          return false
        }
      %%}
