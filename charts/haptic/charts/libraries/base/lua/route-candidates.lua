-- Evaluates routes whose match needs more than a map lookup. route/candidates.yaml describes the maps.

local R = Routes
local condition = R.condition
local lists, entries = Map.new(R.maps.candidate_lists, Map._str), Map.new(R.maps.candidate_entries, Map._str)

-- A candidate that cannot be evaluated takes the request and fails it. So its guards hold, and it affects only
-- requests that it could have matched.
local UNDECIDED = "BACKEND:service_unavailable:"
-- Four ids. Fewer candidates are faster to try one by one.
local MIN_INDEXED_BYTES = 64
-- A build ends with its request if the client goes away.
local BUILD_RETRY_MS = 5000
local MAX_SEARCHES = 8

-- A query describes one request to a matcher: txn, path, and the counts of route-regex.lua. For the request that a
-- CORS preflight announces, it also has its method and maybe announced_headers: names whose values are unknown.
-- During a search, `lookups` has the map, the key and the result of each lookup in turn.
function R.new_query(txn) return { txn = txn, path = txn:get_var("txn.path") or "", counts = {} } end

-- A lookup on which the choice of a route depends.
function R.look_up(query, map, key)
  local value, lookups = map:lookup(key), query.lookups
  if lookups then
    local last = #lookups
    lookups[last + 1], lookups[last + 2], lookups[last + 3] = map, key, value or false
  end
  return value
end

local function compare(query, candidate, step, value)
  if not value then return false end
  if not step.is_pattern then return value == step.value end
  return (R.test_regex(query.counts, candidate.namespace, R.whole(step.value), value))
end

function condition.if_method(query, _, step) return (query.method or query.txn.sf:method()) == step.value end

