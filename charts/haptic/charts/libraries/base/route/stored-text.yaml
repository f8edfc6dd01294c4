# Stores texts that are too long for one map entry, such as long chains of steps.
templateSnippets:
  util-stored-text:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%
        const chunkSize = 7000

        // A map entry is limited to 12 KiB, so a longer text is stored in chunks and referred to as @ID/COUNT.
        // The chunks are added before the entry that refers to them, because their map's name sorts first.
        var StoreText = func(text string, limit int) string {
          if len(text) <= limit {
            return text
          }
          id, count := sha256(text)[:32], 0
          for ; text != ""; count++ {
            chunk := text[:min(len(text), chunkSize)]
            // A chunk ends before a comma if it can, so that the controller finds each backend's name in one piece.
            if comma := lastIndex(chunk, ","); len(text) > chunkSize and comma > 0 {
              chunk = chunk[:comma]
            }
            MapEntry("annotation-data.map", id + "/" + count, chunk, id)
            text = text[len(chunk):]
          }
          return "@" + id + "/" + count
        }
      %%}
