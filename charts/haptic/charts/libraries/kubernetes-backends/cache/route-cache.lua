-- Decides whether a request may use the shared cache, computes its keys, and invalidates them after a write.
-- proxies.yaml describes the hops.

local R = Routes
local max_headers = tonumber((...))

-- These describe the URL that the client used.
local URL_HEADERS = "host x-forwarded-host x-forwarded-proto x-forwarded-port x-forwarded-prefix"
-- An auth service sees these too, but they differ between the requests of one client.
local VOLATILE_HEADERS = "x-request-id traceparent tracestate if-none-match if-modified-since cache-control pragma "
  .. "referer connection date"
-- Only the pod can evaluate these.
local BYPASS_HEADERS = { "range", "if-match", "if-unmodified-since" }
local PURGE_TIMEOUT_MS = 1000
-- The hops add headers, for which the request must leave room.
local MAX_HEADER_BYTES, MAX_HEADERS = (R.buffer_size - R.buffer_reserve) // 2, max_headers - 16

R.features["cache"] = true

function R.request.cache(context, step) R.set_var(context.txn, "txn.cache_step", step.text) end

local function parse_key(text)
  local key = { headers = "", cookies = "" }
  for kind, name in text:gmatch("(%a+):?(%S*)") do
    key[kind] = true
    if kind == "header" then key.headers = key.headers .. " " .. name end
    if kind == "cookie" then key.cookies = key.cookies .. " " .. name end
  end
  return key
end

local function is_plain_read(txn, headers)
  local has_body = headers["transfer-encoding"] or (tonumber(txn.sf:req_fhdr("content-length")) or 0) > 0
    or (txn.f:req_body_len() or 0) > 0
  local is_stream = headers.upgrade or txn:get_var("txn.grpc") or txn:get_var("txn.body_expected")
    or txn.sf:req_fhdr("accept"):lower():find("text/event-stream", 1, true)
  for _, name in ipairs(BYPASS_HEADERS) do
    if headers[name] then return false end
  end
  return R.has_word("GET HEAD", txn.sf:method()) and not has_body and not is_stream
end

local function fits(txn)
  local block = txn.sf:req_hdrs()
  local _, lines = block:gsub("\n", "")
  return block ~= "" and #block + #txn.sf:url() <= MAX_HEADER_BYTES and lines <= MAX_HEADERS
end

local function is_excluded(txn, prefixes)
  local path = R.decode(txn:get_var("txn.path")):lower()
  for prefix in prefixes:gmatch("%S+") do
    if R.has_prefix(path, R.decode(prefix):lower()) then return true end
  end
  return false
end

-- Whether the request has credentials that the route does not key on.
local function is_personal(headers, key)
  if key.consumer then return false end
  for _, line in pairs(headers.cookie or {}) do
    for cookie in line:gmatch("[^;%s][^;]*") do
      local name = cookie:match("^([^=%s]+)=")
      if not name or not R.has_word(key.cookies, name) then return true end
    end
  end
  return headers.authorization ~= nil
end

