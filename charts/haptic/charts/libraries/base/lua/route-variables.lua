-- Expands $name, ${name} and the groups $1 to $9 in a step's values. Expanded text is not scanned again.

local R = Routes
local variables = {}
-- A library's functions for $KIND_KEY, by kind. Their results must not contain a line break.
R.variable_kinds = {}

local function service_field(field)
  return function(_, context) return (context.chain.named.service or {})[field] end
end

-- The path and query as the client sent them.
function R.request_uri(txn) return txn:get_var("txn.request_uri") or txn.sf:pathq() end

function variables.host(txn) return txn:get_var("txn.host") end
function variables.best_http_host(txn) return txn.sf:req_fhdr("host") end
function variables.host_port(txn) return txn.sf:req_fhdr("host"):match(":%d+$") end
function variables.server_port(txn) return txn:get_var("txn.listener_port") end
function variables.scheme(txn) return txn:get_var("txn.scheme") end
function variables.uri(txn) return txn:get_var("txn.path") end
function variables.request_uri(txn, context) return context.request_uri or R.request_uri(txn) end
function variables.escaped_request_uri(txn, context) return R.encode(variables.request_uri(txn, context)) end
function variables.args(txn) return txn.sf:query() end
function variables.is_args(txn) return txn.sf:query() ~= "" and "?" end
function variables.appended_args(txn) return txn.sf:query() ~= "" and "&" .. txn.sf:query() end
function variables.request_method(txn) return txn.sf:method() end
function variables.remote_addr(txn, context) return context.remote_addr or txn.sf:src() end
function variables.proxy_add_x_forwarded_for(txn) return txn.sf:req_fhdr("x-forwarded-for") end
function variables.consumer(txn) return txn:get_var("txn.consumer") end
function variables.ingress_name(txn) return (txn:get_var("txn.route_id") or ""):match("^[^/]*/[^/]*/([^/]*)") end
function variables.request_id(txn)
  if not txn:get_var("txn.request_id") then R.set_var(txn, "txn.request_id", (txn.sf:uuid(4):gsub("-", ""))) end
  return txn:get_var("txn.request_id")
end
function variables.req_id(txn) return txn.f:req_fhdr("x-request-id") or variables.request_id(txn) end
variables.namespace, variables.binary_remote_addr = R.namespace, variables.remote_addr
variables.service_name, variables.service_port = service_field("name"), service_field("port")
variables.server_name, variables.query_string = variables.host, variables.args
variables.pass_access_scheme = variables.scheme

-- The path as the client spelled it, without "." segments.
function R.original_path(txn)
  local path = R.request_uri(txn):match("^[^?]*"):gsub("/%.$", "/")
  return (path:gsub("/%.%f[/]", ""))
end

-- Matches the path as the client sent it, so that groups keep its spelling. Routing has matched the normalized form.
function R.path_captures(context, pattern)
  local original, normalized = R.original_path(context.txn), context.txn:get_var("txn.path")
  local groups = R.captures(context, pattern, original)
  if groups or normalized == original then return groups, original end
  return R.captures(context, pattern, normalized), normalized
end

local function group(context, number)
  local step = context.chain.named.groups
  context.groups = context.groups or step and R.path_captures(context, step.pattern) or {}
  return context.groups[number + 1] or ""
end

local function is_unknown() end

-- Returns the function that reads a variable.
local function find_reader(name)
  if variables[name] then return variables[name] end
  local number, rest = name:match("^(%d)(.*)")
  if number then return function(_, context) return group(context, tonumber(number)) .. rest end end
  local kind, key = name:match("^(%a+)_(.+)")
  if R.variable_kinds[kind] then return function(_, context) return R.variable_kinds[kind](context, key) end end
  local header = key and key:gsub("_", "-")
  if kind == "http" then return function(txn) return txn.sf:req_fhdr(header) end end
  if kind == "cookie" then return function(txn) return txn.sf:req_cook(key) end end
  -- Not decoded, so that it cannot contain a line break.
  if kind == "arg" then return function(txn) return ("&" .. txn.sf:query()):match("&" .. key .. "=([^&]*)") end end
  return is_unknown
end

-- `parts` has the literal texts, and a gap between each two. Each of `variables` lists the gaps that it fills.
local parse_template = R.memoize(function(text)
  local template, by_name, position = { parts = {}, variables = {} }, {}, 1
  for start, open, name, close, stop in text:gmatch("()%$({?)([%w_]+)(}?)()") do
    if not by_name[name] then
      by_name[name] = { read = find_reader(name) }
      table.insert(template.variables, by_name[name])
    end
    table.insert(template.parts, text:sub(position, start - 1))
    table.insert(template.parts, "")
    table.insert(by_name[name], #template.parts)
    position = open == "" and stop - #close or stop
  end
  table.insert(template.parts, text:sub(position))
  return template
end)

function R.expand(context, text)
  local template = parse_template(text)
  if not template.variables[1] then return text end
  local parts = { table.unpack(template.parts) }
  for i = 1, #template.variables do
    local variable = template.variables[i]
    local value = variable.read(context.txn, context) or ""
    for gap = 1, #variable do parts[variable[gap]] = value end
  end
  return table.concat(parts)
end

-- Expands a path with an optional query. The client's text must not produce a ".." segment.
function R.expand_target(context, text, suffix)
  local target = R.encode(R.expand(context, text) .. (suffix or ""), "[%c #\128-\255]")
  if target:sub(1, 1) ~= "/" then target = "/" .. target end
  if (R.decode(target:match("^[^?]*")) .. "/"):find("[/\\]%.%.[/\\;]") then R.fail("dot_segment", 400) end
  return target
end
