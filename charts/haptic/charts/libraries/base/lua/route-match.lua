-- Matches a request against the path maps, like the rules of frontend-routing, but including expression paths.

local R = Routes
local hosts = Map.new(R.maps.hosts, Map._str)
local exact, prefixes = Map.new(R.maps.exact, Map._str), Map.new(R.maps.prefixes, Map._beg)
local custom_expressions = Map.new(R.maps.expressions, Map._reg)
local custom_exact = R.maps.prefix_exact and Map.new(R.maps.prefix_exact, Map._str)
local look_up = assert(R.look_up, "your copy of route-candidates.lua is outdated; copy it again")

local function start_length(candidate) return #candidate.named.if_path.start:gsub("/$", "") end

-- Within a namespace, a prefix wins if it is at least as long as the expression. Between namespaces, an expression
-- counts as the literal text that it starts with: the longer one wins, and then the older.
local function beats_prefix(candidate, wins_tie, prefix, scope, path)
  if not prefix then return true end
  local function prefix_exceeds(length) return prefixes:lookup(scope .. (path .. "/"):sub(1, length)) ~= prefix end
  local id = R.decode_route(prefix).id
  if R.namespace_of(id) == candidate.namespace then return not prefix_exceeds(candidate.named.if_path.length) end
  return not prefix_exceeds(start_length(candidate) + ((wins_tie or id:find("/default$")) and 1 or 0))
end

local function match_scope(query, scope)
  local key = scope .. query.path
  local route = look_up(query, exact, key) or custom_expressions:lookup(key)
  if route then return route end
  local prefix = look_up(query, prefixes, key .. "/")
  -- There is one group for each namespace, oldest first.
  route = R.find_candidate(query, scope .. "~", function(candidate, wins_tie, best)
    if best and start_length(candidate) <= start_length(best) then return false end
    return beats_prefix(candidate, wins_tie, prefix, scope, query.path)
  end)
  return route or custom_exact and custom_exact:lookup(key) or prefix
end

-- The host's own paths come first, then those of its wildcard, then rules without a host.
function R.match_path(query)
  local own = query.txn:get_var("txn.host_match")
  local wildcard = look_up(query, hosts, (query.txn:get_var("txn.host") or ""):match("^[^.]*(.*)"))
  return own and match_scope(query, own)
    or wildcard and wildcard ~= own and match_scope(query, wildcard)
    or match_scope(query, "")
end

R.matchers = { paths = R.match_path }
R.register_matcher("route_match", R.match_path)
