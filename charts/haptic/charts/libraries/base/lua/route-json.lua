-- A JSON parser (RFC 8259) for token claims. HAProxy's json_query lacks escapes, objects and exponents.

local R = Routes
local MAX_DEPTH = 32
local ESCAPES = { ['"'] = '"', ["\\"] = "\\", ["/"] = "/", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t" }
local LITERALS = { ["true"] = "boolean", ["false"] = "boolean", null = "null" }

local SPACE = "[ \t\r\n]*"
-- Most strings have no escapes, and one match reads them.
local SIMPLE_STRING = '"([^"\\\0-\31]*)"'
local SIMPLE_VALUE = "^" .. SIMPLE_STRING .. "()"
local SIMPLE_KEY = "^" .. SIMPLE_STRING .. SPACE .. ":" .. SPACE .. "()"
local COLON, NEXT = "^" .. SPACE .. ":" .. SPACE .. "()", "^" .. SPACE .. "()"
local SEPARATOR = "^" .. SPACE .. "()(.?)" .. SPACE .. "()"
local CLOSERS = { ["{"] = "}", ["["] = "]" }

local function read_escape(text, at)
  local simple = ESCAPES[text:sub(at + 1, at + 1)]
  if simple then return simple, at + 2 end
  local code = tonumber(text:match("^\\u(%x%x%x%x)", at) or "", 16)
  if not code then return nil end
  if code < 0xD800 or code > 0xDFFF then return utf8.char(code), at + 6 end
  local low = tonumber(text:match("^\\u([dD][c-fC-F]%x%x)", at + 6) or "", 16)
  if code > 0xDBFF or not low then return utf8.char(0xFFFD), at + 6 end
  return utf8.char(0x10000 + (code - 0xD800 << 10) + low - 0xDC00), at + 12
end

local function read_string(text, at)
  local parts = {}
  at = at + 1
  while true do
    local stop = text:find('["\\\0-\31]', at)
    if not stop or text:byte(stop) < 32 then return nil end
    parts[#parts + 1] = text:sub(at, stop - 1)
    if text:sub(stop, stop) == '"' then return table.concat(parts), stop + 1 end
    parts[#parts + 1], at = read_escape(text, stop)
    if not at then return nil end
  end
end

local function is_number(word)
  if word:find("^[1-9]%d*$") then return true end
  local rest = word:match("^%-?0(.*)") or word:match("^%-?[1-9]%d*(.*)")
  return rest ~= nil and rest:gsub("^%.%d+", ""):gsub("^[eE][-+]?%d+", "") == ""
end

local function read_key(text, at)
  local key, stop = text:match(SIMPLE_KEY, at)
  if key or text:sub(at, at) ~= '"' then return key, stop end
  key, stop = read_string(text, at)
  return key, key and text:match(COLON, stop)
end

local read_value

local function read_container(text, at, close, depth)
  local is_object, members = close == "}", {}
  local stop, separator = text:match(SEPARATOR, at + 1)
  if separator ~= close then
    local position = stop
    repeat
      local key = #members + 1
      if is_object then key, position = read_key(text, position) end
      if not position then return nil end
      members[key], position = read_value(text, position, depth + 1)
      if not position then return nil end
      stop, separator, position = text:match(SEPARATOR, position)
    until separator ~= ","
    if separator ~= close then return nil end
  end
  return { type = is_object and "object" or "array", members = members, text = text:sub(at, stop) }, stop + 1
end

function read_value(text, at, depth)
  local content, stop = text:match(SIMPLE_VALUE, at)
  if content then return { type = "string", text = content }, stop end
  local first = text:sub(at, at)
  if CLOSERS[first] then
    if depth > MAX_DEPTH then return nil end
    return read_container(text, at, CLOSERS[first], depth)
  end
  if first == '"' then
    content, stop = read_string(text, at)
    return content and { type = "string", text = content }, stop
  end
  local word = text:match("^[-+.%w]+", at) or ""
  local type = LITERALS[word] or is_number(word) and "number"
  if not type then return nil end
  return { type = type, text = word }, at + #word
end

-- Returns nil, or a node with `type` and `text`: a string's content, or else the JSON source. Objects and arrays also
-- have `members`.
function R.parse_json(text)
  -- Lua 5.3 would accept surrogates.
  if not utf8.len(text) or text:find("\237", 1, true) and text:find("\237[\160-\191]") then return nil end
  local node, stop = read_value(text, text:match(NEXT), 1)
  return node and text:match(NEXT, stop) > #text and node or nil
end
