-- Leases sets of spare rate limit tables to namespaces whose own tables are not loaded. See route/limit-tables.yaml.
-- A file passes the leases to the next worker, which still reads the counts that are in those tables.

local STATE_FILE, DATA_MAP = ...
-- Namespace to set, for route-limits.lua.
local LEASES = "virt@haptic-table-leases"

local data = Map.new(DATA_MAP, Map._str)
local owners = {}

local function assign(set, namespace)
  if owners[set] then core.del_map(LEASES, owners[set]) end
  for other, owner in pairs(owners) do
    if owner == namespace then owners[other] = nil end
  end
  owners[set] = namespace
  core.set_map(LEASES, namespace, set)
end

-- If this fails, the next worker starts the leased counts at zero.
local function save()
  local file = io and io.open(STATE_FILE .. ".new", "w")
  if not file then return end
  for set, namespace in pairs(owners) do file:write(set, " ", namespace, "\n") end
  if file:close() then os.rename(STATE_FILE .. ".new", STATE_FILE) end
end

core.register_init(function()
  local file = io and io.open(STATE_FILE)
  if not file then return end
  for set, namespace in (file:read("a") or ""):gmatch("(%S+) (%S+)\n") do assign(set, namespace) end
  file:close()
end)

local function is_loaded(txn, set)
  return (pcall(txn.c.table_gpc0, txn.c, "", "haptic-limits/" .. set .. "-10s"))
end

-- Returns the namespace's set. Otherwise prefers one that nobody reads to one whose owner has got its own tables.
local function choose(txn, namespace)
  local unused, superseded
  for number = 1, math.huge do
    local set = "spare." .. number
    if not is_loaded(txn, set) then return unused or superseded end
    local owner = owners[set]
    if owner == namespace then return set end
    if not (owner and data:lookup("rate-limits/" .. owner)) then
      unused = unused or set
    elseif not superseded and is_loaded(txn, owner) then
      superseded = set
    end
  end
end

-- A fetch cannot yield, so no two namespaces get the same set.
core.register_fetches("lease_tables", function(txn)
  local namespace = txn:get_var("txn.namespace")
  local set = choose(txn, namespace)
  if set and owners[set] ~= namespace then
    assign(set, namespace)
    save()
  end
  return set or ""
end)
