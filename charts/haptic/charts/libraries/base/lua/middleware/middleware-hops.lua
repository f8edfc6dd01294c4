-- Guards and limits on an address in X-Forwarded-For.

local R = Routes
local address_lists = Map.new(R.maps.addresses, Map._beg)

-- The key of an address in address-lists.map.
local function address_key(address)
  local digits = address and R.address_digits(address)
  return digits and #digits .. "-" .. digits
end

local function contains(list, key)
  return key and (address_lists:lookup(list .. key) or R.fail("route_changed", 503)) == "1"
end

-- Only the list of a trusted proxy counts. HAProxy has appended that proxy's own address, at depth 0.
local function forwarded_key(txn, step)
  if not txn:get_var("txn.proxy_address") or txn:get_var("txn.xff_mode") ~= "append" then return nil end
  local depth = 0
  for address in R.forwarded_addresses(txn, "x-forwarded-for") do
    local key = address_key(address)
    local is_first_unskipped = step.depth == 0 and depth > 0 and not contains(step.skipped, key)
    if is_first_unskipped or (step.depth > 0 and depth == step.depth) then return key end
    depth = depth + 1
  end
end

-- Without a depth or a list of addresses to skip, the connection's address counts.
local function hop_key(txn, step)
  if step.depth > 0 or step.skipped ~= "" then return forwarded_key(txn, step) end
  return address_key(R.peer_address(txn))
end

-- $hop_DEPTH_SKIPPED identifies that address for a rate limit. The list's id lacks its final dot.
function R.variable_kinds.hop(context, key)
  local depth, skipped = key:match("^(%d+)_(.*)")
  return depth and hop_key(context.txn, { depth = tonumber(depth), skipped = skipped:gsub(".+", "%0.") })
end

function R.request.allow_hop(context, step)
  local key = hop_key(context.txn, step)
  return not contains(step.list, key) and { status = step.status, reason = "address_denied" }
end
