# HAProxy does not load this map. The next render reads it, so that deleting a class does not stop its objects.
maps:
  served-classes.map:
    ordered: false
    template: |
      # object -> the class through which it is served
      {{ incremental_ranked_text_fragment("routes", "served-classes.map") }}

templateSnippets:
  features-020-served-classes:
    template: '{%% planRegistry.MapFields("served-classes.map", map[string]any{"plain": true}) %%}'

  util-served-classes:
    template: |
      {%%
        // The class that the previous render recorded for a key, or "".
        var ServedClass = func(key string) string {
          return previousMapValue("served-classes.map", key)
        }
      %%}
