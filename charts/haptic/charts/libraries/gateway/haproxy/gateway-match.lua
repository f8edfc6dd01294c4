-- Finds the route of a request when the native map lookups cannot: its hostname has matches on methods, headers, query
-- parameters or regular expressions, or the request falls through to a less specific hostname. See maps.yaml.

local R = Routes
local hosts_file, wildcards_file, paths_file = ...
local hosts, wildcards = Map.new(hosts_file, Map._str), Map.new(wildcards_file, Map._str)
local paths = Map.new(paths_file, Map._str)

local MAX_HOSTNAME, MAX_PREFIX = 253, 1025

-- The conditional matches of a path come before its unconditional match.
local function match_key(query, key)
  return R.first_candidate(query, R.candidate_groups(key)[1] or {})
    or query.txn:get_var("txn.grpc") and paths:lookup("grpc|" .. key)
    or paths:lookup(key)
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

function R.matchers.gateway(query)
  local host = (query.txn:get_var("txn.host") or ""):sub(-MAX_HOSTNAME)
  local listener = "|" .. (query.txn:get_var("txn.gateway_listener_id") or "")
  local route = hosts:lookup(host .. listener) and match_scope(query, host .. listener)
  while not route do
    host = host:match("^.[^.]*(%..*)") or ""
    route = wildcards:lookup(host .. listener) and match_scope(query, host .. listener)
    if host == "" then break end
  end
  return route
end

R.register_matcher("gateway_match", R.matchers.gateway)
