# HAProxy reserves the fetches internal.htx.* for debugging, but no other tells whether a body of unknown length has
# ended, or how full its buffer is. Only this file names them, and test/libraries/routes/body-streams.test.ts pins them.
templateSnippets:
  util-message-buffer:
    template: |
      {%%
        // A boolean fetch: whether the end of the request, or in response rules of the response, has arrived.
        const MessageEnded = "internal.htx.has_eom"
      %%}

  # Plain text, because `haptic explain` runs only scripts that equal the bundled ones.
  message-buffer.lua:
    template: |
      function Routes.has_message_ended(txn) return txn.sf:internal_htx_has_eom() == "1" end
      function Routes.free_bytes(txn) return txn.f:internal_htx_free() end
      function Routes.total_bytes(txn) return txn.f:internal_htx_size() end

  global-settings-401-message-buffer:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("message-buffer.lua", render "message-buffer.lua") -}}
