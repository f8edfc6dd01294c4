/** Shows which Lua actions a request has entered. */

/** Snippets that add the field `lua` to the access log. They wrap each action as a script registers it. */
export const TRACE_LUA: Record<string, string> = {
  "trace.lua": `local register = core.register_action
function core.register_action(name, phases, run, ...)
  local function traced(txn, ...)
    txn:set_var("txn.traced", (txn:get_var("txn.traced") or "") .. name .. " ")
    return run(txn, ...)
  end
  register(name, phases, traced, ...)
end
`,
  "global-settings-150-trace": '{%- import "util-lua" for LoadLua -%}{{- LoadLua("trace.lua", render "trace.lua") -}}',
  "log-fields-900-trace": "%(lua)[var(txn.traced)]\n",
};

/** The actions in the order of their calls, such as `route_access`. Takes a line of the access log. */
export const luaActions = (line: string): string[] =>
  (JSON.parse(line) as { lua: string | null }).lua?.match(/\w+/g) ?? [];
