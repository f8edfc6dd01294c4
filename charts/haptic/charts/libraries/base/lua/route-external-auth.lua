-- The access check that asks an auth service over HTTP.

local R = Routes
local MAX_CACHED_LENGTH = 2048

-- The headers that describe the request, which the client cannot set: `templates` by name, and those to be `sent`.
local own_headers = R.memoize(function(_, step)
  local templates = {
    ["host"] = step.authority,
    ["x-original-url"] = "$scheme://$http_host$request_uri",
    ["x-original-uri"] = "$request_uri",
    ["x-forwarded-uri"] = "$request_uri",
    ["x-original-method"] = "$request_method",
    ["x-forwarded-method"] = "$request_method",
  }
  for i = 1, #step.headers, 2 do templates[step.headers[i]] = step.headers[i + 1] end
  templates["x-haptic-target"], templates["x-haptic-client"] = "", step.backend == "" and "$remote_addr" or ""
  local sent = {}
  for name, template in pairs(templates) do
    if template ~= "" then sent[#sent + 1] = { name .. ": ", template } end
  end
  return { templates = templates, sent = sent }
end)

-- Maps the names of the client's headers that the step does not forward to "".
local function find_withheld(_, step, names)
  local own, withheld = own_headers(step.text, step).templates, {}
  for name in names:gmatch("[^,]+") do
    local is_own = own[name] or own[name:gsub("[_.]", "-")]
    if is_own or R.is_framing(name) or not R.forwards_header(step, name) then withheld[name] = "" end
  end
  return withheld
end

-- Most requests have one of a few lists of header names.
local cached_withheld = R.memoize(find_withheld, { per_client = true })

local function request_headers(context, step)
  local txn, lines, expanded = context.txn, {}, {}
  for i, header in ipairs(own_headers(step.text, step).sent) do
    local template = header[2]
    expanded[template] = expanded[template] or R.expand(context, template)
    lines[i] = header[1] .. expanded[template] .. "\r\n"
  end
  local names = txn.f:req_hdr_names() or R.fail("request_headers_too_large")
  local key = step.text .. "\n" .. names
  local withheld = (#key <= MAX_CACHED_LENGTH and cached_withheld or find_withheld)(key, step, names)
  -- The block ends with an empty line.
  return table.concat(lines) .. txn.sf:req_hdrs():sub(1, -3):gsub("([^:]+)[^\n]*\n", withheld)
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
  for _, header in ipairs(response.headers) do
    if header[1] == "set-cookie" then R.add_session_cookie(txn, header[2]) end
  end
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
  local function ask_service() return ask(context, step, is_strict, body) end
  local rejection, response = R.ask_about_paths(context, ask_service, step)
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
