# Reads an object of an on-demand store, such as "secrets", so that a failing read affects only its users.
templateSnippets:
  util-readable:
    template: |
      {%%
        // For content whose earlier version does no harm, such as a server certificate. Nil if none was ever read.
        var LastKnownObject = func(alias string, namespace string, name string) any {
          if resource(alias).State(namespace, name) == "unknown" {
            return nil
          }
          return resource(alias).GetByName(namespace, name)
        }

        // For credentials. Nil if an edit that cannot be read may have revoked some.
        var CurrentObject = func(alias string, namespace string, name string) any {
          object := LastKnownObject(alias, namespace, name)
          if resource(alias).State(namespace, name) == "stale" and object.immutable != true {
            return nil
          }
          return object
        }

        // Why one of the functions above returned nil. `otherwise` is the text for an object that is not unreadable.
        var ReadProblem = func(alias string, namespace string, name string, otherwise string) string {
          if state := resource(alias).State(namespace, name); state == "stale" or state == "unknown" {
            return "cannot be read from the API server (see its Events)"
          }
          return otherwise
        }
      %%}
