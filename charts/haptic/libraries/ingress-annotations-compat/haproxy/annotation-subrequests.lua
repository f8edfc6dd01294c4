-- External authentication and error pages. Both send a request through the frontend "annotation-subrequests",
-- which provides balancing, TLS, DNS and connection reuse, and rejects malformed responses.

local A = Annotations
local ADDRESS = table.pack(...)[1]
local TIMEOUT_SECONDS = 10
-- A generated response must fit into one HAProxy buffer.
local MAX_BODY_BYTES = 12288

-- Returns nil if the body is too large or incomplete.
local function read_body(socket, fields)
  local length = tonumber(fields["content-length"] or "")
  if length then return length == 0 and "" or length <= MAX_BODY_BYTES and socket:receive(length) or nil end
  local body = ""
  while fields["transfer-encoding"] do
    local size = tonumber((socket:receive("*l") or ""):match("^%x*"), 16)
    if size == 0 then return body end
    local chunk = size and #body + size <= MAX_BODY_BYTES and socket:receive(size + 2)
    if not chunk then return end
    body = body .. chunk:sub(1, size)
  end
end

local function read_response(socket, method)
  local status = tonumber((socket:receive("*l") or ""):match("^HTTP/%S+ (%d+)") or "")
  local headers, fields = {}, {}
  while true do
    local line = status and socket:receive("*l")
    if not line then return end
    local name, value = line:match("^([^:]+):%s*(.*)")
    if not name then break end
    headers[#headers + 1], fields[name:lower()] = { name:lower(), value }, value
  end
  if status < 200 then return read_response(socket, method) end
  return { status = status, headers = headers, body = method ~= "HEAD" and status ~= 204 and read_body(socket, fields) }
end

local function fetch(backend, method, target, header_lines)
  local socket = core.tcp()
  socket:settimeout(TIMEOUT_SECONDS)
  local head = method .. " " .. target .. " HTTP/1.1\r\nx-haptic-target: " .. backend .. "\r\ncontent-length: 0\r\n"
  local response = socket:connect(ADDRESS) and socket:send(head .. header_lines .. "\r\n") and read_response(socket, method)
  socket:close()
  return response
end

local function select_headers(response, patterns)
  local selected = {}
  for _, header in ipairs(response.headers) do
    if not A.is_framing(header[1]) and A.matches_header(patterns, header[1]) then selected[#selected + 1] = header end
  end
  return selected
end

-- The client's headers that match the patterns, and those that describe the request, which the client cannot set.
local function auth_headers(txn, state, authority, patterns, extra)
  local own = {
    ["host"] = authority,
    ["x-original-url"] = "$scheme://$http_host$request_uri",
    ["x-original-uri"] = "$request_uri", ["x-forwarded-uri"] = "$request_uri",
    ["x-original-method"] = "$request_method", ["x-forwarded-method"] = "$request_method",
  }
  for i = 1, #extra, 2 do own[extra[i]] = extra[i + 1] end
  own["x-haptic-target"] = ""
  local lines = {}
  for name, template in pairs(own) do
    if template ~= "" then lines[#lines + 1] = name .. ": " .. A.expand(txn, state, template) .. "\r\n" end
  end
  for line, name in txn.sf:req_hdrs():gmatch("(([^:\r\n]+):[^\n]*\n)") do
    if not own[name:gsub("_", "-")] and not A.is_framing(name) and A.matches_header(patterns, name) then lines[#lines + 1] = line end
  end
  return table.concat(lines)
end

function A.access.external_auth(txn, state, backend, method, authority, path, signin, sent, on_success, on_failure, ...)
  local target = A.expand_target(txn, state, path)
  if not target then return { status = 400 } end
  local response = fetch(backend, method == "*" and txn.sf:method() or method, target, auth_headers(txn, state, authority, sent, { ... }))
  if not response or response.status >= 500 then return { status = 500 } end

  local relay = response.status >= 300 and on_failure ~= ""
  if relay and signin == "" then
    return { status = response.status, body = response.body, headers = select_headers(response, on_failure .. " content-type content-encoding") }
  end
  -- The auth service refreshes its session with these.
  for _, header in ipairs(select_headers(response, "set-cookie")) do A.response_header(txn, "add", header[1], header[2]) end
  if response.status < 300 then
    for _, header in ipairs(select_headers(response, on_success)) do
      if not header[1]:find("^content%-") then table.insert(state.identity, header) end
    end
  elseif signin ~= "" and (response.status == 401 or relay) then
    return A.request.redirect(txn, state, 302, signin)
  elseif response.status == 401 then
    return { status = 401, headers = select_headers(response, "www-authenticate") }
  else
    return { status = response.status == 403 and 403 or 500 }
  end
end

-- The request is no longer readable when the response arrives.
function A.prepare.error_pages(txn, state, _, _, service)
  local lines = "host: $http_host\r\nx-format: $http_accept\r\nx-original-uri: $request_uri\r\nx-namespace: $namespace\r\nx-ingress-name: $ingress_name\r\n"
  txn:set_var("txn.error_headers", A.expand(txn, state, lines) .. "x-service-name: " .. A.encode(service) .. "\r\n")
end

-- Without a usable page, the original response is sent.
local function error_page(txn, status, headers, backend, statuses)
  if not A.has_word(statuses, status) or (txn.c:nbsrv(backend) or 0) == 0 then return end
  local page = fetch(backend, "GET", "/", txn:get_var("txn.error_headers") .. "x-code: " .. status .. "\r\n")
  if not page or not page.body then return end
  table.insert(headers, select_headers(page, "content-type")[1])
  return { status = status, body = page.body, headers = headers }
end

function A.rejected.error_pages(txn, state, ...) return error_page(txn, state.reply.status, state.reply.headers or {}, ...) end

function A.response.error_pages(txn, _, ...)
  local challenge = txn.f:res_fhdr("www-authenticate")
  return error_page(txn, txn.f:status(), { challenge and { "www-authenticate", challenge } }, ...)
end
