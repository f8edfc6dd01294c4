-- Applications read a path in different ways: they decode it, drop ";parameters" or treat "\" as "/". A request is
-- rejected if any such reading belongs to a route with a guard that the request's own route lacks. Rules that
-- guard routes by their id are invisible here, so they set txn.all_routes_guarded.

local R = Routes
local MAX_READINGS, MAX_DECODINGS = 24, 2
local UNGUARDING_FLAGS = { hsts = true, nginx = true, silent = true, ["waf-detect"] = true, ["waf-no-body"] = true }
local CLOSED_BACKENDS = { internal_error = true, service_unavailable = true }

local function drop_parameters(path) return (path:gsub(";[^/]*", "")) end
local function truncate(path) return path:match("^[^;?#\0]*") end
local function convert_backslashes(path) return (path:gsub("\\", "/")) end
local READERS = { R.decode, drop_parameters, truncate, convert_backslashes }

-- The form of map keys: no empty or dot segments, and only printable ASCII.
local function normalize(path)
  local segments = {}
  for segment in path:gmatch("[^/]+") do
    if segment == ".." then table.remove(segments) elseif segment ~= "." then segments[#segments + 1] = segment end
  end
  if path:find("/%.?%.?$") then segments[#segments + 1] = "" end
  return R.encode("/" .. table.concat(segments, "/"), "[^!-~]")
end

-- Returns the set of readings, or nil if there are too many.
local function readings_of(path)
  local queue, decodings, readings = { path }, { [path] = 0 }, {}
  for _, current in ipairs(queue) do
    if #queue > MAX_READINGS then return nil end
    readings[normalize(current)] = true
    for _, read in ipairs(READERS) do
      local reading, count = read(current), decodings[current] + (read == R.decode and 1 or 0)
      if not decodings[reading] and count <= MAX_DECODINGS then
        queue[#queue + 1], decodings[reading] = reading, count
      end
    end
  end
  readings[path] = nil
  return readings
end

-- A flag that the libraries do not know may select a guard in a user's snippet.
local guards_of = R.memoize(function(value)
  local route, guards = R.decode_route(value), {}
  if CLOSED_BACKENDS[route.backend] then guards[route.id] = true end
  for flag in route.flags:gmatch("[^,]+") do guards[flag] = not UNGUARDING_FLAGS[flag] or nil end
  for _, step in ipairs(R.decode_chain(route.steps)) do guards[step.text] = step.guard or nil end
  return guards
end)

local function is_safe(txn)
  local query = R.new_query(txn)
  local match = R.matchers[txn:get_var("txn.matcher") or "paths"]
  local route = txn:get_var("txn.path_match") or ""
  local own, readings = guards_of(route), readings_of(query.path)
  if not readings then return false end
  for reading in pairs(readings) do
    query.path = reading
    local other = match(query) or ""
    if other ~= "" and other ~= route and txn:get_var("txn.all_routes_guarded") then return false end
    for guard in pairs(guards_of(other)) do
      if not own[guard] then return false end
    end
  end
  return true
end

-- A native rule rejects the request if txn.ambiguous_path is still set.
core.register_action("route_check_path", { "http-req" }, function(txn)
  if R.catch(is_safe, txn) == true then txn:unset_var("txn.ambiguous_path") end
end)
