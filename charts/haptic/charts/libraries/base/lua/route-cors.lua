-- Answers CORS preflight requests and adds CORS headers to responses.

local R = Routes
local HEADERS = {}
for field, suffix in RouteLists.cors_headers:gmatch("(%S+):(%S+)") do
  table.insert(HEADERS, { field = field, name = "access-control-" .. suffix:lower() })
end

local function normalize(origin)
  return (origin:lower():gsub("^(http://.*):80$", "%1"):gsub("^(https://.*):443$", "%1"))
end

local function is_listed(origins, origin, wildcard, canonical)
  local normalized = canonical(origin)
  for allowed in origins:gmatch("%S+") do
    local pattern = canonical(allowed):gsub("%p", "%%%0"):gsub("%%%*", wildcard, 1)
    if allowed == "*" or normalized:find("^" .. pattern .. "$") then return true end
  end
  return false
end

local function allows(context, step, origin)
  if is_listed(step.origins, origin, "[%%w.-]+", normalize) then return true end
  return step.pattern ~= "" and R.matches(context, R.whole(step.pattern), origin)
end

-- The method that a preflight request asks for. False or nil for any other request.
function R.preflight_method(txn)
  return txn.sf:method() == "OPTIONS" and txn.f:req_fhdr("origin") and txn.f:req_fhdr("access-control-request-method")
end

-- A wildcard echoes the request: browsers take "*" literally when credentials are sent.
function R.request.cors(context, step)
  local txn = context.txn
  if R.is_subrequest(txn) then return end
  local function set(name, value)
    if value and value ~= "" then R.on_response(txn, "set", "access-control-" .. name, value) end
  end
  R.on_response(txn, "add", "vary", "Origin")
  local origin = txn.f:req_fhdr("origin")
  if not origin then return end
  for _, header in ipairs(HEADERS) do R.on_response(txn, "remove", header.name) end

  local preflight_method = R.preflight_method(txn)
  if allows(context, step, origin) then
    set("allow-origin", origin)
    set("allow-credentials", step.credentials and "true")
    set("expose-headers", (step.exposed ~= "*" or not step.credentials) and step.exposed)
    if preflight_method then
      set("allow-methods", step.methods == "*" and preflight_method or step.methods)
      set("allow-headers", step.headers == "*" and txn.sf:req_fhdr("access-control-request-headers") or step.headers)
      set("max-age", step.max_age)
    end
  end
  if preflight_method then return { status = 204 } end
end

-- The names and values that static_cors sets, or nil if it does not apply to the request.
function R.static_cors_headers(txn, step)
  if R.is_subrequest(txn) then return nil end
  local origin, headers = "*", {}
  if not R.has_word(step.origins, "*") then
    origin = txn.sf:req_fhdr("origin")
    if not is_listed(step.origins, origin, "[%%w-]+", string.lower) then return nil end
  end
  for _, header in ipairs(HEADERS) do
    local value = header.field == "origins" and origin or step[header.field]
    if value and value ~= "" then headers[#headers + 1] = { header.name, value == true and "true" or value } end
  end
  return headers
end

-- Whether an encoded route answers this preflight request itself, so that no pod gets it.
function R.answers_preflight(txn, route)
  if not route or R.is_subrequest(txn) then return false end
  local named = R.decode_chain(R.decode_route(route).steps).named
  return named.cors or named.static_cors and R.static_cors_headers(txn, named.static_cors)
end

-- CORS as ingress-nginx does it. For other origins, the pod answers OPTIONS and its headers stay.
function R.request.static_cors(context, step)
  local txn = context.txn
  if R.is_subrequest(txn) then return end
  if not R.has_word(step.origins, "*") then R.on_response(txn, "add", "vary", "Origin") end
  local headers = R.static_cors_headers(txn, step)
  for _, header in ipairs(headers or {}) do R.on_response(txn, "set", header[1], header[2]) end
  if headers and txn.sf:method() == "OPTIONS" then return { status = 204 } end
end
