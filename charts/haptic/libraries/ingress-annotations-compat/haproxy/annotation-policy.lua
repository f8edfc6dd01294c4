-- Runs the steps in txn.policy: "name,argument,argument!name,argument!" with URL-encoded arguments.
-- The other annotation-*.lua files add a handler(txn, state, arguments...) to each phase in which a step acts.
-- A handler ends its phase by returning a reply: a table with status, and optionally body and a list of headers.

local MAX_CACHED = 4096

Annotations = {
  prepare = {}, request = {}, access = {}, rejected = {}, response = {},
  data = Map.new(table.pack(...)[1], Map._str),
}
local A = Annotations

function A.memoize(compute)
  local cache, size = {}, 0
  return function(key, ...)
    local value = cache[key]
    if value == nil then
      value = compute(key, ...)
      if value == nil then return end
      if size >= MAX_CACHED then cache, size = {}, 0 end
      cache[key], size = value, size + 1
    end
    return value
  end
end

function A.encode(text, class)
  return (text:gsub(class or "[^%w._~-]", function(byte) return ("%%%02X"):format(byte:byte()) end))
end

function A.decode(text)
  return (text:gsub("+", " "):gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end))
end

-- HAProxy 3.0 passes booleans to Lua as numbers.
function A.is_true(value) return value == true or value == 1 end

function A.has_word(words, word) return (" " .. words .. " "):find(" " .. word .. " ", 1, true) ~= nil end

function A.is_framing(name)
  return A.has_word("host connection content-length transfer-encoding keep-alive upgrade te trailer expect", name:lower())
end

function A.redirect(status, location) return { status = status, headers = { { "location", location } } } end

A.regex = A.memoize(function(pattern) return (select(2, assert(Regex.new(pattern, true)))) end)

-- Whether a header name matches a list of names with * wildcards. Some applications read "_" as "-".
function A.matches_header(patterns, name)
  name = name:lower():gsub("_", "-")
  for pattern in patterns:lower():gsub("_", "-"):gmatch("%S+") do
    if name == pattern or pattern:find("*", 1, true) and A.regex("^" .. pattern:gsub("%*+", ".*") .. "$"):exec(name) then return true end
  end
  return false
end

-- route-filters.lua applies these lines to every response, including those that HAProxy generates.
function A.response_header(txn, operation, name, value)
  txn:set_var("txn.filters_response", (txn:get_var("txn.filters_response") or "") .. operation .. " " .. name .. " " .. value .. "\n")
end

-- "@ID/COUNT" stands for a policy that is stored in several map entries.
local parse = A.memoize(function(text)
  local id, count = text:match("^@(%x+)/(%d+)$")
  if id then
    text = ""
    for i = 0, tonumber(count) - 1 do text = text .. A.data:lookup(id .. "/" .. i) end
  end
  local steps = {}
  for entry in text:gmatch("[^!]+") do
    local words = {}
    for word in (entry .. ","):gmatch("([^,]*),") do words[#words + 1] = A.decode(word) end
    steps[#steps + 1] = words
  end
  return steps
end)

local function run(phase, txn, state)
  for _, words in ipairs(state.steps) do
    local handler = phase[words[1]]
    local reply = handler and handler(txn, state, table.unpack(words, 2))
    if reply then return reply end
  end
end

local function send(txn, reply)
  for _, header in ipairs(reply.headers or {}) do
    A.response_header(txn, header[1] == "content-type" and "set" or "add", header[1], header[2])
  end
  if reply.body then txn:set_var("txn.policy_body", reply.body) end
  txn:set_var("txn.policy_status", tonumber(reply.status))
end

local function new_state(txn) return { steps = parse(txn:get_var("txn.policy")), filters = "" } end

core.register_action("annotations_prepare", { "http-req" }, function(txn)
  run(A.prepare, txn, new_state(txn))
  txn:set_var("txn.policy_prepared", 1)
end)

core.register_action("annotations_request", { "http-req" }, function(txn)
  if not txn:get_var("txn.policy_prepared") then return end
  local state = new_state(txn)
  state.reply = run(A.request, txn, state)
  if state.filters ~= "" then
    txn:set_var("txn.filters", state.filters)
    assert(txn:get_var("txn.filters") == state.filters, "the headers of this route exceed HAProxy's buffer")
  end
  if state.reply then
    send(txn, run(A.rejected, txn, state) or state.reply)
  else
    txn:set_var("txn.policy_passed", 1)
  end
end)

core.register_action("annotations_response", { "http-res" }, function(txn)
  local reply = run(A.response, txn, new_state(txn))
  if reply then send(txn, reply) end
end)
