-- An HTTP client for the internal frontends of route/subrequests.yaml. They provide balancing, TLS, DNS and connection
-- reuse, and reject malformed responses.

local R = Routes
local TIMEOUT_SECONDS = 10
local MAX_BODY_BYTES = 1 << 20

local function read_exactly(socket, size)
  local data = size == 0 and "" or socket:receive(size)
  return data and #data == size and data or nil
end

local function read_chunks(socket)
  local body = ""
  while true do
    local size = tonumber((socket:receive("*l") or ""):match("^%x*"), 16)
    if size == 0 then return body end
    local chunk = size and #body + size <= MAX_BODY_BYTES and read_exactly(socket, size + 2)
    if not chunk then return nil end
    body = body .. chunk:sub(1, size)
  end
end

-- Returns nil if the body is too large or incomplete. Without a length or chunks, it lasts until the close.
local function read_body(socket, fields)
  if fields["transfer-encoding"] then return read_chunks(socket) end
  local length = tonumber(fields["content-length"] or "")
  if length then return length <= MAX_BODY_BYTES and read_exactly(socket, length) or nil end
  local body = socket:receive(MAX_BODY_BYTES + 1) or ""
  return #body <= MAX_BODY_BYTES and body or nil
end

local function read_head(socket)
  local status = tonumber((socket:receive("*l") or ""):match("^HTTP/%S+ (%d+)") or "")
  local response = { status = status, headers = {}, fields = {} }
  while true do
    local line = status and socket:receive("*l")
    if not line then return nil end
    local name, value = line:match("^([^:]+):%s*(.*)")
    if not name then return status >= 200 and response or read_head(socket) end
    table.insert(response.headers, { name:lower(), value })
    response.fields[name:lower()] = value
  end
end

local function exchange(address, method, target, header_lines, wants_body)
  local socket = core.tcp()
  socket:settimeout(TIMEOUT_SECONDS)
  local head = method .. " " .. target .. " HTTP/1.1\r\ncontent-length: 0\r\n" .. header_lines .. "\r\n"
  local response = socket:connect(address) and socket:send(head) == #head and read_head(socket) or nil
  local has_body = response and method ~= "HEAD" and response.status ~= 204 and response.status ~= 304
  if has_body and wants_body(response) then response.body = read_body(socket, response.fields) end
  socket:close()
  return response
end

-- Returns status, headers, fields and perhaps body, or nil. An empty backend routes by host and path.
function R.subrequest(backend, method, target, header_lines, wants_body)
  local lines = "x-haptic-target: " .. backend .. "\r\n" .. header_lines
  return exchange(R.sockets.subrequest, method, target, lines, wants_body)
end

-- Runs native rules that would otherwise be evaluated for every request, or block Lua on all threads.
function R.internal_check(path, header_lines)
  local response = exchange(R.sockets.check, "HEAD", path, "host: check\r\n" .. header_lines)
  return response or R.fail("internal_check_failed", 503)
end

function R.select_headers(response, patterns)
  local selected = {}
  for _, header in ipairs(response.headers) do
    if not R.is_framing(header[1]) and R.matches_header(patterns, header[1]) then selected[#selected + 1] = header end
  end
  return selected
end
