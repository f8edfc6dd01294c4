# The object that a route comes from is its owner. Lists that span several objects, such as the expression paths of a
# host, are built in a later stage by one of their owners.
templateSnippets:
  # The stage after routes-*. Its snippets see what all objects have published, and build lists across objects.
  features-000-route-lists:
    incremental: {bindingsTemplate: "{}", group: route-lists, effects: [publishValue]}
    template: '{{- "" -}}'

  util-route-owner:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%%
        // KIND/NAMESPACE/NAME, as at the start of a route id.
        var OwnerID = func(kind string, object KubeObject) string {
          return toLower(kind) + "/" + object.metadata.namespace + "/" + object.metadata.name
        }

        // Asks for the owner's route-lists snippet to do its work. It skips all other objects.
        var RequestLists = func(owner string) {
          shared.Publish("list-requests", owner, true)
        }

        // Whether the owner has called RequestLists.
        var HasListRequest = func(owner string) bool {
          _, found := shared.Select("routes", "list-requests", owner)
          return found
        }
      %%}
