-- Steps that send a client elsewhere: to another URL, or to another connection.

local R = Routes
local request = R.request
local DEFAULT_PORTS = { http = "80", https = "443" }

-- The longest of the prefixes, each of which ends with a slash, that the path starts with.
local function matched_prefix(prefixes, path)
  local longest = "/"
  for prefix in prefixes:gmatch("%S+") do
    if #prefix > #longest and R.has_prefix(path .. "/", prefix) then longest = prefix end
  end
  return longest
end

-- Returns the target's path, and whether the request's path is already there. A path below the new prefix is, or a
-- rule for / would add the prefix again with each redirect.
local function target_path(txn, step)
  local path, normalized = R.original_path(txn), txn:get_var("txn.path")
  if step.path == "" then return path, true end
  if step.prefixes == "" then return step.path, step.path == path end
  local matched, replacement = matched_prefix(step.prefixes, normalized), (step.path:gsub("/$", ""))
  if #replacement >= #matched - 1 and R.has_prefix(normalized .. "/", replacement .. "/") then return path, true end
  -- The client may spell the prefix differently, but with as many segments.
  for _ in matched:gmatch("[^/]+") do path = path:match("^/*[^/]*(.*)") end
  path = replacement .. path
  return path == "" and "/" or path, false
end

function request.redirect_parts(context, step)
  local txn = context.txn
  local scheme, host = txn:get_var("txn.scheme"), txn:get_var("txn.host") or ""
  if step.only_plain_http and scheme ~= "http" then return end
  local port = txn.sf:req_fhdr("host"):match(":(%d+)$") or DEFAULT_PORTS[scheme]

  local new_scheme, new_host = step.scheme ~= "" and step.scheme or scheme, step.host ~= "" and step.host or host
  local keeps_site = new_scheme == scheme and new_host == host
  local new_port = step.port ~= "" and step.port or keeps_site and port or DEFAULT_PORTS[new_scheme]
  local path, keeps_path = target_path(txn, step)
  if keeps_site and new_port == port and keeps_path then return end

  local authority = new_port == DEFAULT_PORTS[new_scheme] and new_host or new_host .. ":" .. new_port
  local query = step.drop_query and "" or txn.sf:query()
  return R.redirect(step.status, new_scheme .. "://" .. authority .. path .. (query ~= "" and "?" .. query or ""))
end

-- 421 makes a client that reused a connection open a new one. An auth request has no handshake of its own.
function request.require_sni(context)
  local txn = context.txn
  if R.is_subrequest(txn) or not R.is_true(txn.f:ssl_fc()) then return end
  return txn.sf:ssl_fc_sni():lower() ~= txn:get_var("txn.host") and { status = 421 }
end
