-- NGINX matches and rewrites the decoded path. So do the routes that have the flag "nginx".

local R = Routes
local N = R.nginx

local function has_flag(flags, name) return (flags or ""):find("," .. name .. ",", 1, true) ~= nil end

-- Whether the route of the decoded path takes the request from that of the path as it was sent. The guards of both
-- apply (route-ambiguity.lua), and those of another namespace or of a snippet could not.
local function takes_over(decoded, sent)
  if not has_flag(decoded.flags, "nginx") or has_flag(decoded.flags, "implicit") then return false end
  if sent.id == "" or has_flag(sent.flags, "implicit") then return true end
  return has_flag(sent.flags, "nginx") and not has_flag(sent.flags, "nginx-snippet")
    and R.namespace_of(sent.id) == R.namespace_of(decoded.id)
end

-- Whether a rewrite or a snippet of the route may send the decoded path to the pod.
local function forwards_decoded(route)
  return has_flag(route.flags, "nginx-snippet")
    or has_flag(route.flags, "nginx") and R.decode_chain(route.steps).named.rewrite ~= nil
end

local function route_decoded_path(txn)
  local query, sent = R.new_query(txn), txn:get_var("txn.path_match") or ""
  local path = N.decode_path(query.path)
  query.path = R.encode(path, "[^!-~]")
  local decoded = R.match_path(query) or ""
  if decoded ~= sent and takes_over(R.decode_route(decoded), R.decode_route(sent)) and not R.has_dot_segments(txn) then
    R.set_var(txn, "txn.routed_decoded", 1)
    R.set_var(txn, "txn.path_match", decoded)
    R.add_routed_path(txn, N.encode_path(path))
  elseif forwards_decoded(R.decode_route(sent)) then
    R.add_routed_path(txn, N.encode_path(path))
  end
end

core.register_action("nginx_route_decoded", { "http-req" }, function(txn) R.catch(route_decoded_path, txn) end)

local rewrite_as_sent = R.request.rewrite

-- The pod gets the decoded path with merged slashes, in which only the characters that need it are encoded again.
function R.request.rewrite(context, step)
  local txn = context.txn
  local is_nginx = has_flag(txn:get_var("txn.route_flags"), "nginx") and not step.keep_rest and not context.rewritten
  local path = is_nginx and txn.sf:path()
  if not path or not (path:find("[%%+]") or path:find("//", 1, true)) or txn:get_var("txn.dot_segments") then
    return rewrite_as_sent(context, step)
  end
  local state = N.new_state(txn)
  -- An expression that spells out an escape matches only the path as it was sent.
  if not N.rewrite(context, state, step.pattern, step.target, "break") then return rewrite_as_sent(context, step) end
  N.set_target(txn, state)
  context.groups, context.rewritten = state.groups, true
end
