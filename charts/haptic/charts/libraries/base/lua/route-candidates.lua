-- Evaluates routes whose match needs more than a map lookup. route/candidates.yaml describes the maps.

local R = Routes
local condition = R.condition
local lists, entries = Map.new(R.maps.candidate_lists, Map._str), Map.new(R.maps.candidate_entries, Map._str)

-- A candidate that cannot be evaluated takes the request and fails it. So its guards hold, and it affects only
-- requests that it could have matched.
local UNDECIDED = "BACKEND:service_unavailable:"

-- A query describes one request to a matcher: txn, path, and the counts of route-regex.lua. For the request that a
-- CORS preflight announces, it also has its method, and maybe announced_headers: names whose values are unknown.
function R.new_query(txn) return { txn = txn, path = txn:get_var("txn.path") or "", counts = {} } end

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
function condition.if_header(query, candidate, step)
  if query.announced_headers and query.announced_headers[step.name] then return true end
  local txn = query.txn
  local value = txn.f:req_fhdr(step.name, 1)
  for i = 2, txn.f:req_fhdr_cnt(step.name) do value = value .. "," .. txn.sf:req_fhdr(step.name, i) end
  return compare(query, candidate, step, value)
end

function condition.if_query(query, candidate, step)
  for key, value in query.txn.sf:query():gmatch("([^&=]+)=?([^&]*)") do
    if R.decode_query(key) == step.name then return compare(query, candidate, step, R.decode_query(value)) end
  end
  return false
end

function condition.if_unclaimed_host(query, candidate, step)
  local host = query.txn:get_var("txn.host") or ""
  if #host > 253 or (query.txn:get_var("txn.host_match") or "") ~= "" then return false end
  return (R.test_regex(query.counts, candidate.namespace, R.anywhere(step.pattern), host))
end

-- An id covers the owner and the conditions, so those can be cached. The route is read when it is needed.
local read_candidate = R.memoize(function(id)
  local conditions, route = (entries:lookup(id) or ""):match("^([^:]+):(.*)")
  if not route then return nil end
  return { id = id, conditions = R.decode_chain(conditions), namespace = R.namespace_of(R.decode_route(route).id) }
end)

local parse_list = R.memoize(function(text)
  local groups = {}
  for group in R.stored_text(text):gmatch("[^|]+") do
    local members = {}
    for id, mark in group:gmatch("(%x+)(%+?)") do members[#members + 1] = { id = id, wins_tie = mark ~= "" } end
    groups[#groups + 1] = members
  end
  return groups
end)

-- The groups of candidates under a key, each in order of precedence.
function R.candidate_groups(key) return parse_list(lists:lookup(key) or "") end

local function holds(query, candidate)
  local result = true
  for _, step in ipairs(candidate.conditions) do
    local outcome = (condition[step.step] or R.fail("unknown_step"))(query, candidate, step)
    if outcome == false then return false end
    result = result and outcome
  end
  return result
end

-- Returns the route and the member of the first candidate that matches and that `accepts`, if given, lets win.
-- One without an entry was just removed.
function R.first_candidate(query, group, accepts)
  for _, member in ipairs(group) do
    member.candidate = member.candidate or read_candidate(member.id)
    local result = member.candidate ~= nil and holds(query, member.candidate)
    local is_chosen = result ~= false and (not accepts or accepts(member))
    local route = is_chosen and (entries:lookup(member.id) or ""):match(":(.*)")
    if route then return result and route or UNDECIDED .. R.decode_route(route).id .. ":,undecided,", member end
  end
end

-- txn.path_match names an error backend until the matcher has finished.
function R.register_matcher(name, match)
  core.register_action(name, { "http-req" }, function(txn)
    local route
    local failure = R.catch(function() route = match(R.new_query(txn)) end)
    if failure then return txn:set_var("txn.reason", failure.reason) end
    if not route then return txn:unset_var("txn.path_match") end
    if R.decode_route(route).flags == ",undecided," then txn:set_var("txn.reason", "expression_budget") end
    R.set_var(txn, "txn.path_match", route)
  end)
end
