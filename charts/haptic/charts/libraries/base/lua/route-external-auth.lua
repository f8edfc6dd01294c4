-- The access check that asks an auth service over HTTP.

local R = Routes
local MAX_CACHED_LENGTH = 2048
-- The frontend can append the URI to these headers.
local URI_HEADERS = "x-original-url x-original-uri x-forwarded-uri x-auth-request-redirect"
-- What HAProxy needs besides the text of a request's target and headers, and the room for later rules.
local BYTES_PER_HEADER, BYTES_PER_REQUEST, SPARE_BYTES = 4, 256, 1024

local function join_lines(templates)
  local lines = ""
  for name, template in pairs(templates) do
    if template ~= "" then lines = lines .. R.encode(name, "%$") .. ": " .. template .. "\r\n" end
  end
  return lines
end

-- The headers that describe the request, which the client cannot set: `templates` by name, and one for their `lines`.
-- `id` is a short cache key, and `target` the request's target if that has no variables.
local own_headers = R.memoize(function(text, step, context)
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
  -- "Connection: close" would end at the frontend, which has its own header for that.
  local closes = (templates["connection"] or ""):lower() == "close"
  if closes then templates["keep-alive"] = "no" end
  return {
    templates = templates, lines = join_lines(templates), closes = closes, id = context.txn.c:sha2(text, 256),
    target = not step.path:find("$", 1, true) and R.expand_target(context, step.path),
  }
end)

-- Lists in order how the lines start that the step does not forward, with the line feed before each.
local function find_withheld(_, step, own, names)
  local withheld = {}
  for position, name in names:gmatch("()([^,]+)") do
    local is_own = own[name] or own[name:gsub("[_.]", "-")]
    if is_own or R.is_framing(name) or not R.forwards_header(step, name) then
      withheld[#withheld + 1] = (position > 1 and "\n" or "") .. name .. ":"
    end
  end
  return withheld
end

-- Most requests have one of a few lists of header names.
local cached_withheld = R.memoize(find_withheld, { per_client = true })

local function client_lines(txn, step, own)
  local names = txn.f:req_hdr_names() or R.fail("request_headers_too_large")
  local key, block = own.id .. names, txn.sf:req_hdrs()
  local withheld = (#key <= MAX_CACHED_LENGTH and cached_withheld or find_withheld)(key, step, own.templates, names)
  local lines, line_end = "", 0
  for i = 1, #withheld do
    local start = block:find(withheld[i], line_end, true)
    if start > 1 then lines = lines .. block:sub(line_end + 1, start) end
    line_end = block:find("\n", start + 1, true)
  end
  -- The block ends with an empty line.
  return lines .. block:sub(line_end + 1, -3)
end

-- Has the URI only once. Returns the lines, and the names of the headers that lack it.
local function shortened_lines(context, own)
  local templates, names = {}, {}
  for name, template in pairs(own.templates) do
    local start = R.has_word(URI_HEADERS, name) and template:match("^(.*)%$request_uri$")
    templates[name], names[#names + 1] = start or template, start and name or nil
  end
  return R.expand(context, "x-haptic-uri: $request_uri\r\n" .. join_lines(templates)), names
end

-- Returns the backend and the header lines of the subrequest, or else nil and a reply. The frontend reads a request
-- only up to the buffer's reserve, but can use that for copies of a long URI.
local function plan_request(context, step, own, target, body)
  local client = client_lines(context.txn, step, own)
  local lines, room = R.expand(context, own.lines) .. client, R.buffer_size - R.buffer_reserve
  if #target + #lines < room // 2 then return step.backend, lines end
  local function measure(backend, text)
    return #backend + #target + #text + select(2, text:gsub("\n", "")) * BYTES_PER_HEADER + BYTES_PER_REQUEST
  end
  local full_size = measure(step.backend, lines)
  if full_size <= room then return step.backend, lines end
  local shortened, names = shortened_lines(context, own)
  local backend = "+" .. table.concat(names, ",") .. "+" .. step.backend
  local size = measure(backend, shortened .. client)
  local final_size = math.min(size + #(body or ""), room) + full_size - size
  if size <= room and final_size <= R.buffer_size - SPARE_BYTES then return backend, shortened .. client end
  local detail = ("the request to the auth service needs %d bytes; raise buffers.size"):format(full_size)
  local is_mostly_uri = #names * #R.expand(context, "$request_uri") + #target > full_size // 2
  return nil, { status = is_mostly_uri and 414 or 431, reason = "request_headers_too_large", detail = detail }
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
  local own = own_headers(step.text, step, context)
  local target = own.target or R.expand_target(context, step.path)
  local backend, lines_or_reply = plan_request(context, step, own, target, body)
  if not backend then return lines_or_reply end
  local response = R.subrequest(backend, method, target, lines_or_reply, is_relayed, body, not own.closes and txn,
    context.auth_timeout_seconds)
  if not response or response.status >= 500 then return R.auth_failure(txn, response) end
  -- For another spelling of the path, only a rejection has an effect.
  if context.request_uri and (response.status == 200 or response.status < 300 and not is_strict) then return nil end
  if R.on_auth_response then R.on_auth_response(txn, response) end
  if is_strict and response.status < 300 and response.status ~= 200 then return { status = 403 } end
  if is_relayed(response) and step.signin == "" then return relay(response, step) end

  -- The auth service refreshes its session with these.
  for _, header in ipairs(response.fields["set-cookie"] and response.headers or {}) do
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

-- The headers of a response that may replace the client's.
local function select_identity(response, patterns)
  local selected = {}
  for _, header in ipairs(R.select_headers(response, patterns)) do
    -- These describe the auth service's own body, so a wildcard does not select them.
    local is_selected = not R.has_prefix(header[1], "content-") or R.has_word(patterns:lower(), header[1])
    if is_selected then selected[#selected + 1] = header end
  end
  return selected
end

-- Without a list, Gateway API copies no header. An application may still trust those that the service sends, so the
-- client's are removed.
local function remove_answered_headers(txn, response)
  local names = ""
  for _, header in ipairs(select_identity(response, "*")) do names = names .. " " .. header[1] end
  R.remove_identity(txn, { { identity = names, credentials = "" } })
end

-- The headers that the response's Connection headers name, as patterns.
local function connection_options(response)
  local options = ""
  for _, header in ipairs(response.fields["connection"] and response.headers or {}) do
    if header[1] == "connection" then options = options .. " " .. header[2]:gsub(",", " ") end
  end
  return options
end

function R.check.external_auth(context, step, is_strict)
  local body, reply = R.begin_auth(context.txn, step)
  if reply then return reply end
  local function ask_service() return ask(context, step, is_strict, body) end
  local rejection, response = R.ask_about_paths(context, ask_service, step)
  if rejection then return rejection end
  R.require_cookie_room(context.txn)
  if is_strict and step.identity == "*" then return remove_answered_headers(context.txn, response) end
  local hop_by_hop = is_strict and connection_options(response) or ""
  for _, header in ipairs(select_identity(response, step.identity)) do
    if not R.matches_header(hop_by_hop, header[1]) then table.insert(context.identity, header) end
  end
end

function R.check.strict_auth(context, step) return R.check.external_auth(context, step, true) end

function R.check.body_auth(context, step) return R.check.external_auth(context, step, step.is_strict) end
R.prepare.body_auth = R.invite_body
