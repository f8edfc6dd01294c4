-- The access check that asks an auth service over HTTP.

local R = Routes
-- The controller names this backend in place of one that is not loaded yet.
local RELOAD_PENDING = "haptic-reload-pending"

-- The client's headers that the step forwards, and those that describe the request, which the client cannot set.
local function request_headers(context, step)
  local own = {
    ["host"] = step.authority,
    ["x-original-url"] = "$scheme://$http_host$request_uri",
    ["x-original-uri"] = "$request_uri",
    ["x-forwarded-uri"] = "$request_uri",
    ["x-original-method"] = "$request_method",
    ["x-forwarded-method"] = "$request_method",
  }
  for i = 1, #step.headers, 2 do own[step.headers[i]] = step.headers[i + 1] end
  own["x-haptic-target"], own["x-haptic-client"] = "", step.backend == "" and "$remote_addr" or ""
  local lines = {}
  for name, template in pairs(own) do
    if template ~= "" then lines[#lines + 1] = name .. ": " .. R.expand(context, template) .. "\r\n" end
  end
  for line, name in context.txn.sf:req_hdrs():gmatch("(([^:\r\n]+):[^\n]*\n)") do
    local is_forwarded = not R.is_framing(name) and R.matches_header(step.forwarded, name)
    if is_forwarded and not own[name:gsub("_", "-")] then lines[#lines + 1] = line end
  end
  return table.concat(lines)
end

local function relay(response, step)
  local headers = {}
  for _, header in ipairs(R.select_headers(response, step.relayed .. " content-type content-encoding")) do
    if response.body or not R.has_prefix(header[1], "content-") then headers[#headers + 1] = header end
  end
  return { status = response.status, body = response.body, headers = headers }
end

-- Returns the body to send to the auth service, if any, or else nil and the reply that ends the check.
function R.begin_auth(txn, step)
  if step.backend == RELOAD_PENDING then return nil, { status = 503, reason = "reload_pending" } end
  if (step.max_body or 0) > 0 then return R.request_body(txn, step.max_body) end
end

-- The reply when the auth service gave no verdict. A replaced worker can no longer accept its own subrequests, and its
-- successor may not have the backend. The client's next connection reaches that successor.
function R.auth_failure(txn, response)
  if not R.lacks_backend(response) then return { status = 500, reason = "auth_service_unavailable" } end
  if not R.is_true(txn.f:stopping()) then return { status = 503, reason = "reload_pending" } end
  return { status = 503, reason = "worker_replaced", headers = { { "retry-after", "0" } } }
end

function R.check.external_auth(context, step, is_strict)
  local txn = context.txn
  local body, reply = R.begin_auth(txn, step)
  if reply then return reply end
  local function is_relayed(response) return response.status >= 300 and step.relayed ~= "" end
  local method = step.method == "*" and txn.sf:method() or step.method
  local target = R.expand_target(context, step.path)
  local response = R.subrequest(step.backend, method, target, request_headers(context, step), is_relayed, body)
  if not response or response.status >= 500 then return R.auth_failure(txn, response) end
  if R.on_auth_response then R.on_auth_response(txn, response) end
  if is_strict and response.status < 300 and response.status ~= 200 then return { status = 403 } end
  if is_relayed(response) and step.signin == "" then return relay(response, step) end

  -- The auth service refreshes its session with these.
  for _, cookie in ipairs(R.select_headers(response, "set-cookie")) do
    R.on_response(txn, "add", "set-cookie", cookie[2])
  end
  if response.status < 300 then
    for _, header in ipairs(R.select_headers(response, step.identity)) do
      -- These describe the auth service's own body, so a wildcard does not select them.
      local is_selected = not R.has_prefix(header[1], "content-") or R.has_word(step.identity:lower(), header[1])
      if is_selected then table.insert(context.identity, header) end
    end
  elseif step.signin ~= "" and (response.status == 401 or is_relayed(response)) then
    return R.redirect(302, R.expand(context, step.signin))
  elseif response.status == 401 then
    return { status = 401, headers = R.select_headers(response, "www-authenticate") }
  elseif response.status == 403 then
    return { status = 403 }
  else
    return { status = 500, reason = "auth_service_status_" .. response.status }
  end
end

function R.check.strict_auth(context, step) return R.check.external_auth(context, step, true) end

function R.check.body_auth(context, step) return R.check.external_auth(context, step, step.is_strict) end
R.prepare.body_auth = R.invite_body
