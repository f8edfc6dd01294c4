-- Copies resolved addresses from each backend "dns:NAME" to the backend NAME; see dns.yaml. A server never gets a
-- loopback or link-local address, or one of the pod itself with a port of own-ports.yaml. The addresses are saved for
-- the next worker, which uses them until its own resolver answers.

local STATE_FILE, loopback_argument = ...
local ALLOW_LOOPBACK = loopback_argument == "true"
local UNRESOLVED = "255.255.255.255"
-- "::" also starts the forms of an IPv4 address within IPv6. AWS has its link-local services in fd00:ec2::/32.
local FORBIDDEN_PREFIXES = { "^0%.", "^169%.254%.", "^::", "^fe[89ab]%x:", "^fd00:ec2:" }
local PRIVATE_PORTS = " " .. (os.getenv("HAPTIC_PRIVATE_PORTS") or "") .. " "
local FAST_POLL_MS, FAST_POLLS, POLL_MS = 10, 100, 250

-- Entries hold names instead of server objects, because the agent may delete a backend at any time.
local entries = {}
local saved = {}

local function find_server(backend_name, server_name)
  local backend = core.backends[backend_name]
  return backend and backend.servers[server_name]
end

-- The address without its port, or nil after a negative answer.
local function address_of(server)
  return (server:get_addr() or ""):match("^%[?(.-)%]?:%d+$")
end

local function is_permitted(address)
  if address:find("^127%.") or address == "::1" then return ALLOW_LOOPBACK end
  for _, prefix in ipairs(FORBIDDEN_PREFIXES) do
    if address:find(prefix) then return false end
  end
  return true
end

-- Empty if the file does not exist.
local function read_file(path)
  local file = io.open(path)
  if not file then return "" end
  local text = file:read("a")
  file:close()
  return text or ""
end

-- On the host network, the interfaces have more addresses than Kubernetes reports.
local function list_own_addresses()
  local text = (os.getenv("POD_IPS") or "") .. " " .. (os.getenv("HAPTIC_BIND_ADDRESS") or "")
  local addresses = {}
  for address in text:gmatch("[%x.:]+") do addresses[#addresses + 1] = address end
  for address in read_file("/proc/net/fib_trie"):gmatch("%-%- ([%d.]+)\n[^|+]-/32 host LOCAL") do
    if not address:find("^127%.") then addresses[#addresses + 1] = address end
  end
  for digits in read_file("/proc/net/if_inet6"):gmatch("(%x+) [^\n]*") do
    if not digits:find("^0+1$") then addresses[#addresses + 1] = digits:gsub("....", ":%0"):sub(2) end
  end
  return addresses
end

local function is_own_address(address)
  local wanted = core.parse_addr(address)
  for _, each in ipairs(list_own_addresses()) do
    local own = core.parse_addr(each)
    if own and core.match_addr(wanted, own) then return true end
  end
  return false
end

-- Describes an address that the entry's server must not get, or returns nil.
local function find_problem(entry, address)
  if not is_permitted(address) then return "the loopback or link-local address " .. address end
  if PRIVATE_PORTS:find(" " .. entry.port .. " ", 1, true) and is_own_address(address) then
    return ("this pod's own address %s, where port %s belongs to HAPTIC"):format(address, entry.port)
  end
end

local function load_state()
  for host, address in read_file(STATE_FILE):gmatch("(%S+) ([%x.:]+)\n") do saved[host] = address end
end

local function write_atomically(path, text)
  local file, problem = io.open(path .. ".new", "w")
  if not file then return nil, problem end
  local written, write_problem = file:write(text)
  local closed, close_problem = file:close()
  if not (written and closed) then return nil, write_problem or close_problem end
  return os.rename(path .. ".new", path)
end

local function save_state()
  -- After a reload, the file belongs to the new worker.
  if core.get_info().Stopping == 1 then return true end
  local lines = {}
  for _, entry in ipairs(entries) do
    if entry.address then lines[#lines + 1] = entry.host .. " " .. entry.address .. "\n" end
  end
  return write_atomically(STATE_FILE, table.concat(lines))
end

-- The address that a server should have, or nil.
local function wanted_address(entry, companion)
  local address = address_of(companion)
  if address == UNRESOLVED then address = saved[entry.host] end
  if address ~= entry.checked then
    entry.problem, entry.checked = address and find_problem(entry, address), address
    if entry.problem then
      core.Warning(("Server %s/%s is not used: %s resolves to %s"):format(
        entry.backend, entry.server, entry.host, entry.problem))
    end
  end
  return not entry.problem and address or nil
end

-- Takes the server out while it has no address. A server that the configuration disables stays disabled.
local function suspend(entry, server)
  if entry.suspended or server:get_stats().status:find("^MAINT") then return end
  entry.suspended = true
  server:set_maint()
end

-- Returns whether the server's address changed.
local function update(entry)
  local server = find_server(entry.backend, entry.server)
  local companion = find_server("dns:" .. entry.backend, entry.companion)
  if not (server and companion) then return false end
  local address = wanted_address(entry, companion)
  local changed = address ~= entry.address
  if changed then
    entry.address = address
    if not address then suspend(entry, server) end
    server:set_addr(address or UNRESOLVED)
  end
  -- HAProxy applies a new address asynchronously, so this happens in a later round.
  if entry.suspended and address and address_of(server) == address then
    entry.suspended = false
    server:set_ready()
  end
  return changed
end

core.register_init(function()
  load_state()
  for name, companions in pairs(core.backends) do
    local backend = name:match("^dns:(.+)")
    for companion in pairs(backend and companions.servers or {}) do
      local server_name, host = companion:match("^([^:]+):(.+)")
      local server = server_name and find_server(backend, server_name)
      if server then
        entries[#entries + 1] = {
          backend = backend, server = server_name, companion = companion, host = host,
          port = (server:get_addr() or ""):match("%d*$"),
        }
        suspend(entries[#entries], server)
      end
    end
  end
end)

core.register_task(function()
  local unsaved, last_problem = false, nil
  local function round()
    for _, entry in ipairs(entries) do unsaved = update(entry) or unsaved end
    if unsaved then
      assert(save_state())
      unsaved = false
    end
  end
  for count = 1, math.maxinteger do
    -- An error would end the task, and with it all updates.
    local _, problem = pcall(round)
    if problem and problem ~= last_problem then core.Warning("Cannot update DNS servers: " .. tostring(problem)) end
    last_problem = problem
    core.msleep(count <= FAST_POLLS and FAST_POLL_MS or POLL_MS)
  end
end)
