-- Finds the route of a request when the native map lookups cannot: its hostname has matches on methods, headers, query
-- parameters or regular expressions, or the request falls through to a less specific hostname. maps.yaml has the formats.

local hosts_file, wildcards_file, paths_file, matches_file = ...
local hosts, wildcards = Map.new(hosts_file, Map._str), Map.new(wildcards_file, Map._str)
local paths, matches = Map.new(paths_file, Map._str), Map.new(matches_file, Map._str)

local MAX_HOSTNAME, MAX_PREFIX, MAX_CACHED = 253, 1025, 4096
local parsed, cached = {}, 0

local function decode(text)
  return (text:gsub("+", " "):gsub("%%(%x%x)", function(hex) return string.char(tonumber(hex, 16)) end))
end

local subjects = {}
function subjects.method(txn) return txn.sf:method() end
function subjects.path(txn) return txn:get_var("txn.path") end

-- Repeated headers count as one comma-separated value (RFC 9110, section 5.3).
function subjects.header(txn, name)
  local value = txn.f:req_fhdr(name, 1)
  for i = 2, txn.f:req_fhdr_cnt(name) do value = value .. "," .. txn.sf:req_fhdr(name, i) end
  return value
end

function subjects.query(txn, name)
  for key, value in txn.sf:query():gmatch("([^&=]+)=?([^&]*)") do
    if decode(key) == name then return decode(value) end
  end
end

local function comparison(type, expected)
  if type == "Exact" then return function(value) return value == expected end end
  local compiled, regex = Regex.new("^(?:" .. expected .. ")\\z", true)
  return function(value) return compiled and regex:exec(value) end
end

local function parse(text)
  local conditions = {}
  for subject, name, type, expected in text:gmatch("(%a+),([^,]*),(%a+),([^!]*)!") do
    conditions[#conditions + 1] = { read = subjects[subject], name = decode(name), test = comparison(type, decode(expected)) }
  end
  if cached >= MAX_CACHED then parsed, cached = {}, 0 end
  parsed[text], cached = conditions, cached + 1
  return conditions
end

local function satisfies(txn, text)
  for _, condition in ipairs(parsed[text] or parse(text)) do
    local value = condition.read(txn, condition.name)
    if not (value and condition.test(value)) then return false end
  end
  return true
end

-- Conditional matches of a path come in order of precedence, before its unconditional match.
local function match_key(txn, key)
  for position = 0, math.maxinteger do
    local entry = matches:lookup(position .. "|" .. key)
    if not entry then return paths:lookup(key) end
    local conditions, target = entry:match("([^:]+):(.*)")
    if satisfies(txn, conditions) then return target end
  end
end

local function match_path(txn, scope, path)
  local target = match_key(txn, "=" .. scope .. path) or match_key(txn, "~" .. scope)
  local prefix = (path .. "/"):sub(1, MAX_PREFIX):match("^.*/")
  while prefix and not target do
    target = match_key(txn, scope .. prefix)
    prefix = prefix:match("^(.*/).")
  end
  return target
end

core.register_action("gateway_match", { "http-req" }, function(txn)
  local host, path = (txn:get_var("txn.host") or ""):sub(-MAX_HOSTNAME), txn:get_var("txn.path") or ""
  local listener = "|" .. txn:get_var("txn.gateway_listener_id")
  local target = hosts:lookup(host .. listener) and match_path(txn, host .. listener, path)
  while not target do
    host = host:match("^.[^.]*(%..*)") or ""
    target = wildcards:lookup(host .. listener) and match_path(txn, host .. listener, path)
    if host == "" then break end
  end
  if target then txn:set_var("txn.gateway_target", target) end
end)
