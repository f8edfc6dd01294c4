-- A JSON parser (RFC 8259) for token claims. HAProxy's json_query lacks escapes, objects and exponents.

local R = Routes
local MAX_DEPTH = 32
local ESCAPES = { ['"'] = '"', ["\\"] = "\\", ["/"] = "/", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t" }
local LITERALS = { ["true"] = "boolean", ["false"] = "boolean", null = "null" }

local function skip_space(text, at) return text:find("[^ \t\r\n]", at) or #text + 1 end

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
  if text:sub(at, at) ~= '"' then return nil end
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
  local rest = word:match("^%-?0(.*)") or word:match("^%-?[1-9]%d*(.*)")
  return rest ~= nil and rest:gsub("^%.%d+", ""):gsub("^[eE][-+]?%d+", "") == ""
end

local read_value

local function read_container(text, at, depth)
  local is_object = text:sub(at, at) == "{"
  local close, members = is_object and "}" or "]", {}
  local position = skip_space(text, at + 1)
  local has_more = text:sub(position, position) ~= close
  while has_more do
    local key = #members + 1
    if is_object then
      key, position = read_string(text, skip_space(text, position))
      position = key and text:match("^[ \t\r\n]*:()", position)
      if not position then return nil end
    end
    members[key], position = read_value(text, position, depth + 1)
    if not position then return nil end
    position = skip_space(text, position)
    has_more = text:sub(position, position) == ","
    if has_more then position = position + 1 end
  end
  if text:sub(position, position) ~= close then return nil end
  return { type = is_object and "object" or "array", members = members, text = text:sub(at, position) }, position + 1
end

function read_value(text, at, depth)
  at = skip_space(text, at)
  if text:find("^[{[]", at) then
    if depth > MAX_DEPTH then return nil end
    return read_container(text, at, depth)
  end
  local content, stop = read_string(text, at)
  if content then return { type = "string", text = content }, stop end
  local word = text:match("^[-+.%w]+", at) or ""
  local type = LITERALS[word] or is_number(word) and "number"
  if not type then return nil end
  return { type = type, text = word }, at + #word
end

-- Returns nil, or a node with `type` and `text`: a string's content, or else the JSON source. Objects and arrays also
-- have `members`.
function R.parse_json(text)
  -- Lua 5.3 would accept surrogates.
  if not utf8.len(text) or text:find("\237[\160-\191]") then return nil end
  local node, stop = read_value(text, 1, 1)
  return node and skip_space(text, stop) > #text and node or nil
end
