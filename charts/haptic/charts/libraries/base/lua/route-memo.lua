-- The caches of all route scripts. Together they hold budgets.cacheBytes, which the threads divide among them.

local R = Routes
-- Bytes in a 64-bit Lua, with the allocator's overhead and the free slots of a table.
local STRING_BYTES, TABLE_BYTES, FIELD_BYTES, ENTRY_BYTES = 40, 80, 36, 144
-- More than one, so that expired entries leave faster than new ones arrive.
local SWEPT_PER_PUT = 2

-- Separate pools, so that clients cannot displace the data of routes.
local route_pool, client_pool = { share = 0.75, bytes = 0, caches = {} }, { share = 0.25, bytes = 0, caches = {} }

local function limit_of(pool)
  -- Thread 0 is the state that all threads share.
  pool.limit = pool.limit or pool.share * R.budgets.cache_bytes // (core.thread == 0 and 1 or core.get_info().Nbthread)
  return pool.limit
end

local function measure(value, seen)
  local kind = type(value)
  if kind == "string" then return STRING_BYTES + #value end
  if kind ~= "table" or seen and seen[value] then return 0 end
  seen = seen or {}
  seen[value] = true
  local bytes = TABLE_BYTES
  for key, member in next, value do
    bytes = bytes + FIELD_BYTES + measure(member, seen) + (type(key) == "string" and #key or 0)
  end
  return bytes
end

-- Estimates the bytes of a value and of all strings and tables that it refers to.
function R.size_of(value) return measure(value) end

-- HAProxy can suspend a script at any instruction and run another request's, except inside a call from C.
local function run_atomically(action) string.gsub("x", "x", action) end

local Cache = {}
Cache.__index = Cache

-- Options: `per_client` if clients choose the keys, `size(value, key)` for a value that R.size_of cannot measure, and
-- `expires(value)` for the time in Unix seconds from which a value is useless.
function R.new_cache(options)
  options = options or {}
  local pool = options.per_client and client_pool or route_pool
  local cache = { pool = pool, options = options, bytes = 0, hand = 0, keys = {}, values = {}, sizes = {} }
  table.insert(pool.caches, cache)
  return setmetatable(cache, Cache)
end

function Cache:get(key) return self.values[key] end

function Cache:fits(bytes) return bytes <= limit_of(self.pool) end

local function resize(cache, key, bytes)
  local change = (bytes or 0) - (cache.sizes[key] or 0)
  cache.sizes[key], cache.bytes, cache.pool.bytes = bytes, cache.bytes + change, cache.pool.bytes + change
end

local function remove(cache, position)
  local keys = cache.keys
  local key = keys[position]
  keys[position] = keys[#keys]
  keys[#keys], cache.values[key] = nil, nil
  resize(cache, key, nil)
end

local function sweep(cache, now)
  for _ = 1, math.min(SWEPT_PER_PUT, #cache.keys) do
    cache.hand = cache.hand % #cache.keys + 1
    if cache.options.expires(cache.values[cache.keys[cache.hand]]) <= now then
      remove(cache, cache.hand)
      cache.hand = cache.hand - 1
    end
  end
end

-- The largest cache gives way, so wrong passwords cannot displace a few valid ones. A random choice makes hits free,
-- and still gives some when more clients take turns than fit.
local function make_room(pool, bytes)
  while pool.bytes + bytes > limit_of(pool) do
    local largest = pool.caches[1]
    for i = 2, #pool.caches do
      if pool.caches[i].bytes > largest.bytes then largest = pool.caches[i] end
    end
    remove(largest, math.random(#largest.keys))
  end
end

-- Returns the value. It is measured only here, so put it again after it has grown.
function Cache:put(key, value)
  local options = self.options
  local bytes = ENTRY_BYTES + R.size_of(key) + (options.size or R.size_of)(value, key)
  local now = options.expires and core.now().sec
  if now and options.expires(value) <= now then return value end
  run_atomically(function()
    if now then sweep(self, now) end
    if self.sizes[key] then
      self.values[key] = value
      resize(self, key, bytes)
      make_room(self.pool, 0)
    elseif self:fits(bytes) then
      make_room(self.pool, bytes)
      self.keys[#self.keys + 1], self.values[key] = key, value
      resize(self, key, bytes)
    end
  end)
  return value
end

-- Caches results other than nil by the first argument.
function R.memoize(compute, options)
  local cache = R.new_cache(options)
  local values = cache.values
  return function(key, ...)
    local value = values[key]
    if value ~= nil then return value end
    value = compute(key, ...)
    if value == nil then return nil end
    return cache:put(key, value)
  end
end
