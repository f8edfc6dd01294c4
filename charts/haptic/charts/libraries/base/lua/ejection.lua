-- Repeats the agent's ejections before a new worker takes traffic. See ejection.yaml.

local EJECTED_FILE = ...

-- The new configuration may have fewer servers, and half of them must stay.
local function eject(backend_name, server_name, address, ejected_count)
  local backend = core.backends[backend_name]
  local server = backend and backend.servers[server_name]
  if not server or server:get_addr() ~= address or backend:get_srv_act() - 1 <= ejected_count then return false end
  core.set_map("virt@haptic-ejection", backend_name .. "/" .. server_name, "ejected")
  server:check_disable()
  server:check_force_down()
  return true
end

core.register_init(function()
  local file = io and io.open(EJECTED_FILE)
  if not file then return end
  local counts = {}
  for backend, server, address in (file:read("a") or ""):gmatch("(%S+) (%S+) (%S+)\n") do
    local count = counts[backend] or 0
    -- The agent repeats an ejection that fails here, so an error must not stop the worker.
    local is_done, is_ejected = pcall(eject, backend, server, address, count)
    if is_done and is_ejected then counts[backend] = count + 1 end
  end
  file:close()
end)
