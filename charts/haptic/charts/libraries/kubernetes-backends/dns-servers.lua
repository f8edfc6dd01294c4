-- Gives the servers of a DNS name its addresses; see dns.yaml. A server never gets a loopback or link-local address,
-- or one of the pod itself with a port of own-ports.yaml. The addresses are saved for the next worker, which uses them
-- until its own resolver answers.

local STATE_FILE, loopback_argument = ...
local ALLOW_LOOPBACK = loopback_argument == "true"
local UNRESOLVED = "255.255.255.255"
-- "::" also starts the forms of an IPv4 address within IPv6. AWS has its link-local services in fd00:ec2::/32.
local FORBIDDEN_PREFIXES = { "^0%.", "^169%.254%.", "^::", "^fe[89ab]%x:", "^fd00:ec2:" }
local PRIVATE_PORTS = " " .. (os.getenv("HAPTIC_PRIVATE_PORTS") or "") .. " "
local FAST_POLL_MS, FAST_POLLS, POLL_MS = 10, 100, 250
-- A backend that has no companion, because its requests resolve the host that ends its name.
local ON_DEMAND_BACKEND, ON_DEMAND_SERVER = "^auth%-host%-%x+%.(.+)", "external"
local ON_DEMAND_HOLD_SECONDS = 3600

-- One for each DNS name of a backend. They hold no server objects, because the agent may delete a backend at any time.
local entries, on_demand_entries = {}, {}
-- The previous worker's addresses by host.
local saved = {}
local is_unsaved = false

-- The address without its port, or nil after a negative answer.
local function address_of(server)
  return server and (server:get_addr() or ""):match("^%[?(.-)%]?:%d+$")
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

-- Describes an address that the entry's servers must not get, or returns nil.
local function find_problem(entry, address)
  if not is_permitted(address) then return "the loopback or link-local address " .. address end
  if PRIVATE_PORTS:find(" " .. entry.port .. " ", 1, true) and is_own_address(address) then
    return ("this pod's own address %s, where port %s belongs to HAPTIC"):format(address, entry.port)
  end
end

