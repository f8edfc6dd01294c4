-- Answers CORS preflight requests and adds CORS headers to responses.

local R = Routes
local HEADERS = { "allow-origin", "allow-credentials", "allow-methods", "allow-headers", "expose-headers", "max-age" }

local function normalize(origin)
  return (origin:lower():gsub("^(http://.*):80$", "%1"):gsub("^(https://.*):443$", "%1"))
end

local function allows(context, step, origin)
  local normalized = normalize(origin)
  for allowed in step.origins:gmatch("%S+") do
    local pattern = normalize(allowed):gsub("%p", "%%%0"):gsub("%%%*", "[%%w.-]+", 1)
    if allowed == "*" or normalized:find("^" .. pattern .. "$") then return true end
  end
  return step.pattern ~= "" and R.matches(context, R.whole(step.pattern), origin)
end

-- A wildcard echoes the request: browsers take "*" literally when credentials are sent.
function R.request.cors(context, step)
  local txn = context.txn
  local function set(name, value)
    if value and value ~= "" then R.on_response(txn, "set", "access-control-" .. name, value) end
  end
  R.on_response(txn, "add", "vary", "Origin")
  local origin = txn.f:req_fhdr("origin")
  if not origin then return end
  for _, name in ipairs(HEADERS) do R.on_response(txn, "remove", "access-control-" .. name) end

  local preflight_method = txn.sf:method() == "OPTIONS" and txn.f:req_fhdr("access-control-request-method")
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
