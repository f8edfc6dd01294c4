-- Limits on concurrent requests and on request rates. route/limits.yaml declares the tables.

local R = Routes
local CONCURRENCY_COUNTERS = { 3, 5, 6, 7 }
-- spare-tables.lua maintains this map.
local leases = Map.new("virt@haptic-table-leases", Map._str)

-- Only addresses in 2000::/3 are public. Unrelated clients share other prefixes, such as that of NAT64.
local function network_of(address, host_bits)
  local digits = host_bits and address:find("^[23]%x%x%x:") and R.address_digits(address)
  if not digits then return address end
  local length = 128 - host_bits
  local whole_digits, more_bits = length // 4, length % 4
  local partial_digit = tonumber(digits:sub(whole_digits + 1, whole_digits + 1), 16) >> (4 - more_bits)
  return ("%s%X/%d"):format(digits:sub(1, whole_digits), partial_digit, length)
end

-- All routes of one object, or of one scope, share a limit.
local function client_key(context, step)
  local txn, key = context.txn, R.expand(context, step.key)
  local client = key ~= "" and "=" .. key
    or network_of(txn:get_var("txn.policy_client") or txn.sf:src(), tonumber(step.host_bits))
  if step.scope ~= "" then return "scope/" .. step.scope .. "/" .. client end
  return txn:get_var("txn.route_id"):match(".*/") .. client
end

-- Each of a route's limits on concurrent requests has a stick counter of its own.
local function counter_of(context, step)
  local position = 0
  for _, each in ipairs(context.running) do
    if each.step == "connection_limit" then position = position + 1 end
    if each == step then break end
  end
  return CONCURRENCY_COUNTERS[position] or R.fail("invalid_step")
end

-- A native rule tracks this key between the two phases.
function R.prepare.connection_limit(context, step)
  -- The steps of a policy precede the route's client_header, and its address becomes the source only after this phase.
  local client_header = context.chain.named.client_header
  if client_header then
    R.prepare.client_header(context, client_header)
    context.remote_addr = context.txn:get_var("txn.policy_client")
  end
  R.set_var(context.txn, "txn.limit_key_" .. counter_of(context, step), client_key(context, step))
end

function R.request.connection_limit(context, step)
  if R.is_listed(context.txn, step.exempt) then return end
  local usual = counter_of(context, step)
  local counter = context.txn:get_var("txn.haptic_counter_" .. usual) or usual
  local current = context.txn.f:sc_conn_cur(counter) or R.fail("limit_not_loaded", 503)
  return current > step.limit and { status = step.status }
end

local is_loaded = R.memoize(function(stick_table, txn) return (pcall(txn.c.table_gpc0, txn.c, "", stick_table)) end)

-- Returns the table to count in, and a spare one that may have counts from before the last reload.
local function tables_for(txn, own)
  local namespace, period = own:match("/(.*)(%-%d+s)$")
  local function loaded_spare(set)
    local name = set and "haptic-limits/" .. set .. period
    return name and is_loaded(name, txn) and name or nil
  end
  local spare = loaded_spare(leases:lookup(namespace))
  if is_loaded(own, txn) then return own, spare end
  return spare
    or loaded_spare(R.internal_check("/lease", "x-namespace: " .. namespace .. "\r\n").fields["x-set"])
    or R.fail("limit_not_loaded", 503)
end

local function read(txn, stick_table, key) return stick_table and txn.c:table_gpc0(key, stick_table) or 0 end

-- HAProxy 3.0 has no converter for this, so a rule of the internal frontend counts.
local function increment(txn, stick_table, key)
  if txn.c.table_inc_gpc0 then return txn.c:table_inc_gpc0(key, stick_table) end
  local response = R.internal_check("/count", "x-table: " .. stick_table .. "\r\nx-key: " .. key .. "\r\n")
  return tonumber(response.fields["x-count"] or "")
end

-- A sliding window over two fixed ones. The period is part of the key, so one table serves any period.
-- Rejected requests are not counted, so a client that keeps sending still gets its share.
function R.request.rate_limit(context, step)
  local txn, now = context.txn, R.milliseconds()
  if R.is_listed(txn, step.exempt) then return end
  local client, window = client_key(context, step), now // step.period
  local function key(number)
    -- A spare table may hold entries of its previous namespace.
    local text = ("%s %s %d %d %s"):format(step.table, step.name, step.period, number, client)
    return txn.c:hex(txn.c:sha1(text)):sub(1, 20)
  end

  local counters, earlier = tables_for(txn, step.table)
  local previous, current = key(window - 1), key(window)
  local overlap = 1 - now % step.period / step.period
  local carried = (read(txn, counters, previous) + read(txn, earlier, previous)) * overlap
  local allowed = step.limit - math.floor(carried + 0.5) - read(txn, earlier, current)
  if read(txn, counters, current) >= allowed then return { status = step.status } end
  -- Another thread may have counted meanwhile.
  local count = increment(txn, counters, current) or R.fail("limit_table_full", 503)
  return count > allowed and { status = step.status }
end

-- Takes from the budget of all pods. Without a verdict, the pod counts alone or fails the request.
function R.request.shared_rate_limit(context, step)
  local txn = context.txn
  if R.is_listed(txn, step.exempt) then return end
  local key = ("%s %d %d %d %s"):format(step.name, step.period, step.limit, step.burst, client_key(context, step))
  local fields = "x-key: %s\r\nx-algorithm: %s\r\nx-requests: %d\r\nx-period: %d\r\nx-burst: %d\r\n"
  fields = fields:format(R.sha256(txn, key):sub(1, 32), step.method, step.limit, step.period, step.burst)
  local verdict = R.catch(function() return R.internal_check("/limit", fields).fields["x-verdict"] end)
  if verdict == "allow" then return end
  if verdict == "deny" then return { status = step.status } end
  txn:set_var("txn.rate_limit_degraded", "true")
  if step.strict then R.fail("rate_limit_degraded", 503) end
  return R.request.rate_limit(context, step)
end
