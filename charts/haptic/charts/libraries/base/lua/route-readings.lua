-- Lists the ways in which applications read a request's path: they decode it, drop ";parameters", treat "\" as "/" or
-- resolve dot segments. route-ambiguity.lua decides about them.

local R = Routes
local MAX_READINGS, MAX_DECODINGS = 24, 2

local function drop_parameters(path) return (path:gsub(";[^/]*", "")) end
local function truncate(path) return path:match("^[^;?#\0]*") end
local function convert_backslashes(path) return (path:gsub("\\", "/")) end
local function merge_slashes(path) return (path:gsub("//+", "/")) end

-- RFC 3986, section 5.2.4. Also returns whether the path climbs above the root.
local function resolve(path)
  local segments, climbs = {}, false
  for segment in path:gmatch("/([^/]*)") do
    if segment == ".." then
      climbs = not table.remove(segments) or climbs
    elseif segment ~= "." then
      segments[#segments + 1] = segment
    end
  end
  if path:find("/%.%.?$") then segments[#segments + 1] = "" end
  return "/" .. table.concat(segments, "/"), climbs
end

local READERS = { R.decode, drop_parameters, truncate, convert_backslashes }
local DOT_READERS = { merge_slashes, resolve, table.unpack(READERS) }

-- The form of map keys has no empty segments, and only printable ASCII.
local function map_key(path) return R.encode(merge_slashes(path), "[^!-~]") end

-- Returns what any sequence of the readers makes of the path, starting with the path itself.
local function readings_of(path, readers)
  local readings, decodings = { path }, { [path] = 0 }
  for _, current in ipairs(readings) do
    if #readings > MAX_READINGS then R.fail("ambiguous_path", 400) end
    for _, read in ipairs(readers) do
      local reading, count = read(current), decodings[current] + (read == R.decode and 1 or 0)
      if not decodings[reading] and count <= MAX_DECODINGS then
        readings[#readings + 1], decodings[reading] = reading, count
      end
    end
  end
  return readings
end

-- A literal "." does not count, because routing and rewriting both skip it.
function R.has_dot_segments(txn)
  if (txn.sf:path() .. "/"):find("/%%2[eE]/") then return true end
  for _, reading in ipairs(readings_of(txn:get_var("txn.path"), READERS)) do
    if (reading .. "/"):find("/../", 1, true) then return true end
  end
  return false
end

-- The readings of a path without dot segments, as map keys.
function R.path_readings(txn)
  local readings = readings_of(txn:get_var("txn.path"), READERS)
  for i, reading in ipairs(readings) do readings[i] = map_key((resolve(reading))) end
  return readings
end

-- The readings of a path with dot segments, both resolved and not. Returns nil if one climbs above the root.
function R.dot_readings(txn)
  local readings = readings_of(txn.sf:path(), DOT_READERS)
  for i, reading in ipairs(readings) do
    local _, climbs = resolve(reading)
    if climbs then return nil end
    readings[i] = map_key(reading)
  end
  return readings
end

-- The path that the dot segments lead to if all their spellings count.
function R.resolved_path(txn)
  local resolved = resolve(merge_slashes(convert_backslashes(drop_parameters(R.decode(txn.sf:path())))))
  return map_key(R.encode(resolved, "[%%?#]"))
end
