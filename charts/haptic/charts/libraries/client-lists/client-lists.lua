-- Decides about a client by one of the operator's lists, and notes the result for the access log and the metrics.

local R = Routes
local STATES_PATH, NAMES, ALLOW_LISTS = ...
local states = Map.new(STATES_PATH, Map._str)
local actions, addresses = {}, {}
for name in (ALLOW_LISTS or ""):gmatch("[^,]+") do actions[name] = "allow" end
for name in (NAMES or ""):gmatch("[^,]+") do
  actions[name] = actions[name] or "deny"
  local file = "client-list-" .. name .. (actions[name] == "allow" and ".allow.map" or ".map")
  addresses[name] = Map.new(STATES_PATH:gsub("[^/]+$", "") .. file, Map._ip)
end

-- Each thread has its own entries, so none overwrites another's count. src/agent/observe/client-lists.ts adds them up.
local counts = {}

local function note(txn, name, result)
  local key = ("%s/%s/%d"):format(name, result, core.thread)
  counts[key] = (counts[key] or 0) + 1
  core.set_map("virt@haptic-client-lists", key, tostring(counts[key]))
  local earlier = txn:get_var("txn.client_lists")
  txn:set_var("txn.client_lists", (earlier and earlier .. "," or "") .. name .. ":" .. result)
end

local function is_listed(txn, name) return addresses[name]:lookup(txn.sf:src()) ~= nil end

-- Returns "denied" or "closed", or nil if the client passes.
local function judge(txn, name, action)
  local is_denied = is_listed(txn, name) == (action == "deny")
  if is_denied and action == "deny" then return "denied" end
  local state = states:lookup(name)
  if state == "missing" or state and action == "allow" then return "closed" end
  if is_denied then return "denied" end
end

local function reject(txn, name, result)
  note(txn, name, result)
  if result == "closed" then return { status = 503, reason = "client_list_unavailable", detail = name } end
  return { status = 403, reason = "client_list", detail = name }
end

local function log(txn, name, action)
  if actions[name] == action and judge(txn, name, action) == "denied" then note(txn, name, "logged") end
end

function R.request.client_list(context, step)
  if actions[step.name] ~= step.action then return R.reload_pending() end
  local result = judge(context.txn, step.name, step.action)
  return result and reject(context.txn, step.name, result)
end

function R.request.log_client_list(context, step) log(context.txn, step.name, step.action) end

core.register_action("log_client_list", { "http-req", "tcp-req" }, log, 2)

-- A rule has decided already, and rejects the client whatever happens here.
core.register_action("note_client_list", { "http-req", "tcp-req" }, function(txn)
  local name = txn:get_var("txn.client_list")
  local reply = reject(txn, name, states:lookup(name) and not is_listed(txn, name) and "closed" or "denied")
  txn:set_var("txn.reason", reply.reason)
  txn:set_var("txn.detail", reply.detail)
end)
