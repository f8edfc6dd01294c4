-- Asks an auth service about the request as the steps before have left it, and relays every rejection.

local R = Routes
-- Some auth services prefer X-Original-* to X-Forwarded-*, so a client must not send those either.
local OWN_HEADERS = "x-forwarded-for x-forwarded-proto x-forwarded-host x-forwarded-method x-forwarded-uri "
  .. "x-original-url x-original-uri x-original-method"

local function request_lines(context, step)
  local txn, lines = context.txn, "host: " .. step.authority .. "\r\n"
  local function add(name, value) lines = lines .. "x-forwarded-" .. name .. ": " .. value .. "\r\n" end
  local function trusted(name) return step.trusts_headers and txn.f:req_fhdr("x-forwarded-" .. name) end
  add("for", trusted("for") or R.peer_address(txn))
  add("proto", trusted("proto") or R.client_port(txn))
  add("host", trusted("host") or R.current_host(txn))
  add("method", txn.sf:method())
  add("uri", context.request_uri or txn.sf:pathq())
  return lines .. R.header_lines(txn, step.forwarded, OWN_HEADERS .. " " .. step.withheld)
end

-- Resolves a relative Location against the auth service's own URL, unless the step has no scheme for that.
local function resolve(step, location)
  if step.scheme == "" or location:find("^%a[%w+.-]*:") then return location end
  if R.has_prefix(location, "//") then return step.scheme .. ":" .. location end
  local base = step.path:match("^[^?]*")
  if not location:find("^[?#]") then base = location:find("^/") and "" or base:match("^.*/") end
  return step.scheme .. "://" .. step.authority .. base .. location
end

local function is_rejection(response) return response.status >= 300 end

local function relay(step, response)
  if response.status == 401 and step.signin ~= "" then return R.redirect(302, step.signin) end
  local headers = {}
  for _, header in ipairs(R.select_headers(response, "*")) do
    if header[1] == "location" then header[2] = resolve(step, header[2]) end
    if response.body or not R.has_prefix(header[1], "content-") then headers[#headers + 1] = header end
  end
  return { status = response.status, body = response.body, headers = headers }
end

-- Returns the response, and whether its body exceeds the limit. One of unknown length also does if it cannot be read.
local function fetch(context, step, body)
  local txn, limit = context.txn, tonumber(step.max_response)
  local method = step.method == "*" and txn.sf:method() or step.method
  local length = 0
  local function wants_body(response)
    length = tonumber(response.fields["content-length"] or "")
    return is_rejection(response) or limit and not length
  end
  local response = R.subrequest(step.backend, method, step.path, request_lines(context, step), wants_body, body, txn)
  return response, response and limit and (length or response.body and #response.body or math.huge) > limit
end

-- Returns a reply that rejects the request, or else nil and the response.
local function ask(context, step, body)
  local response, is_too_large = fetch(context, step, body)
  if is_too_large then return { status = 401, detail = "the auth service's response exceeds its size limit" } end
  if not response or response.status >= 500 then return R.auth_failure(context.txn, response) end
  if is_rejection(response) then return relay(step, response) end
  return nil, response
end

function R.check.forward_auth(context, step)
  local txn = context.txn
  local body, rejection = R.begin_auth(txn, step)
  if rejection then return rejection end
  local response
  if R.is_rewritten(txn) then
    rejection, response = ask(context, step, body)
  else
    rejection, response = R.ask_about_paths(context, function() return ask(context, step, body) end, step)
  end
  if rejection then return rejection end

  for _, header in ipairs(R.select_headers(response, "set-cookie")) do
    if R.has_word(step.cookies, header[2]:match("^[^=%s]+") or "=") then R.add_session_cookie(txn, header[2]) end
  end
  R.require_cookie_room(txn)
  R.log_user(txn, response.fields[step.user_header])
  context.identity = R.select_headers(response, step.identity)
end

R.prepare.forward_auth = R.invite_body
