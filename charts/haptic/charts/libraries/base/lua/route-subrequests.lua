-- An HTTP client for the internal frontends of route/subrequests.yaml. They provide balancing, TLS, DNS and connection
-- reuse, and reject malformed responses.

local R = Routes
local TIMEOUT_SECONDS = 10
local MAX_BODY_BYTES = 1 << 20
-- With larger pieces, HAProxy 3.0.11 stalls despite the timer in Body:read.
local PIECE_BYTES = 1000
local MAX_RETRY_DELAY_MS = 256

-- A response body, read in pieces. Without a length or chunks, it lasts until the close.
local Body = {}
Body.__index = Body

local function new_body(socket, fields)
  local is_chunked = fields["transfer-encoding"] ~= nil
  local length = not is_chunked and tonumber(fields["content-length"] or "") or nil
  local remaining = is_chunked and 0 or length
  return setmetatable({ socket = socket, is_chunked = is_chunked, length = length, remaining = remaining }, Body)
end

-- Returns the next piece, "" at the end, or nil if the body is incomplete.
function Body:read()
  local socket = self.socket
  -- HAProxy 3.0.11 stops receiving once the socket's buffer was full, until a timer fires. This sets an early one.
  socket:settimeout(0.001)
  socket:settimeout(TIMEOUT_SECONDS)
  if not self.remaining then return socket:receive(PIECE_BYTES) or "" end
  if self.remaining == 0 and self.is_chunked then
    local line = socket:receive("*l")
    if line == "" then line = socket:receive("*l") end
    self.remaining = tonumber((line or ""):match("^%x*"), 16)
    if not self.remaining then return nil end
    self.is_chunked = self.remaining > 0
  end
  local size = math.min(self.remaining, PIECE_BYTES)
  local piece = size == 0 and "" or socket:receive(size)
  self.remaining = self.remaining - size
  return piece and #piece == size and piece or nil
end

-- Reads until the text exceeds the limit. Returns it, or nil if the body is incomplete, and whether that was all.
function Body:read_up_to(limit)
  local pieces, size = {}, 0
  repeat
    local piece = self:read()
    if not piece then return nil end
    pieces[#pieces + 1], size = piece, size + #piece
  until piece == "" or size > limit
  return table.concat(pieces), size <= limit
end

-- The trailers by name, once a chunked body has been read to its end.
function Body:read_trailers()
  local fields = {}
  while not self.length do
    local name, value = (self.socket:receive("*l") or ""):match("^([^:]+):%s*(.*)")
    if not name then break end
    fields[name:lower()] = value
  end
  return fields
end

function Body:close() self.socket:close() end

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

-- Returns the response's head, and its body if it has one. The caller must close that.
function R.open_request(address, method, target, header_lines, content)
  local socket = core.tcp()
  socket:settimeout(TIMEOUT_SECONDS)
  content = content or ""
  local head = method .. " " .. target .. " HTTP/1.1\r\ncontent-length: " .. #content .. "\r\n" .. header_lines
  local request = head .. "\r\n" .. content
  local response = socket:connect(address) and socket:send(request) == #request and read_head(socket) or nil
  if response and method ~= "HEAD" and response.status ~= 204 and response.status ~= 304 then
    return response, new_body(socket, response.fields)
  end
  socket:close()
  return response
end

-- Whether the worker that accepted a subrequest did not have its backend.
function R.lacks_backend(response)
  return response ~= nil and response.status == 503 and response.fields["x-haptic-no-backend"] ~= nil
end

-- Returns status, headers and fields, or nil, and a Body to close. An empty backend routes by host and path.
-- For a moment during a reload, both workers accept subrequests, so another attempt may reach the right one.
function R.open_subrequest(backend, method, target, header_lines, content)
  header_lines = "x-haptic-target: " .. backend .. "\r\n" .. header_lines
  local delay = 1
  while true do
    local response, body = R.open_request(R.sockets.subrequest, method, target, header_lines, content)
    if not R.lacks_backend(response) or delay > MAX_RETRY_DELAY_MS then return response, body end
    if body then body:close() end
    core.msleep(delay)
    delay = delay * 4
  end
end

-- Like R.open_subrequest. The response has the field body if that is wanted, complete and not too large.
function R.subrequest(backend, method, target, header_lines, wants_body, content)
  local response, body = R.open_subrequest(backend, method, target, header_lines, content)
  if not body then return response end
  if wants_body(response) then
    local text, is_whole = body:read_up_to(MAX_BODY_BYTES)
    response.body = is_whole and text or nil
  end
  body:close()
  return response
end

-- Runs native rules that would otherwise be evaluated for every request, or block Lua on all threads.
function R.internal_check(path, header_lines)
  local response = R.open_request(R.sockets.check, "HEAD", path, "host: check\r\n" .. header_lines)
  return response or R.fail("internal_check_failed", 503)
end

function R.select_headers(response, patterns)
  local selected = {}
  for _, header in ipairs(response.headers) do
    if not R.is_framing(header[1]) and R.matches_header(patterns, header[1]) then selected[#selected + 1] = header end
  end
  return selected
end
