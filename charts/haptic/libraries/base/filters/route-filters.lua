-- Runs the filter chain in txn.filters: "name,argument,argument!name,argument!" with URL-encoded arguments.
-- A chain is a map value, so it changes without a reload and HAProxy never parses the text in it.

local MAX_CACHED_CHAINS = 4096
local DEFAULT_PORTS = { http = "80", https = "443" }
local CORS_HEADERS = { "allow-origin", "allow-credentials", "allow-methods", "allow-headers", "expose-headers", "max-age" }

local filters = {}
local chains, cached = {}, 0

local function decode(text)
  return (text:gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end))
end

local function parse(text)
  local chain = {}
  for entry in text:gmatch("[^!]+") do
    local words = {}
    for word in (entry .. ","):gmatch("([^,]*),") do words[#words + 1] = decode(word) end
    chain[#chain + 1] = words
  end
  if cached >= MAX_CACHED_CHAINS then chains, cached = {}, 0 end
  chains[text], cached = chain, cached + 1
  return chain
end

-- Returns the status of a direct response, which ends the chain, or nil.
local function run(txn, text)
  for _, words in ipairs(chains[text] or parse(text)) do
    local status = filters[words[1]](txn, table.unpack(words, 2))
    if status then return status end
  end
end

local function append_line(txn, variable, line)
  txn:set_var(variable, (txn:get_var(variable) or "") .. line .. "\n")
end

local function on_response(txn, operation, name, value)
  append_line(txn, "txn.filters_response", operation .. " " .. name .. " " .. (value or ""))
end

function filters.backend(txn, name) txn:set_var("txn.backend_name", name) end

function filters.set_request_header(txn, name, value)
  -- A native rule sets Host, because it also updates the authority of the URI.
  if name:lower() == "host" then txn:set_var("txn.filters_host", value) else txn.http:req_set_header(name, value) end
end
function filters.add_request_header(txn, name, value) txn.http:req_add_header(name, value) end
function filters.remove_request_header(txn, name) txn.http:req_del_header(name) end

function filters.set_response_header(txn, name, value) on_response(txn, "set", name, value) end
function filters.add_response_header(txn, name, value) on_response(txn, "add", name, value) end
function filters.remove_response_header(txn, name) on_response(txn, "remove", name) end

function filters.set_path(txn, path)
  path = path:gsub('[%c "#?\\\128-\255]', function(byte) return ("%%%02X"):format(byte:byte()) end)
  if not txn.http:req_set_path(path:sub(1, 1) == "/" and path or "/" .. path) then return 500 end
end

-- Both prefixes come without a trailing slash. txn.path is the path that the route matched.
function filters.replace_prefix(txn, matched, replacement)
  return filters.set_path(txn, replacement .. txn:get_var("txn.path"):sub(#matched + 1))
end

-- An empty argument keeps the request's value. A new scheme implies its default port.
function filters.redirect(txn, status, scheme, host, port)
  if port == "" then port = DEFAULT_PORTS[scheme] or tostring(txn:get_var("txn.listener_port")) end
  if scheme == "" then scheme = txn:get_var("txn.scheme") end
  if host == "" then host = txn:get_var("txn.host") or "" end
  local authority = port == DEFAULT_PORTS[scheme] and host or host .. ":" .. port
  on_response(txn, "set", "location", scheme .. "://" .. authority .. txn.sf:pathq())
  return tonumber(status)
end

-- Arguments: the sum of the weights, then pairs of weight and chain.
function filters.split(txn, total, ...)
  local choices, remaining = { ... }, math.random(tonumber(total))
  for i = 1, #choices, 2 do
    remaining = remaining - tonumber(choices[i])
    if remaining <= 0 then return run(txn, choices[i + 1]) end
  end
end

function filters.mirror(txn, backend, numerator, denominator)
  if math.random(tonumber(denominator)) <= tonumber(numerator) then append_line(txn, "txn.filters_mirrors", backend) end
end

local function normalize_origin(origin)
  return (origin:lower():gsub("^(http://.*):80$", "%1"):gsub("^(https://.*):443$", "%1"))
end

local function allows_origin(origins, origin)
  origin = normalize_origin(origin)
  for allowed in origins:gmatch("%S+") do
    local pattern = normalize_origin(allowed):gsub("%p", "%%%0"):gsub("%%%*", "[%%w.-]+", 1)
    if allowed == "*" or origin:find("^" .. pattern .. "$") then return true end
  end
  return false
end

-- Origins are separated by spaces. A wildcard echoes the request: browsers take "*" literally when credentials are sent.
function filters.cors(txn, origins, methods, headers, exposed, credentials, max_age)
  local function set(name, value)
    if value and value ~= "" then on_response(txn, "set", "access-control-" .. name, value) end
  end
  on_response(txn, "add", "vary", "Origin")
  local origin = txn.f:req_fhdr("origin")
  if not origin then return end
  for _, name in ipairs(CORS_HEADERS) do on_response(txn, "remove", "access-control-" .. name) end

  local preflight_method = txn.sf:method() == "OPTIONS" and txn.f:req_fhdr("access-control-request-method")
  if allows_origin(origins, origin) then
    set("allow-origin", origin)
    set("allow-credentials", credentials == "true" and "true")
    set("expose-headers", (exposed ~= "*" or credentials ~= "true") and exposed)
    if preflight_method then
      set("allow-methods", methods == "*" and preflight_method or methods)
      set("allow-headers", headers == "*" and txn.sf:req_fhdr("access-control-request-headers") or headers)
      set("max-age", max_age)
    end
  end
  if preflight_method then return 204 end
end

core.register_action("route_filters", { "http-req", "tcp-req" }, function(txn)
  -- HAProxy continues after a Lua error. The request then fails instead of skipping its filters.
  txn:set_var("txn.filters_status", 500)
  txn:set_var("txn.filters_status", run(txn, txn:get_var("txn.filters")) or 0)
end)

core.register_action("route_response_filters", { "http-after-res" }, function(txn)
  for operation, name, value in txn:get_var("txn.filters_response"):gmatch("(%S+) (%S+) ([^\n]*)\n") do
    if operation ~= "add" then txn.http:res_del_header(name) end
    if operation ~= "remove" then txn.http:res_add_header(name, value) end
  end
end)