-- Adds the headers that a step sets, or reads a credential from, to `names`. Returns those that an auth service sees:
-- any of them may be its credential.
local function add_step_headers(names, chain, is_choice)
  local checked = ""
  for _, step in ipairs(chain) do
    if step.is_check then
      names[#names + 1] = R.identity_headers(step)
      names[#names + 1] = step.header
      if step.authority then checked = checked .. " " .. step.forwarded .. " " .. step.identity end
    elseif step.step == "header" and step.operation:find("request") and not step.value:find("%${?req%a*_id") then
      names[#names + 1] = step.name
    elseif is_choice and step.step:find("_request_header$") then
      -- The route's steps are part of the key, but do not tell which choice was taken.
      names[#names + 1] = step.name
    end
    for _, choice in ipairs(R.choice_chains(step)) do checked = checked .. add_step_headers(names, choice, true) end
  end
  return checked
end

local function keyed_headers(txn, headers, key)
  -- A pod that compresses may send no Vary with an uncompressed response, which would then be served to all clients.
  local names = { URL_HEADERS, "authorization cookie accept-encoding", key.headers }
  local checked = add_step_headers(names, R.decode_chain(txn:get_var("txn.policy") or ""))
    .. add_step_headers(names, R.decode_chain(txn:get_var("txn.filters") or ""))
    .. add_step_headers(names, R.decode_chain(txn:get_var("txn.haptic_listener_steps") or ""))
  local patterns, lines = table.concat(names, " "), {}
  for name, values in pairs(headers) do
    local is_checked = checked ~= "" and R.matches_header(checked, name) and not R.has_word(VOLATILE_HEADERS, name)
    if is_checked or R.matches_header(patterns, name) then
      lines[#lines + 1] = name .. ":" .. table.concat(values, "\r", 0, #values)
    end
  end
  table.sort(lines)
  return table.concat(lines, "\n")
end

-- Each part is hashed by itself, because a converter's input is limited to one buffer.
local function digest(txn, parts)
  for i, part in ipairs(parts) do parts[i] = part ~= "" and R.sha256(txn, part) or "" end
  return R.sha256(txn, table.concat(parts, " "))
end

-- What a write invalidates. Another rule than the one for reads may match the write, but not another tenant's.
local function compute_url_key(txn)
  return digest(txn, { R.namespace(txn), txn:get_var("txn.host") or "", txn:get_var("txn.path"), txn.sf:query() })
end

-- The native rules for passwords and tokens overwrite what a Gateway's listener has put in txn.consumers.
local function list_consumers(txn)
  local consumers, earlier = txn:get_var("txn.consumers") or "", txn:get_var("txn.haptic_listener_consumers") or ""
  return R.has_prefix(consumers, earlier) and consumers or earlier .. consumers
end

local function compute_key(txn, headers, key)
  local function var(name) return txn:get_var("txn." .. name) or "" end
  return digest(txn, {
    var("route_id"), var("policy"), var("filters"), var("backend_name"), var("scheme"), var("host"), var("path"),
    list_consumers(txn), txn.sf:pathq(), txn.sf:ssl_fc_sni(), txn.sf:ssl_c_sha1(),
    key.src and txn.sf:src() or "", keyed_headers(txn, headers, key),
  })
end

-- A terminating pod closes the listeners of the hops. An older agent may stop it without setting proc.haptic.closing.
-- `stopping` alone is also true after a reload, when the new worker has the listeners.
local function is_terminating(txn)
  return R.is_true(txn:get_var("proc.haptic.closing"))
    or R.is_true(txn:get_var("proc.haptic.draining")) and R.is_true(txn.f:stopping())
end

-- The request goes to the cache only if txn.cache_key is set, so an error leaves it on the direct path.
core.register_action("route_cache", { "http-req" }, function(txn)
  txn:set_var("txn.cache", "BYPASS")
  local step, headers = R.decode_chain(txn:get_var("txn.cache_step"))[1], txn.http:req_get_headers()
  local key = parse_key(step.key)
  if is_excluded(txn, step.paths) then return end
  if not R.has_word("GET HEAD OPTIONS TRACE", txn.sf:method()) and not txn:get_var("txn.grpc") then
    return R.set_var(txn, "txn.cache_written", compute_url_key(txn))
  end
  if not is_plain_read(txn, headers) or not fits(txn) or is_personal(headers, key) then return end
  -- The key and the excluded paths describe only one reading of a path.
  if txn:get_var("txn.other_routes") or txn:get_var("txn.dot_segments") then return end
  if is_terminating(txn) then return end
  if not R.has_endpoints(txn, "cache_shards") then
    txn:set_var("txn.cache_degraded", 1)
    return
  end
  -- charts/assets/varnish/*.vcl and cache-origin.lua read this format.
  local settings = ("ttl=%d negative=%d grace=%d error=%d keep=%d size=%d strip=%s deadline=%s types= %s ."):format(
    step.ttl, step.negative, step.grace, step.error, step.keep, step.size, step.strip, step.deadline, step.types)
  R.set_var(txn, "txn.cache_settings", settings)
  R.set_var(txn, "txn.cache_url", compute_url_key(txn))
  R.set_var(txn, "txn.cache_key", compute_key(txn, headers, key))
end)

local function send_purge(address, request)
  local socket = core.tcp()
  socket:settimeout(PURGE_TIMEOUT_MS / 1000)
  local host, port = address:match("^%[?(.-)%]?:(%d+)$")
  local response = socket:connect(host, tonumber(port)) and socket:send(request) and socket:receive("*a")
  socket:close()
  return response and response:find("^HTTP/1.1 200") ~= nil
end

-- RFC 9111, section 4.4. Any shard may have an entry of the URL. The response waits for them, so that its client reads
-- its own write. The tasks continue if the client leaves.
core.register_action("cache_invalidate", { "http-res" }, function(txn)
  local format = "PURGE / HTTP/1.1\r\nhost: cache\r\nconnection: close\r\n"
    .. "x-haptic-cache-token: %s\r\nx-haptic-cache-url: %s\r\n\r\n"
  local request = format:format(txn.sf:env("HAPTIC_CACHE_TOKEN"), txn:get_var("txn.cache_written"))
  local backend, pending, has_failed = core.backends.cache_shards, 0, false
  for name, server in pairs(backend and backend.servers or {}) do
    if R.is_true(txn.f:srv_is_up("cache_shards/" .. name)) then
      local address = server:get_addr()
      pending = pending + 1
      core.register_task(function()
        local has_run, is_purged = pcall(send_purge, address, request)
        pending, has_failed = pending - 1, has_failed or not (has_run and is_purged)
      end)
    end
  end
  local deadline = R.milliseconds() + PURGE_TIMEOUT_MS
  while pending > 0 and R.milliseconds() < deadline do core.msleep(1) end
  if pending > 0 or has_failed then txn:set_var("txn.cache_degraded", 1) end
end)
