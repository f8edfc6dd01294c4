-- Limits on concurrent requests and on request rates. route/concurrency-limits.yaml and route/limit-tables.yaml declare
-- the tables.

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

local function read(bucket, key) return bucket.txn.c:table_gpc0(key, bucket.table) or 0 end

local function age_of(bucket, key) return bucket.txn.c:table_idle(key, bucket.table) or math.huge end

-- HAProxy 3.0 has no converters that write, so rules of the internal frontend do it. Many requests can be on their way
-- there, so those that would raise a count above `most` get their result without being counted.
local function writer(converter, path)
  return function(bucket, key, most)
    local converters = bucket.txn.c
    local count
    if converters[converter] then
      count = converters[converter](converters, key, bucket.table)
    else
      local fields = ("x-table: %s\r\nx-key: %s\r\nx-most: %s\r\n"):format(bucket.table, key, most or "")
      count = tonumber(R.internal_check(path, fields).fields["x-count"] or "")
    end
    return count or R.fail("limit_table_full", 503)
  end
end
local increment, clear = writer("table_inc_gpc0", "/count"), writer("table_clr_gpc0", "/clear")

-- A rate limit is a leaky bucket: each admitted request raises its level by one, and `limit` requests drain in a
-- `period`. Lua can only increment or clear a stick table's counter, and read its age. So the level is derived from:
--
--   counter, timer     The requests since the bucket was empty, and a cleared entry whose age is the time since then.
--                      The two swap roles at each new start, so threads that start at once lose no request.
--   current, previous  The requests that drain during the next period of the clock, and during this one. They take
--                      over after two periods, because the timer expires. That forgives a fraction of one request.
local function read_bucket(txn, stick_table, step, client)
  local now, rate = R.milliseconds(), step.limit / step.period
  local bucket = { txn = txn, table = stick_table, window = now // step.period, position = now % step.period * rate }
  function bucket.key(number)
    -- A spare table may hold entries of its previous namespace. One table serves any period.
    local text = ("%s %s %d %d %s"):format(step.table, step.name, step.period, number, client)
    return txn.c:hex(txn.c:sha1(text)):sub(1, 20)
  end

  local stem = bucket.key(-1):sub(2)
  local counter, timer = stem .. "a", stem .. "b"
  local lead = read(bucket, counter) - read(bucket, timer)
  if lead < 0 or lead == 0 and age_of(bucket, timer) < age_of(bucket, counter) then counter, timer = timer, counter end
  bucket.counter, bucket.timer = counter, timer
  local age = age_of(bucket, timer)
  if age < 2 * step.period then
    bucket.drained = age * rate
    -- Read after the age, because another thread may have cleared it for a new start.
    bucket.level = read(bucket, counter) - bucket.drained
  else
    bucket.previous = read(bucket, bucket.key(bucket.window - 1))
    bucket.current = read(bucket, bucket.key(bucket.window))
    bucket.level = math.max(0, bucket.previous - bucket.position) + bucket.current
  end
  return bucket
end

-- Adds a request, and returns the new level. It includes the requests that other threads have added meanwhile.
local function fill(bucket, limit, capacity)
  local function add(key, offset) return increment(bucket, key, math.floor(capacity - offset)) + offset end
  if bucket.level <= 0 then
    clear(bucket, bucket.counter)
    bucket.counter, bucket.drained = bucket.timer, 0
  end
  if bucket.drained then
    local level = add(bucket.counter, -bucket.drained)
    local drains_later = bucket.position + level - 1 >= limit
    -- The timer outlasts the period in which it started, so that one needs no count.
    if level <= capacity and (drains_later or bucket.drained > bucket.position) then
      increment(bucket, bucket.key(drains_later and bucket.window or bucket.window - 1))
    end
    return level
  end
  if bucket.current == 0 and bucket.previous < limit then
    return add(bucket.key(bucket.window - 1), -bucket.position)
  end
  return add(bucket.key(bucket.window), bucket.level - bucket.current)
end

local function reject(step, wait_ms)
  local seconds = ("%d"):format(math.max(1, math.ceil(wait_ms / 1000)))
  return { status = step.status, headers = step.retry_after and { { "retry-after", seconds } } or nil }
end

-- Rejected requests are not counted, so a client that keeps sending still gets its share.
function R.request.rate_limit(context, step)
  local txn = context.txn
  if R.is_listed(txn, step.exempt) then return end
  if step.limit < 1 then return reject(step, step.period) end
  local client, capacity = client_key(context, step), step.limit + (tonumber(step.extra) or 0)
  local counters, earlier = tables_for(txn, step.table)
  local bucket = earlier and read_bucket(txn, earlier, step, client)
  if not bucket or bucket.level <= 0 then bucket = read_bucket(txn, counters, step, client) end

  local level = bucket.level + 1
  if level <= capacity then level = fill(bucket, step.limit, capacity) end
  return level > capacity and reject(step, math.min((level - capacity) / step.limit, 2) * step.period)
end

-- Takes from the budget of all pods. Without a verdict, the pod counts alone or fails the request.
function R.request.shared_rate_limit(context, step)
  local txn = context.txn
  if R.is_listed(txn, step.exempt) then return end
  local key = ("%s %d %d %d %s"):format(step.name, step.period, step.limit, step.burst, client_key(context, step))
  local fields = "x-key: %s\r\nx-algorithm: %s\r\nx-requests: %d\r\nx-period: %d\r\nx-burst: %d\r\n"
  local burst = step.burst + (tonumber(step.extra) or 0)
  fields = fields:format(R.sha256(txn, key):sub(1, 32), step.method, step.limit, step.period, burst)
  local answer = R.catch(R.internal_check, "/limit", fields).fields or {}
  if answer["x-verdict"] == "allow" then return end
  if answer["x-verdict"] == "deny" then
    -- No wait is longer than the time between two requests.
    return reject(step, tonumber(answer["x-wait"] or "") or step.period / math.max(1, step.limit))
  end
  txn:set_var("txn.rate_limit_degraded", "true")
  if step.strict then R.fail("rate_limit_degraded", 503) end
  return R.request.rate_limit(context, step)
end
