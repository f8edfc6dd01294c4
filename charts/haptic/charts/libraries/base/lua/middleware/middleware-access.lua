-- Guards on the host and on the addresses in X-Forwarded-For, and the header with a verified user's name.

local R = Routes
local address_lists = Map.new(R.maps.addresses, Map._beg)
local kinds = assert(R.variable_kinds, "your copy of route-variables.lua is outdated; copy it again")

-- $route_id gives each rule of an object its own rate limit.
function kinds.route(context, key) return key == "id" and context.txn:get_var("txn.route_id") end

function R.request.allowed_hosts(context, step)
  local host
  for name in step.headers:gmatch("%S+") do host = host or context.txn.f:req_fhdr(name, 1) end
  host = (host or R.current_host(context.txn)):lower()
  local is_allowed = not host:find(" ", 1, true) and R.has_word(step.hosts, host)
  return not is_allowed and { status = 403 }
end

-- It follows the password check.
function R.request.user_header(context, step)
  local txn = context.txn
  local user = txn.sc:b64dec(R.authorization(txn, "basic") or ""):match("^[^:]*")
  R.clean_connection_header(txn)
  R.set_request_header(txn, step.identity, user)
end

local function ipv6_digits(groups)
  return (groups:gsub(":?(%x+)", function(group) return ("%04X"):format(tonumber(group, 16)) end))
end

-- The key of an address in address-lists.map.
local function address_key(address)
  if not address then return nil end
  local octets = { address:gsub("^::ffff:", ""):match("^(%d+)%.(%d+)%.(%d+)%.(%d+)$") }
  if octets[1] then return ("8-%02X%02X%02X%02X"):format(table.unpack(octets)) end
  local head, tail = address:match("^(.-)::(.*)")
  head, tail = ipv6_digits(head or address), ipv6_digits(tail or "")
  return "32-" .. head .. ("0"):rep(32 - #head - #tail) .. tail
end

local function contains(list, key)
  return key and (address_lists:lookup(list .. key) or R.fail("route_changed", 503)) == "1"
end

-- Only the list of a trusted proxy counts. HAProxy has appended that proxy's own address.
local function forwarded_key(txn, step)
  if not txn:get_var("txn.proxy_address") or txn:get_var("txn.xff_mode") ~= "append" then return nil end
  local count = txn.f:req_hdr_cnt("x-forwarded-for") - 1
  for position = count + 1 - math.max(step.depth, 1), 1, -1 do
    local key = address_key(txn.f:req_hdr_ip("x-forwarded-for", position))
    if step.depth > 0 or not contains(step.skipped, key) then return key end
  end
end

-- Without a depth or a list of addresses to skip, the connection's address counts.
local function hop_key(txn, step)
  if step.depth > 0 or step.skipped ~= "" then return forwarded_key(txn, step) end
  return address_key(R.peer_address(txn))
end

-- $hop_DEPTH_SKIPPED identifies that address for a rate limit. The list's id lacks its final dot.
function kinds.hop(context, key)
  local depth, skipped = key:match("^(%d+)_(.*)")
  return depth and hop_key(context.txn, { depth = tonumber(depth), skipped = skipped:gsub(".+", "%0.") })
end

function R.request.allow_hop(context, step)
  local key = hop_key(context.txn, step)
  return not contains(step.list, key) and { status = step.status, reason = "address_denied" }
end
