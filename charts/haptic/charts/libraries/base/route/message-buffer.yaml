# HAProxy reserves the fetches internal.htx.* for debugging, but no other tells whether a body of unknown length has
# ended, or how full its buffer is. Only this file and message-buffer.lua name them, and body-streams.test.ts pins them.
templateSnippets:
  util-message-buffer:
    template: |
      {%%
        // A boolean fetch: whether the end of the request, or in response rules of the response, has arrived.
        const MessageEnded = "internal.htx.has_eom"
      %%}

  global-settings-401-message-buffer:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-message-buffer" for MessageEnded -%}
      {{- LoadLua("message-buffer.lua", render "message-buffer.lua", MessageEnded) -}}
