-- Unary gRPC calls, and as much of the Protocol Buffers wire format as they need.

local R = Routes
local VARINT, FIXED64, BYTES, FIXED32 = 0, 1, 2, 5
local MAX_MESSAGE_BYTES = 1 << 20
local protobuf = {}
R.protobuf = protobuf

local function varint(number)
  if number >> 7 == 0 then return string.char(number) end
  return string.char(number & 127 | 128) .. varint(number >> 7)
end

function protobuf.integer(field, number) return varint(field << 3 | VARINT) .. varint(number) end

-- Also encodes a nested message, from its encoded fields.
function protobuf.bytes(field, ...)
  local content = table.concat({ ... })
  return varint(field << 3 | BYTES) .. varint(#content) .. content
end

-- A server rejects a string that is not UTF-8. Like Envoy, this replaces the invalid bytes with "!".
function protobuf.string(field, text)
  -- Lua 5.3 would accept surrogates.
  text = text:gsub("\237[\160-\191]", "!!")
  local parts, start = {}, 1
  repeat
    local _, invalid = utf8.len(text, start)
    parts[#parts + 1] = text:sub(start, (invalid or 0) - 1)
    start = invalid and invalid + 1
  until not start
  return protobuf.bytes(field, table.concat(parts, "!"))
end

local function malformed() R.fail("malformed_message") end

local function read_varint(text, at)
  local number = 0
  for shift = 0, 63, 7 do
    local byte = text:byte(at) or malformed()
    number, at = number | (byte & 127) << shift, at + 1
    if byte < 128 then return number, at end
  end
  malformed()
end

-- A tag or a length.
local function read_varint32(text, at)
  local number, stop = read_varint(text, at)
  if stop - at > 5 or number >> 32 ~= 0 then malformed() end
  return number, stop
end

local function read_value(text, at, wire_type)
  if wire_type == VARINT then return read_varint(text, at) end
  local size = wire_type == FIXED64 and 8 or wire_type == FIXED32 and 4
  if wire_type == BYTES then size, at = read_varint32(text, at) end
  if not size or size > #text - at + 1 then malformed() end
  return text:sub(at, at + size - 1), at + size
end

local Message = {}
Message.__index = Message

-- Decoding a malformed message, or reading a field as another type than it has, fails the request.
function protobuf.decode(text)
  local message, at = setmetatable({}, Message), 1
  while at <= #text do
    local tag, start = read_varint32(text, at)
    local field, entry = tag >> 3, { wire_type = tag & 7 }
    if field == 0 then malformed() end
    entry.value, at = read_value(text, start, entry.wire_type)
    message[field] = message[field] or {}
    table.insert(message[field], entry)
  end
  return message
end

function Message:has(field) return self[field] ~= nil end

-- The values of a repeated field: strings or encoded messages, unless another wire type is given.
function Message:list(field, wire_type)
  local values = {}
  for i, entry in ipairs(self[field] or {}) do
    values[i] = entry.wire_type == (wire_type or BYTES) and entry.value or malformed()
  end
  return values
end

function Message:integer(field) return table.remove(self:list(field, VARINT)) or 0 end
function Message:string(field) return table.remove(self:list(field)) or "" end
function Message:message(field) return protobuf.decode(table.concat(self:list(field))) end

-- Returns the encoded answer, or nil if the call failed, and the HTTP response if there is one. The request travels as
-- HTTP/1.1 to the internal frontend, and the backend speaks HTTP/2.
function R.call_grpc(backend, authority, method, message)
  local headers = "host: " .. authority .. "\r\ncontent-type: application/grpc\r\nte: trailers\r\n"
  local response, body = R.open_subrequest(backend, "POST", method, headers, string.pack(">Bs4", 0, message))
  if not body then return nil end
  -- A call that fails at once has its grpc-status in the headers, and no message.
  local frame, is_whole = body:read_up_to(MAX_MESSAGE_BYTES)
  local succeeded = response.status == 200 and is_whole and body.trailers["grpc-status"] == "0"
  body:close()
  local is_one_message = succeeded and #frame >= 5 and frame:sub(1, 5) == string.pack(">BI4", 0, #frame - 5)
  return is_one_message and frame:sub(6) or nil, response
end