local function load_state()
  for host, address in read_file(STATE_FILE):gmatch("(%S+) ([%x.:]+)\n") do
    saved[host] = saved[host] or {}
    saved[host][address] = true
  end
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
    for _, address in ipairs(entry.addresses) do lines[#lines + 1] = entry.host .. " " .. address .. "\n" end
  end
  return write_atomically(STATE_FILE, table.concat(lines))
end

-- Takes a set of addresses. They are sorted, so that a session cookie means the same one in every HAProxy pod.
local function accept_answer(entry, answer)
  local sorted = {}
  for address in pairs(answer) do sorted[#sorted + 1] = address end
  table.sort(sorted)
  local text = table.concat(sorted, " ")
  if text == entry.answer then return end
  local permitted = {}
  for _, address in ipairs(sorted) do
    local problem = find_problem(entry, address)
    if problem then
      core.Warning(("Server %s/%s skips an address: %s resolves to %s"):format(
        entry.backend, entry.servers[1], entry.host, problem))
    elseif #permitted < #entry.servers then
      permitted[#permitted + 1] = address
    end
  end
  entry.answer, entry.addresses, entry.is_applied, is_unsaved = text, permitted, false, true
end

local function read_companions(entry)
  local backend, answer = core.backends["dns:" .. entry.backend], {}
  if not backend then return end
  -- Only the companions with an address are active. Reading the others would take most of a round's time.
  local unread = backend:get_srv_act()
  for _, name in ipairs(entry.servers) do
    local address = address_of(backend.servers[name .. ":" .. entry.host])
    if address == UNRESOLVED then return end
    if address then
      answer[address], unread = true, unread - 1
      if unread == 0 then break end
    end
  end
  entry.is_resolved = true
  accept_answer(entry, answer)
end

-- A spare server drains. Maintenance is left to the configuration and the agent, and either call here would end it.
local function set_spare(entry, name, server, is_spare)
  local is_enabled = not server:get_stats().status:find("^MAINT")
  if is_spare then
    server:check_disable()
    server:agent_disable()
    if is_enabled then server:set_drain() end
  elseif entry.spares[name] then
    server:check_enable()
    server:agent_enable()
    if is_enabled then server:set_ready() end
  end
  entry.spares[name] = is_spare
end

-- A spare server repeats the first address, because a session cookie or the agent can still send it requests.
local function apply_addresses(entry, backend)
  local is_applied = true
  for i, name in ipairs(entry.servers) do
    local server = backend.servers[name]
    local wanted = entry.addresses[i] or entry.addresses[1] or UNRESOLVED
    if server then
      local is_outdated, is_spare = address_of(server) ~= wanted, not entry.addresses[i]
      -- HAProxy applies it asynchronously, so a spare server starts in a later round.
      if is_outdated then server:set_addr(wanted) end
      -- The failures of its previous address no longer count.
      if (is_outdated or is_spare) and server:get_stats().status:find("^DOWN") then server:check_force_up() end
      if is_spare or not is_outdated then set_spare(entry, name, server, is_spare) end
      is_applied = is_applied and not is_outdated
    end
  end
  entry.is_applied, entry.active_count = is_applied, backend:get_srv_act()
end

local function update(entry)
  local backend = core.backends[entry.backend]
  if not backend then return end
  read_companions(entry)
  -- The count changes when the agent enables a name's servers, which includes the spare ones.
  if not entry.is_applied or backend:get_srv_act() ~= entry.active_count then apply_addresses(entry, backend) end
end

local function add_entry(backend_name, server_name, host)
  local backend = core.backends[backend_name]
  local first = backend and backend.servers[server_name]
  if not first then return nil end
  local names = { server_name }
  while backend.servers[server_name .. "_addr" .. #names + 1] do
    names[#names + 1] = server_name .. "_addr" .. #names + 1
  end
  local entry = {
    backend = backend_name, host = host, port = (first:get_addr() or ""):match("%d*$"),
    servers = names, spares = {}, answered_at = os.time(),
  }
  for _, name in ipairs(names) do set_spare(entry, name, backend.servers[name], true) end
  accept_answer(entry, saved[host] or {})
  entries[#entries + 1] = entry
  return entry
end

core.register_init(function()
  load_state()
  for name, backend in pairs(core.backends) do
    local target = name:match("^dns:(.+)")
    for companion in pairs(target and backend.servers or {}) do
      local server_name, host = companion:match("^([^:]+):(.+)")
      if server_name and not server_name:find("_addr%d$") then add_entry(target, server_name, host) end
    end
    local host = name:match(ON_DEMAND_BACKEND)
    if host and address_of(backend.servers[ON_DEMAND_SERVER]) == UNRESOLVED and not core.backends["dns:" .. name] then
      on_demand_entries[name] = add_entry(name, ON_DEMAND_SERVER, host)
    end
  end
end)

-- Takes the addresses that a request has resolved into txn.haptic_dns_1 and so on, and waits until the servers have
-- them. A request cannot tell a name that is gone from a DNS server that fails.
core.register_action("haptic_dns_answer", { "http-req" }, function(txn)
  local name, answer = txn.sf:be_name(), {}
  local entry = on_demand_entries[name] or add_entry(name, ON_DEMAND_SERVER, name:match(ON_DEMAND_BACKEND))
  if not entry then return end
  on_demand_entries[name] = entry
  for i = 1, #entry.servers do
    local address = txn:get_var("txn.haptic_dns_" .. i)
    if address then answer[address], entry.answered_at = true, os.time() end
  end
  if next(answer) or os.time() - entry.answered_at >= ON_DEMAND_HOLD_SECONDS then accept_answer(entry, answer) end
  -- The agent may have deleted the backend and added it again.
  entry.is_applied = false
  for _ = 1, FAST_POLLS do
    update(entry)
    if entry.is_applied then return end
    core.msleep(FAST_POLL_MS)
  end
end)

core.register_task(function()
  local last_problem
  local function round(is_full)
    for _, entry in ipairs(entries) do
      if is_full or not (entry.is_resolved and entry.is_applied) then update(entry) end
    end
    if is_unsaved then
      assert(save_state())
      is_unsaved = false
    end
  end
  for count = 1, math.maxinteger do
    -- The fast rounds after a start are for the names that still wait for an answer.
    local is_full = count > FAST_POLLS or count % (POLL_MS // FAST_POLL_MS) == 0
    -- An error would end the task, and with it all updates.
    local _, problem = pcall(round, is_full)
    if problem and problem ~= last_problem then core.Warning("Cannot update DNS servers: " .. tostring(problem)) end
    last_problem = problem
    core.msleep(count <= FAST_POLLS and FAST_POLL_MS or POLL_MS)
  end
end)
