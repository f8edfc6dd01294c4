/** Snippets for tests of the candidate index. */

const loads = (name: string, position: number, script: string): Record<string, string> => ({
  [name]: script,
  [`global-settings-${position}-candidates`]: `{%- import "util-lua" for LoadLua -%}{{- LoadLua("${name}", render "${name}") -}}`,
});

/** The reference. If HAProxy's environment has LINEAR_WALK, it tries each candidate of a list in turn, without an index. */
export const LINEAR_WALK = loads(
  "linear-walk.lua",
  900,
  `if not os.getenv("LINEAR_WALK") then return end
local R = Routes
local lists, entries = Map.new(R.maps.candidate_lists, Map._str), Map.new(R.maps.candidate_entries, Map._str)
local function holds(query, candidate, conditions)
  local result = true
  for _, step in ipairs(conditions) do
    local outcome = R.condition[step.step](query, candidate, step)
    if outcome == false then return false end
    result = result and outcome
  end
  return result
end
function R.find_candidate(query, key, accepts)
  local best_route, best
  for group in R.stored_text(lists:lookup(key) or ""):gmatch("[^|]+") do
    for id, mark in group:gmatch("(%x+)(%+?)") do
      local text, route = entries:lookup(id):match("^([^:]+):(.*)")
      local conditions, owner = R.decode_chain(text), R.decode_route(route).id
      local candidate = { named = conditions.named, namespace = R.namespace_of(owner) }
      local result = holds(query, candidate, conditions)
      if result ~= false and (not accepts or accepts(candidate, mark ~= "", best)) then
        best_route, best = result and route or "BACKEND:service_unavailable:" .. owner .. ":,undecided,", candidate
        break
      end
    end
  end
  return best_route, best
end
`,
);

/**
 * Adds response headers: X-Route has the route's id, X-Conditions the number of conditions that were evaluated one by
 * one, X-Unions the number of tests of whole branches, and X-Indexes the number of indexes that the thread has built.
 */
export const TRACE_CANDIDATES: Record<string, string> = {
  ...loads(
    "trace-candidates.lua",
    901,
    `local R, indexes = Routes, 0
local function count(txn, name) txn:set_var(name, (txn:get_var(name) or 0) + 1) end
for name, evaluate in pairs(R.condition) do
  R.condition[name] = function(query, ...)
    count(query.txn, "txn.conditions")
    return evaluate(query, ...)
  end
end
local build, walk, misses = R.build_index, R.walk_index, R.misses_union
function R.build_index(members)
  if members[1].conditions[1] then indexes = indexes + 1 end
  return build(members)
end
function R.walk_index(index, query, visit)
  query.txn:set_var("txn.indexes", indexes)
  query.counts[R] = query.txn
  return walk(index, query, visit)
end
function R.misses_union(counts, ...)
  count(counts[R], "txn.unions")
  return misses(counts, ...)
end
`,
  ),
  // Numbers have four digits, so that they do not change the size of a response.
  "frontend-filters-900-trace-candidates": [
    "x-route %[var(txn.route_id)]",
    ...["conditions", "unions", "indexes"].map(
      (name) => `x-${name} %[var(txn.${name},0),add(10000),concat(),bytes(1)]`,
    ),
  ]
    .map((header) => `    http-after-response set-header ${header}\n`)
    .join(""),
};

/** Once it has read its first list, a request waits for a line from the loopback port in its header X-Pause. */
export const PAUSE_SEARCH = loads(
  "pause-search.lua",
  902,
  `local walk = Routes.walk_index
function Routes.walk_index(index, query, visit)
  local port = query.txn.f:req_fhdr("x-pause")
  if port and not query.txn:get_var("txn.has_paused") then
    query.txn:set_var("txn.has_paused", 1)
    local socket = core.tcp()
    socket:settimeout(60)
    socket:connect("127.0.0.1", tonumber(port))
    socket:receive("*l")
    socket:close()
  end
  return walk(index, query, visit)
end
`,
);
