-- Expands $name, ${name} and the groups $1 to $9 in annotation values. Expanded text is not scanned again.

local A = Annotations
local variables = {}

function A.client(txn) return txn:get_var("txn.policy_client") or txn.sf:src() end

function variables.host(txn) return txn:get_var("txn.host") end
function variables.best_http_host(txn) return txn.sf:req_fhdr("host") end
function variables.host_port(txn) return txn.sf:req_fhdr("host"):match(":%d+$") end
function variables.server_port(txn) return txn:get_var("txn.listener_port") end
function variables.scheme(txn) return txn:get_var("txn.scheme") end
function variables.uri(txn) return txn:get_var("txn.path") end
function variables.request_uri(txn) return txn.sf:pathq() end
function variables.escaped_request_uri(txn) return A.encode(txn.sf:pathq()) end
function variables.args(txn) return txn.sf:query() end
function variables.is_args(txn) return txn.sf:query() ~= "" and "?" end
function variables.request_method(txn) return txn.sf:method() end
function variables.proxy_add_x_forwarded_for(txn) return txn.sf:req_fhdr("x-forwarded-for") end
function variables.namespace(txn) return txn:get_var("txn.route_id"):match("/([^/]+)") end
function variables.ingress_name(txn) return txn:get_var("txn.route_id"):match("/[^/]+/([^/]+)") end
function variables.service_name(_, state) return state.service_name end
function variables.service_port(_, state) return state.service_port end
function variables.request_id(txn, state)
  state.request_id = state.request_id or txn.sf:uuid(4):gsub("-", "")
  return state.request_id
end
function variables.req_id(txn, state) return txn.f:req_fhdr("x-request-id") or variables.request_id(txn, state) end
variables.remote_addr, variables.binary_remote_addr = A.client, A.client
variables.server_name, variables.pass_access_scheme, variables.query_string = variables.host, variables.scheme, variables.args

function A.request.service(_, state, name, port) state.service_name, state.service_port = name, port end
A.prepare.service = A.request.service

function A.request.groups(txn, state, pattern)
  state.groups = select(2, A.regex(pattern):match(txn:get_var("txn.path")))
end

local function look_up(txn, state, name)
  if variables[name] then return variables[name](txn, state) end
  local group, rest = name:match("^(%d)(.*)")
  if group then return (state.groups and state.groups[tonumber(group) + 1] or "") .. rest end
  local kind, key = name:match("^(%a+)_(.+)")
  if kind == "http" then return txn.sf:req_fhdr((key:gsub("_", "-"))) end
  if kind == "cookie" then return txn.sf:req_cook(key) end
  -- Not decoded, so that it cannot contain a line break.
  if kind == "arg" then return ("&" .. txn.sf:query()):match("&" .. key .. "=([^&]*)") end
end

function A.expand(txn, state, text)
  return (text:gsub("%$({?)([%w_]+)(}?)", function(open, name, close)
    return (look_up(txn, state, name) or "") .. (open == "" and close or "")
  end))
end

-- Expands a path with an optional query. Returns nil if the client's text produced a ".." segment.
function A.expand_target(txn, state, text)
  local target = A.encode(A.expand(txn, state, text), "[%c #\128-\255]")
  if target:sub(1, 1) ~= "/" then target = "/" .. target end
  if not (A.decode(target:match("^[^?]*")) .. "/"):find("[/\\]%.%.[/\\;]") then return target end
end
