-- Raises the weight of the servers whose hints name this pod's node, or else its zone. The others keep the weight 1,
-- so they take over as soon as no local server is up. See weights.yaml for the maps.

local hints_path, zones_path = ...
local hints, zones = Map.new(hints_path, Map._str), Map.new(zones_path, Map._str)
local LOCAL_WEIGHT, DEFAULT_WEIGHT = 256, 1

local function read_variable(name)
  local value = os.getenv(name)
  return value ~= "" and value or nil
end

local NODE, FIXED_ZONE = read_variable("HAPTIC_NODE_NAME"), read_variable("HAPTIC_ZONE")
local zone
-- The names of the servers that have the local weight, by backend.
local raised = {}

-- Returns the set of names of the backend's local servers.
local function find_local(backend_name, server_names)
  local on_node, in_zone = {}, {}
  for _, name in ipairs(server_names) do
    for kind, place in (hints:lookup(backend_name .. "/" .. name) or ""):gmatch("(%l+):([^,]+)") do
      if kind == "node" and place == NODE then on_node[name] = true end
      if kind == "zone" and place == zone then in_zone[name] = true end
    end
  end
  return next(on_node) and on_node or in_zone
end

-- Other weights stay, such as the 0 of a terminating pod.
local function weigh(backend_name)
  local backend, names = core.backends[backend_name], {}
  for name in pairs(backend and backend.servers or {}) do names[#names + 1] = name end
  local is_local, was_local = find_local(backend_name, names), raised[backend_name] or {}
  local function replace_weight(name, old, new)
    local server = backend and backend.servers[name]
    if server and server:get_weight() == old then server:set_weight(tostring(new)) end
  end
  for name in pairs(is_local) do replace_weight(name, DEFAULT_WEIGHT, LOCAL_WEIGHT) end
  for name in pairs(was_local) do
    if not is_local[name] then replace_weight(name, LOCAL_WEIGHT, DEFAULT_WEIGHT) end
  end
  raised[backend_name] = next(is_local) and is_local or nil
end

local function weigh_all()
  local names = {}
  for name in pairs(core.backends) do names[#names + 1] = name end
  for _, name in ipairs(names) do weigh(name) end
end

-- Returns whether the zone has changed.
local function update_zone()
  local previous = zone
  zone = FIXED_ZONE or zones:lookup(NODE)
  return zone ~= previous
end

local has_location = NODE ~= nil or FIXED_ZONE ~= nil

core.register_init(function()
  if not has_location then return end
  update_zone()
  weigh_all()
end)

-- The agent sends this after runtime updates: with a backend's name, with * for all, or alone after a node's change.
local USAGE = "weigh servers [<backend>|*]             : apply the topology hints"
core.register_cli({ "weigh", "servers" }, USAGE, function(_, _, _, backend_name)
  if not has_location then return end
  if update_zone() or backend_name == "*" then
    weigh_all()
  elseif backend_name then
    weigh(backend_name)
  end
end)
