-- An old worker's internal listeners are closed, so its hops end in the new worker. That one may lack the backend, or
-- have pods whose guards the old worker does not know. The request then skips the hop. See draining.yaml.

local R = Routes
-- The list must fit in a header with the smallest buffers. The start of a longer one is replaced by its digest.
local MAX_LIST_BYTES = 4000
-- All connections of a route ask at once after a reload, so a list is reused for longer the more it has cost.
local REUSE_MS_PER_SERVER = 0.1
local lists = R.new_cache()

-- A deadline's relay is named after the next backend. See gateway/haproxy/deadlines.yaml.
local function without_deadline(name) return name:match("^gateway%-relay%-%x+%.(.+)") or name end

-- A relay that verifies certificates has a frontend whose listener is named after the next backend.
local function pods_backend(name)
  name = without_deadline(name)
  local frontend = name:find("^gateway%-relay%-") and core.frontends[name .. "-next"]
  return frontend and next(frontend.listeners) or name
end

-- The addresses that a backend leads to, separated by spaces, or "missing".
local function list_pods(txn, name)
  local known = lists:get(name)
  if known and R.milliseconds() < known.expiry then return known.text end
  local last = pods_backend(name)
  local backend, addresses = core.backends[last], {}
  -- A removed relay stays while it drains, without a server.
  if not backend or last ~= name and not R.has_endpoints(txn, name) then return "missing" end
  for server_name, server in pairs(backend.servers) do
    -- The fetch fails if the agent has just deleted the server.
    local exists, is_up = pcall(txn.f.srv_is_up, txn.f, last .. "/" .. server_name)
    if exists and R.is_true(is_up) then addresses[#addresses + 1] = server:get_addr() end
  end
  table.sort(addresses)
  local text = table.concat(addresses, " ")
  while #text > MAX_LIST_BYTES do text = R.sha256(txn, text:sub(1, MAX_LIST_BYTES)) .. text:sub(MAX_LIST_BYTES + 1) end
  lists:put(name, { text = text, expiry = R.milliseconds() + math.floor(#addresses * REUSE_MS_PER_SERVER) })
  return text
end

-- The brackets keep an empty list from removing the header.
core.register_fetches("haptic_pods", function(txn)
  return "[" .. list_pods(txn, txn.sf:req_fhdr("x-backend")) .. "]"
end)

local function leads_to_known_pods(txn, name)
  local has_answer, response = pcall(R.internal_check, "/pods", "x-backend: " .. name .. "\r\n")
  local theirs = has_answer and (response.fields["x-pods"] or ""):match("^%[(.*)%]$")
  if not theirs or theirs == "missing" then return false end
  local ours = list_pods(txn, name)
  if theirs == ours then return true end
  for address in theirs:gmatch("%S+") do
    if not R.has_word(ours, address) then return false end
  end
  return theirs ~= ""
end

-- Whether route/body-hop.yaml sends the request through its hop.
local function counts_body(txn) return txn:get_var("txn.body_limit") ~= nil end

-- Whether more than routeDefaults limits the body. Rules may have run the steps, and only Lua notes that.
local function has_own_limit(txn)
  if txn:get_var("txn.haptic_own_limit") or txn:get_var("txn.haptic_strict_limit") then return true end
  for _, step in ipairs(R.decode_chain(txn:get_var("txn.policy") or "")) do
    if step.step == "body_size" and not step.is_default then return true end
  end
  return false
end

-- Only the hop can add a Content-Length, or count a body that does not arrive whole in the buffer.
local function has_permitted_body(txn)
  if txn:get_var("txn.measures_body") then return false end
  if not has_own_limit(txn) then return true end
  return not txn:get_var("txn.expects_continue") and R.request_body(txn, txn:get_var("txn.body_limit")) ~= nil
end

local function skip_hops(txn, name)
  name = without_deadline(name)
  if pods_backend(name) ~= name or counts_body(txn) and not has_permitted_body(txn) then return false end
  for _, variable in ipairs({ "txn.error_statuses", "txn.cache_key", "txn.body_limit" }) do txn:unset_var(variable) end
  txn:set_var("txn.backend_name", name)
  return true
end

core.register_action("haptic_check_hops", { "http-req" }, function(txn)
  local name = txn:get_var("txn.backend_name")
  if not name or txn:get_var("txn.route_state") then return end
  local takes_hop = txn:get_var("txn.error_statuses") or txn:get_var("txn.cache_key") or counts_body(txn)
  if not takes_hop and pods_backend(name) == name then return end
  -- HAProxy continues after a Lua error, so the request counts as rejected until it is checked.
  txn:set_var("txn.route_state", "503")
  -- A returned value would stay on Lua's stack, and HAProxy would then drop the hop's filter.
  if leads_to_known_pods(txn, name) or skip_hops(txn, name) then
    txn:unset_var("txn.route_state")
  else
    txn:set_var("txn.reason", "worker_replaced")
    R.on_response(txn, "set", "retry-after", "0")
  end
end)

-- Without the hop, one rule sends the plain error page for all statuses.
core.register_action("haptic_page_status", { "http-after-res" }, function(txn)
  txn.http:res_set_status(tonumber(txn:get_var("txn.route_state")))
end)