function condition.if_path(query, candidate, step)
  if query.path:sub(1, #step.start):lower() ~= step.start then return false end
  return (R.test_regex(query.counts, candidate.namespace, step.pattern, query.path))
end

-- Repeated headers count as one comma-separated value (RFC 9110, section 5.3).
function R.header_value(txn, name)
  local value = txn.f:req_fhdr(name, 1)
  for i = 2, value and txn.f:req_fhdr_cnt(name) or 0 do value = value .. "," .. txn.sf:req_fhdr(name, i) end
  return value
end

function condition.if_header(query, candidate, step)
  if query.announced_headers and query.announced_headers[step.name] then return true end
  return compare(query, candidate, step, R.header_value(query.txn, step.name))
end

-- The first value of each parameter, still encoded.
function R.query_parameters(query)
  if query.parameters then return query.parameters end
  local parameters = {}
  for key, value in query.txn.sf:query():gmatch("([^&=]+)=?([^&]*)") do
    local name = key:find("[%%+]") and R.decode_query(key) or key
    parameters[name] = parameters[name] or value
  end
  query.parameters = parameters
  return parameters
end

function condition.if_query(query, candidate, step)
  local value = R.query_parameters(query)[step.name]
  return compare(query, candidate, step, value and R.decode_query(value))
end

function condition.if_unclaimed_host(query, candidate, step)
  local host = query.txn:get_var("txn.host") or ""
  if #host > 253 or (query.txn:get_var("txn.host_match") or "") ~= "" then return false end
  return (R.test_regex(query.counts, candidate.namespace, R.anywhere(step.pattern), host))
end

-- Returns the conditions, as a list and by name, and the namespace. A candidate without an entry was just removed.
local function decode_candidate(id)
  local text, route = (entries:lookup(id) or ""):match("^([^:]+):(.*)")
  if not route then return nil end
  local candidate = { id = id, conditions = {}, named = {}, namespace = R.namespace_of(R.decode_route(route).id) }
  for entry in R.stored_text(text):gmatch("[^!]+") do
    local step = R.decode_step(entry)
    candidate.conditions[#candidate.conditions + 1], candidate.named[step.step] = step, step
  end
  return candidate
end

-- An id covers the owner and the conditions, so those can be cached. The route is read when it is needed.
local read_candidate = R.memoize(decode_candidate)

-- A member without conditions is tried for every request, so one that cannot be decoded fails only those that reach it.
local function read_members(ids, has_conditions)
  local members, group = {}, 0
  for separator, position, id in ids:gmatch("(|?)()(%x+)") do
    local is_decoded, candidate = false, nil
    if has_conditions then is_decoded, candidate = pcall(decode_candidate, id) end
    local member = is_decoded and candidate or { conditions = {} }
    group = group + #separator
    members[#members + 1], member.position, member.group = member, position, group
  end
  return members
end

local cached_lists = R.new_cache()

-- HAProxy runs other requests during the build. Those try the candidates in turn, so that they do not build too.
local function build_index(key, list)
  list.build_at = R.milliseconds() + BUILD_RETRY_MS
  local index = R.build_index(read_members(list.ids, true))
  -- An index that crowds out the thread's other data would be evicted and rebuilt all the time.
  if cached_lists:fits(2 * R.size_of(index)) then list.index = index end
  list.build_at = nil
  if cached_lists:get(key) == list then cached_lists:put(key, list) end
end

-- Cached by key, because hashing the text would take longer than the match.
local function read_list(query, key)
  local text = R.look_up(query, lists, key)
  if not text then return nil end
  local list = cached_lists:get(key)
  if not list or list.text ~= text then
    local ids = R.stored_text(text)
    list = { text = text, ids = ids, index = R.build_index(read_members(ids, false)) }
    list.build_at = #ids >= MIN_INDEXED_BYTES and 0
    cached_lists:put(key, list)
  end
  -- A repeated search must end before the next update, so it leaves the build to another request.
  if query.is_repeated then return list end
  if list.build_at and list.build_at <= R.milliseconds() and cached_lists:get(key) == list then
    build_index(key, list)
  end
  return list
end

local function holds(query, candidate)
  local result = true
  for _, step in ipairs(candidate.conditions) do
    local outcome = (condition[step.step] or R.fail("unknown_step"))(query, candidate, step)
    if outcome == false then return false end
    result = result and outcome
  end
  return result
end

local function is_unchanged(lookups)
  for i = 1, #lookups, 3 do
    if (lookups[i]:lookup(lookups[i + 1]) or false) ~= lookups[i + 2] then return false end
  end
  return true
end

-- HAProxy can apply an update during a search, which may then miss both the old and the new form of a rule. So this
-- matcher starts over, with a new budget, unless all its lookups still give the same results.
local function with_restarts(match)
  return function(query)
    for _ = 1, MAX_SEARCHES do
      local lookups = {}
      query.lookups = lookups
      local route = match(query)
      if is_unchanged(lookups) then return route end
      query.counts, query.is_repeated = {}, true
    end
    R.fail("route_changed", 503)
  end
end

-- Returns the route and the candidate that win among those under a key. In each group of the list, that is the first
-- one that matches and that `accepts`, if given, lets win. It replaces the winner of the earlier groups. `accepts` gets
-- the candidate, whether its id has the mark "+", and the winner so far.
function R.find_candidate(query, key, accepts)
  local list = read_list(query, key)
  if not list then return nil end
  local best_route, best
  R.walk_index(list.index, query, function(position)
    local id, mark = list.ids:match("^(%x+)(%+?)", position)
    local candidate = read_candidate(id)
    local result = candidate ~= nil and holds(query, candidate)
    local is_chosen = result ~= false and (not accepts or accepts(candidate, mark ~= "", best))
    local route = is_chosen and (entries:lookup(id) or ""):match(":(.*)")
    if not route then return nil end
    best_route, best = result and route or UNDECIDED .. R.decode_route(route).id .. ":,undecided,", candidate
    return list.ids:find("|", position, true) or false
  end)
  return best_route, best
end

-- txn.path_match names an error backend until the matcher has finished.
function R.register_matcher(name, match_once)
  local match = with_restarts(match_once)
  -- Steps call matchers too, for other readings of a path and after a rewrite.
  for key, matcher in pairs(R.matchers or {}) do
    if matcher == match_once then R.matchers[key] = match end
  end
  if R.match_path == match_once then R.match_path = match end
  core.register_action(name, { "http-req" }, function(txn)
    local route
    local failure = R.catch(function() route = match(R.new_query(txn)) end)
    if failure then return txn:set_var("txn.reason", failure.reason) end
    if not route then return txn:unset_var("txn.path_match") end
    if R.decode_route(route).flags == ",undecided," then txn:set_var("txn.reason", "expression_budget") end
    R.set_var(txn, "txn.path_match", route)
  end)
end
