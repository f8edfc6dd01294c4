-- A guard on the host, and the header with a verified user's name.

local R = Routes
local kinds = assert(R.variable_kinds, "your copy of route-variables.lua is outdated; copy it again")

-- $route_id gives each rule of an object its own rate limit.
function kinds.route(context, key) return key == "id" and context.txn:get_var("txn.route_id") end

function R.request.allowed_hosts(context, step)
  local host
  for name in step.headers:gmatch("%S+") do host = host or context.txn.f:req_fhdr(name, 1) end
  host = (host or R.current_host(context.txn)):lower()
  local is_allowed = not host:find(" ", 1, true) and R.has_word(step.hosts, host)
  return not is_allowed and { status = 403 }
end

-- It follows the password check.
function R.request.user_header(context, step)
  local txn = context.txn
  local user = txn.sc:b64dec(R.authorization(txn, "basic") or ""):match("^[^:]*")
  R.clean_connection_header(txn)
  R.set_request_header(txn, step.identity, user)
end
