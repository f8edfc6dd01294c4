-- Finds the route of a request when the native map lookups cannot: its hostname has matches on methods, headers, query
-- parameters or regular expressions, or the request falls through to a less specific hostname. See maps.yaml.

local R = Routes
local hosts_file, wildcards_file, paths_file = ...
local hosts, wildcards = Map.new(hosts_file, Map._str), Map.new(wildcards_file, Map._str)
local paths = Map.new(paths_file, Map._str)
local look_up = R.look_up

local MAX_HOSTNAME, MAX_PREFIX = 253, 1025

-- The conditional matches of a path come before its unconditional match.
local function match_key(query, key)
  local route, candidate = R.find_candidate(query, key)
  query.matched_method = candidate and candidate.named.if_method
  return route or query.txn:get_var("txn.grpc") and look_up(query, paths, "grpc|" .. key) or look_up(query, paths, key)
end

local function match_scope(query, scope)
  local route = match_key(query, "=" .. scope .. query.path) or match_key(query, "~" .. scope)
  local prefix = (query.path .. "/"):sub(1, MAX_PREFIX):match("^.*/")
  while prefix and not route do
    route = match_key(query, scope .. prefix)
    prefix = prefix:match("^(.*/).")
  end
  return route
end

local function match_request(query)
  local host = (query.txn:get_var("txn.host") or ""):sub(-MAX_HOSTNAME)
  local listener = "|" .. (query.txn:get_var("txn.gateway_listener_id") or "")
  local route = look_up(query, hosts, host .. listener) and match_scope(query, host .. listener)
  while not route do
    host = host:match("^.[^.]*(%..*)") or ""
    route = look_up(query, wildcards, host .. listener) and match_scope(query, host .. listener)
    if host == "" then break end
  end
  return route
end

-- The route of the request that a CORS preflight announces, if it answers the preflight. A preflight has no header
-- values, so a match on headers is a guess, which never displaces the CORS settings of the preflight's `own` route.
local function match_announced(query, method, own)
  local txn = query.txn
  local announced = { txn = txn, path = query.path, counts = query.counts, method = method }
  announced.lookups, announced.is_repeated = query.lookups, query.is_repeated
  local route = match_request(announced)
  if R.answers_preflight(txn, route) then return route end
  local names = txn.f:req_fhdr("access-control-request-headers")
  if not names or R.answers_preflight(txn, own) then return nil end
  announced.announced_headers = {}
  for name in names:lower():gmatch("[^,%s]+") do announced.announced_headers[name] = true end
  route = match_request(announced)
  return R.answers_preflight(txn, route) and route
end

-- A rule that names the method OPTIONS keeps its preflights.
function R.matchers.gateway(query)
  local route = match_request(query)
  local method = not query.matched_method and R.preflight_method(query.txn)
  return method and match_announced(query, method, route) or route
end

R.register_matcher("gateway_match", R.matchers.gateway)
