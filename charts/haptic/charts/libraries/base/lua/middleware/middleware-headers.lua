-- Response headers that depend on the request, and the request's headers for a subrequest.

local R = Routes
local request = R.request

-- The lines of the request's headers that match `patterns` but not `withheld`.
function R.header_lines(txn, patterns, withheld)
  local lines, filter = {}, { forwarded = patterns }
  for line, name in txn.sf:req_hdrs():gmatch("(([^:\r\n]+):[^\n]*\n)") do
    local is_internal = R.is_framing(name) or R.has_prefix(name, "x-haptic-")
    if not is_internal and R.forwards_header(filter, name) and not R.matches_header(withheld, name) then
      lines[#lines + 1] = line
    end
  end
  return table.concat(lines)
end

-- `signs` has the names and values of request headers that also stand for HTTPS.
function request.https_header(context, step)
  local txn = context.txn
  local is_https = R.client_port(txn) == "https"
  for i = 1, #step.signs, 2 do is_https = is_https or txn.sf:req_fhdr(step.signs[i], 1) == step.signs[i + 1] end
  if is_https then R.on_response(txn, "set", step.name, step.value) end
end

local function allowed_origin(context, step)
  local origin = context.txn.sf:req_fhdr("origin", 1)
  for listed in step.origins:gmatch("%S+") do
    if listed == "*" or listed == origin then return listed end
  end
  return step.pattern ~= "" and origin ~= "" and R.matches(context, R.anywhere(step.pattern), origin) and origin
end

function request.allow_origin(context, step)
  local origin = allowed_origin(context, step)
  if origin then R.on_response(context.txn, "set", "access-control-allow-origin", origin) end
end

function request.preflight(context, step)
  if not R.preflight_method(context.txn) then return end
  local headers = {}
  local function add(name, value)
    if value and value ~= "" then headers[#headers + 1] = { "access-control-" .. name, value } end
  end
  add("allow-origin", allowed_origin(context, step))
  add("allow-credentials", step.credentials and "true")
  add("allow-methods", step.methods)
  add("allow-headers", step.headers)
  add("max-age", step.max_age)
  return { status = 200, headers = headers, reason = "cors" }
end
