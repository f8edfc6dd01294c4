-- The access check that asks an auth service over HTTP.

local R = Routes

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
    local is_forwarded = not R.is_framing(name) and R.forwards_header(step, name)
    if is_forwarded and not (own[name] or own[name:gsub("[_.]", "-")]) then lines[#lines + 1] = line end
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

-- Returns a reply that rejects the request, or else nil and the response.
local function ask(context, step, is_strict, body)
  local txn = context.txn
  local function is_relayed(response) return response.status >= 300 and step.relayed ~= "" end
  local method = step.method == "*" and txn.sf:method() or step.method
  local target = R.expand_target(context, step.path)
  local response = R.subrequest(step.backend, method, target, request_headers(context, step), is_relayed, body)
  if not response or response.status >= 500 then return R.auth_failure(txn, response) end
  -- For another spelling of the path, only a rejection has an effect.
  if context.request_uri and (response.status == 200 or response.status < 300 and not is_strict) then return nil end
  if R.on_auth_response then R.on_auth_response(txn, response) end
  if is_strict and response.status < 300 and response.status ~= 200 then return { status = 403 } end
  if is_relayed(response) and step.signin == "" then return relay(response, step) end

  -- The auth service refreshes its session with these.
  for _, cookie in ipairs(R.select_headers(response, "set-cookie")) do R.add_session_cookie(txn, cookie[2]) end
  if response.status < 300 then
    return nil, response
  elseif step.signin ~= "" and (response.status == 401 or is_relayed(response)) then
    return R.redirect(302, R.expand(context, step.signin))
  elseif response.status == 401 then
    return { status = 401, headers = R.select_headers(response, "www-authenticate") }
  elseif response.status == 403 then
    return { status = 403 }
  end
  return { status = 500, reason = "auth_service_status_" .. response.status }
end

function R.check.external_auth(context, step, is_strict)
  local body, reply = R.begin_auth(context.txn, step)
  if reply then return reply end
  local rejection, response = R.ask_about_paths(context, function() return ask(context, step, is_strict, body) end)
  if rejection then return rejection end
  R.require_cookie_room(context.txn)
  for _, header in ipairs(R.select_headers(response, step.identity)) do
    -- These describe the auth service's own body, so a wildcard does not select them.
    local is_selected = not R.has_prefix(header[1], "content-") or R.has_word(step.identity:lower(), header[1])
    if is_selected then table.insert(context.identity, header) end
  end
end

function R.check.strict_auth(context, step) return R.check.external_auth(context, step, true) end

function R.check.body_auth(context, step) return R.check.external_auth(context, step, step.is_strict) end
R.prepare.body_auth = R.invite_body
