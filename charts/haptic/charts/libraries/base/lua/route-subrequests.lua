-- An HTTP client for the internal frontends of route/subrequests.yaml. They provide balancing, TLS, DNS and connection
-- reuse, and reject malformed responses.

local R = Routes
local TIMEOUT_SECONDS = 10
-- An internal check is late only if HAProxy itself is short of CPU, which should delay requests and not fail them.
local CHECK_TIMEOUT_SECONDS = 60
local MAX_BODY_BYTES = 1 << 20
-- With larger pieces, HAProxy 3.0.11 stalls despite the timer in Body:read.
local PIECE_BYTES = 1000
local MAX_RETRY_DELAY_MS = 256
local FIELD_LINE = "^([%w!#$%%&'*+.^_`|~-]+):[ \t]*(.*)"
-- Longer sizes could overflow an integer.
local MAX_SIZE_DIGITS = 15

-- Reads headers or trailers. Returns them as a list and by name, or nil if they are malformed or incomplete.
local function read_fields(socket)
  local list, by_name = {}, {}
  while true do
    local line = socket:receive("*l")
    if line == "" then return list, by_name end
    local name, value = (line or ""):match(FIELD_LINE)
    if not name then return nil end
    name, value = name:lower(), value:match("^.*[^ \t]") or ""
    list[#list + 1], by_name[name] = { name, value }, value
  end
end

local function parse_size(digits, base)
  return digits and #digits <= MAX_SIZE_DIGITS and tonumber(digits, base) or nil
end

-- A response body, read in pieces. Without a length or chunks, it lasts until the close. At its end, `trailers` has
-- the trailers by name.
local Body = {}
Body.__index = Body

-- Returns nil if the framing is invalid.
local function new_body(socket, fields)
  local body = setmetatable({ socket = socket, trailers = {} }, Body)
  local encoding, length = fields["transfer-encoding"], fields["content-length"]
  if encoding then
    body.is_chunked, body.remaining = true, 0
    return ("," .. encoding:lower()):find(",[ \t]*chunked$") and body or nil
  end
  if not length then return body end
  body.length = parse_size(length:match("^%d+$"), 10)
  body.remaining = body.length
  return body.length and body
end

-- Reads up to the data of the next chunk, or to the end of the trailers. Returns whether that text was valid.
function Body:start_chunk()
  -- HAProxy 3.0.11 crashes if it reads a lone line feed as a line, after data that ends with a carriage return.
  if self.has_chunk and self.socket:receive(2) ~= "\r\n" then return false end
  local size = parse_size(((self.socket:receive("*l") or "") .. ";"):match("^(%x+);"), 16)
  if not size then return false end
  self.has_chunk, self.is_chunked, self.remaining = true, size > 0, size
  if size == 0 then self.trailers = select(2, read_fields(self.socket)) end
  return self.trailers ~= nil
end

-- Returns the next piece, "" at the end, or nil if the body is incomplete.
function Body:read()
  local socket = self.socket
  -- HAProxy 3.0.11 stops receiving once the socket's buffer was full, until a timer fires. This sets an early one.
  socket:settimeout(0.001)
  socket:settimeout(TIMEOUT_SECONDS)
  if not self.remaining then return socket:receive(PIECE_BYTES) or "" end
  if self.remaining == 0 and self.is_chunked and not self:start_chunk() then return nil end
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

function Body:close() self.socket:close() end

local function read_head(socket)
  -- Not read as a line, because a leading line feed can crash HAProxy 3.0.11 too.
  if socket:receive(7) ~= "HTTP/1." then return nil end
  local status = tonumber(((socket:receive("*l") or "") .. " "):match("^%d ([1-9]%d%d) ") or "")
  if not status then return nil end
  local headers, fields = read_fields(socket)
  if not headers then return nil end
  if status < 200 then return read_head(socket) end
  return { status = status, headers = headers, fields = fields }
end

-- Returns the response's head, and its body if it has one. The caller must close that.
function R.open_request(address, method, target, header_lines, content, timeout_seconds)
  local socket = core.tcp()
  socket:settimeout(timeout_seconds or TIMEOUT_SECONDS)
  content = content or ""
  local head = method .. " " .. target .. " HTTP/1.1\r\ncontent-length: " .. #content .. "\r\n" .. header_lines
  local request = head .. "\r\n" .. content
  local response = socket:connect(address) and socket:send(request) == #request and read_head(socket) or nil
  if response and method ~= "HEAD" and response.status ~= 204 and response.status ~= 304 then
    local body = new_body(socket, response.fields)
    if body then return response, body end
    response = nil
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
  local lines = "host: check\r\n" .. header_lines
  local response = R.open_request(R.sockets.check, "HEAD", path, lines, "", CHECK_TIMEOUT_SECONDS)
  return response or R.fail("internal_check_failed", 503)
end

function R.select_headers(response, patterns)
  local selected = {}
  if patterns == "" then return selected end
  for _, header in ipairs(response.headers) do
    if R.matches_header(patterns, header[1]) and not R.is_framing(header[1]) then selected[#selected + 1] = header end
  end
  return selected
end
